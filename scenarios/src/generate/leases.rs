//! Draws the kind of lease of a generated scenario, and writes its keys.

use super::dice::Dice;
use super::draft::Table;
use super::focus::Focus;

/// The leases of a generated scenario.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Leases {
    Sanlock3,
    /// The format of sanlock 3, on hosts of both releases.
    Upgraded,
    Sanlock5 {
        caw: bool,
        timeout: bool,
    },
}

impl Leases {
    /// Draws a focus, and leases of sanlock 5 that fit it.
    pub(super) fn draw(dice: &Dice) -> (Focus, Leases) {
        let focus = match Focus::draw(dice) {
            // Indices and pools format their leases as sanlock 3 does, and VMs without leases have none.
            Focus::Index | Focus::Pool | Focus::VmsWithoutLeases => Focus::Sharing,
            focus => focus,
        };
        if dice.one_in(16) && !focus.has_vms() {
            return (focus, Leases::Upgraded);
        }
        // No manager marks hosts dead, and no host could take over a host id that does not expire.
        let timeout = !dice.one_in(3) || focus.has_vms() || focus == Focus::OneHostId;
        (focus, Leases::Sanlock5 { caw: !dice.one_in(if timeout { 8 } else { 3 }), timeout })
    }

    pub(super) fn are_caw(self) -> bool {
        matches!(self, Leases::Sanlock5 { caw: true, .. })
    }

    pub(super) fn have_timeout(self) -> bool {
        !matches!(self, Leases::Sanlock5 { timeout: false, .. })
    }

    /// Adds the keys of these leases to the table of a lockspace.
    pub(super) fn of_lockspace(self, table: Table) -> Table {
        match self {
            Leases::Sanlock3 => table,
            Leases::Upgraded => table.text("format", "sanlock-3"),
            Leases::Sanlock5 { caw, timeout } => {
                let table = table.text("format", "sanlock-5").text("leases", if caw { "caw" } else { "classic" });
                table.maybe("timeout", (!timeout).then_some(false))
            }
        }
    }

    /// Adds the release, or a join without the watchdog, to the table of a host.
    pub(super) fn of_host(self, dice: &Dice, table: Table) -> Table {
        match self {
            Leases::Upgraded => table.text("release", dice.word("3.8.5 3.8.5 5.1.1")),
            _ if !self.have_timeout() && !dice.one_in(3) => table.with("watchdog", false),
            _ => table,
        }
    }
}
