//! Formats tables for a terminal. Widths are counted in columns of the terminal, of which a wide character takes two.

use crate::wrap::{self, width};

/// The blanks between two columns.
const GAP: usize = 2;

/// Formats a table. A column is aligned to the left if its heading ends in a blank, otherwise to the right.
pub fn columns(heading: &[&str], rows: &[Vec<String>]) -> String {
    let titles = heading.iter().map(|title| title.trim_end().to_owned()).collect::<Vec<_>>();
    let all_rows = || std::iter::once(&titles).chain(rows);
    let widths = (0..heading.len()).map(|column| all_rows().map(|row| width(&row[column])).max().unwrap_or(0));
    let widths = widths.collect::<Vec<_>>();
    let line = |row: &Vec<String>| {
        let cells = row.iter().zip(&widths).zip(heading).map(|((cell, column_width), title)| {
            let padding = " ".repeat(column_width - width(cell));
            if title.ends_with(' ') { format!("{cell}{padding}") } else { format!("{padding}{cell}") }
        });
        format!("{}\n", cells.collect::<Vec<_>>().join(&" ".repeat(GAP)).trim_end())
    };
    all_rows().map(line).collect()
}

/// Cuts a table that [`columns`] has formatted into several tables, one below the other, if it is wider than `most`
/// positions. Each table repeats the first column. Lines that are still too wide are then broken.
pub fn folded(table: &str, most: usize) -> String {
    if table.lines().all(|line| width(line) <= most) {
        return table.to_owned();
    }
    let rows = table.lines().filter(|line| !line.is_empty()).map(by_position).collect::<Vec<_>>();
    let widest = rows.iter().map(Vec::len).max().unwrap_or(0);
    let is_blank = |at: usize| rows.iter().all(|row| row.get(at).is_none_or(|part| part == " "));
    // A column begins after `GAP` positions that are blank in all rows. List where each column but the first begins,
    // and where one more would begin.
    let starts = (GAP..widest).filter(|at| (at - GAP..*at).all(is_blank) && !is_blank(*at));
    let starts = starts.chain([widest + GAP]).collect::<Vec<_>>();
    // A single column cannot be cut.
    if starts.len() < 2 {
        return table.to_owned();
    }
    // Each part has the first column and as many of the next columns (`from..to` in `starts`) as fit, but at least one.
    let (mut text, mut from) = (String::new(), 0);
    while from + 1 < starts.len() {
        let fits = |to: &usize| starts[0] + starts[*to] - starts[from] <= most + GAP;
        let to = (from + 1..starts.len()).rfind(fits).unwrap_or(from + 1);
        text.push('\n');
        for row in &rows {
            let parts = (0..starts[0]).chain(starts[from]..starts[to]).filter_map(|at| row.get(at));
            text.extend([parts.map(String::as_str).collect::<String>().trim_end(), "\n"]);
        }
        from = to;
    }
    wrap::lines(&text, most)
}

/// Returns what a terminal shows at each position of a line. The second half of a wide character is empty.
fn by_position(line: &str) -> Vec<String> {
    let mut positions = Vec::<String>::new();
    for (at, char) in line.char_indices() {
        // Joined characters, such as those of an emoji, have a width only together.
        let end = width(&line[..at + char.len_utf8()]);
        match positions.last_mut() {
            // A character that adds no width belongs to the last position.
            Some(last) if end <= width(&line[..at]) => last.push(char),
            _ => positions.push(char.to_string()),
        }
        positions.resize(end.max(positions.len()), String::new());
    }
    positions
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wide_table_keeps_all_cells() {
        let table = "name  first one  second\nx     1               2\n";
        assert_eq!(folded(table, 23), table);
        assert_eq!(folded(table, 15), "\nname  first one\nx     1\n\nname  second\nx          2\n");
    }

    #[test]
    fn a_chinese_name_does_not_shift_its_row() {
        let rows = [["数据库", "1", "20"], ["cafe\u{301}", "3", "4"]].map(|row| row.map(str::to_owned).to_vec());
        let table = columns(&["name ", "seeds", "resets"], &rows);
        assert_eq!(table, "name    seeds  resets\n数据库      1      20\ncafe\u{301}        3       4\n");
        let expected = "\nname    seeds\n数据库      1\ncafe\u{301}        3\n\nname    resets\n数据库      20\ncafe\u{301}         4\n";
        assert_eq!(folded(&table, 15), expected);
    }
}
