//! Writes the table of the hosts' settings into the manual.

use crate::markdown::{code, heading, row, with_code};
use explain::settings::ALL;

/// Returns the table of `docs/reference/settings.md`.
pub fn document() -> String {
    let mut table = heading(&[
        "setting ",
        "where it is set ",
        "what overrides it ",
        "when it counts ",
        "the value in effect ",
        "source ",
    ]);
    for setting in ALL {
        let name = format!("{}<br>{}", code(setting.name), with_code(setting.means));
        let [set_in, overridden_by, takes_effect, shown_by, source] =
            [setting.set_in, setting.overridden_by, setting.takes_effect, setting.shown_by, setting.source]
                .map(with_code);
        table += &row(&[&name, &set_in, &overridden_by, &takes_effect, &shown_by, &source]);
    }
    table
}
