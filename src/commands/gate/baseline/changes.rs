//! Shows how the lines of two runs differ. No line stands after both `-` and `+`.

use super::events::Line;

/// How many differing values a line names.
const VALUES_MAX: usize = 4;

/// Returns the baseline's lines after `-`, this program's after `+`, and once those that both have. The first compared
/// event that differs is at `position`.
pub(super) fn lines(other: &[&Line], own: &[&Line], position: usize) -> Vec<String> {
    let texts = |lines: &[&Line]| lines.iter().map(|line| line.text.clone()).collect::<Vec<_>>();
    let (mut old, mut new) = (texts(other), texts(own));
    // The words of an event leave out some of its values.
    for (other, old) in other.iter().zip(&mut old) {
        let is_twin = |own: &&Line| own.is_compared && (own.position, &own.text) == (other.position, &other.text);
        let Some(index) = own.iter().position(is_twin) else { continue };
        *old += &values_only_in(other, own[index]);
        new[index] += &values_only_in(own[index], other);
        if other.position == position && *old == new[index] {
            new[index] += "; a value differs that the baseline does not report";
        }
    }
    merged(&old, &new)
}

/// Names the values that `line` has and `twin` lacks, as the end of a line. Empty: there are none, or `twin` reports no
/// values.
fn values_only_in(line: &Line, twin: &Line) -> String {
    let differing = line.values.iter().filter(|value| !twin.values.is_empty() && !twin.values.contains(value));
    differing.take(VALUES_MAX).map(|value| format!("; {value}")).collect()
}

fn merged(old: &[String], new: &[String]) -> Vec<String> {
    let (mut lines, mut next) = (Vec::new(), 0);
    let added = |line: &String| format!("+ {line}{}", if old.contains(line) { "; in another place" } else { "" });
    for line in old {
        match new[next..].iter().position(|new_line| new_line == line) {
            Some(count) => {
                lines.extend(new[next..next + count].iter().map(added));
                lines.push(format!("  {line}"));
                next += count + 1;
            }
            None => lines.push(format!("- {line}")),
        }
    }
    lines.extend(new[next..].iter().map(added));
    lines
}
