//! A sweep as JSON and as CSV.

use super::point::CURVES;
use super::{Choice, Curve, Standing, Sweep};
use serde_json::{Value, json};

impl Sweep {
    /// The keys of a single file are at the top level, and those of several under `files`.
    pub fn json(&self) -> String {
        let mut all = match self.files.len() {
            1 => self.file_as_json(0),
            count => json!({ "files": (0..count).map(|file| self.file_as_json(file)).collect::<Vec<_>>() }),
        };
        (all["format"], all["version"], all["answer"]) = ("leaselab-sweep".into(), 1.into(), self.headline().into());
        for (axis, prefix) in self.axes.iter().zip(["", "second_"]) {
            all[format!("{prefix}setting")] = axis.setting.as_str().into();
            all[format!("{prefix}present")] = axis.present.into();
        }
        let combined = |choice: &Choice| {
            let against = self.files.iter().zip(&choice.points).filter(|(_, point)| point.standing != Standing::Good);
            let limited_by = against.map(|(file, _)| file.scenario.as_str()).collect::<Vec<_>>();
            self.with_values(json!({ "standing": choice.standing(), "limited_by": limited_by }), choice)
        };
        all["choices"] = self.choices.iter().map(combined).collect();
        all["recommended"] = self.recommended().map(|choice| self.with_values(json!({}), choice)).into();
        all["conflict"] = self.conflict().into_iter().map(|file| self.files[file].scenario.as_str()).collect();
        all["is_interrupted"] = self.is_interrupted.into();
        format!("{all:#}\n")
    }

    fn file_as_json(&self, file: usize) -> Value {
        let mut all = json!(self.files[file]);
        all["points"] =
            self.choices.iter().map(|choice| self.with_values(json!(choice.points[file]), choice)).collect();
        all
    }

    fn with_values(&self, mut object: Value, choice: &Choice) -> Value {
        for ((axis, index), prefix) in self.axes.iter().zip(choice.at).zip(["", "second_"]) {
            let (value, number) = &axis.values[index];
            object[format!("{prefix}value")] = value.as_str().into();
            object[format!("{prefix}number")] = (*number).into();
        }
        object
    }

    /// Has a row for each point. A second setting and several files add columns at the end.
    pub fn csv(&self) -> String {
        let titles = CURVES.map(|Curve { key, .. }| format!("{key},{key}_low,{key}_high")).join(",");
        let mut text = format!("setting,value,standing,runs,bad_runs,{titles},downtime_seconds_max,wait,reason,again");
        text += if self.is_grid() { ",second_setting,second_value" } else { "" };
        text += if self.files.len() > 1 { ",scenario\n" } else { "\n" };
        for choice in &self.choices {
            for (file, point) in self.files.iter().zip(&choice.points) {
                let standing = point.standing.words().replace(' ', "-");
                let mut cells = vec![self.axes[0].setting.clone(), self.number(choice).to_string(), standing];
                cells.extend([point.runs, point.bad_runs].map(|count| count.to_string()));
                for figure in CURVES.map(|curve| (curve.of)(point)) {
                    let numbers = figure.map_or([None; 3], |it| [Some(it.value), Some(it.low), it.high]);
                    cells.extend(numbers.map(|number| number.map_or(String::new(), |it| format!("{it:.4}"))));
                }
                cells.push(format!("{:.4}", point.downtime_seconds_max));
                cells.extend(
                    [&point.wait, &point.reason, &point.again].map(|it| it.as_deref().map_or(String::new(), quoted)),
                );
                if let Some(axis) = self.axes.get(1) {
                    cells.extend([axis.setting.clone(), axis.values[choice.at[1]].1.to_string()]);
                }
                cells.extend((self.files.len() > 1).then(|| quoted(&file.scenario)));
                text += &(cells.join(",") + "\n");
            }
        }
        text
    }
}

/// A spreadsheet would evaluate a text that begins like a formula.
fn quoted(text: &str) -> String {
    let guard = if text.starts_with(['=', '+', '-', '@']) { "'" } else { "" };
    format!("\"{guard}{}\"", text.replace('"', "\"\""))
}
