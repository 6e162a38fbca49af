//! Follows which leases the clients of a drill believe that they hold, by their requests and replies alone.
//!
//! A client gives a lease up as soon as it asks for that, and gains one only by a reply of success.

use super::arguments::number;
use std::collections::BTreeMap;

const RELEASE_ALL: i64 = 1;
const SHARED: i64 = 4;

/// The leases of a process, by their lockspace and name. `true`: it is shared.
pub(super) type Leases = BTreeMap<String, bool>;

/// A call of the library that changes what a process holds.
pub(super) struct Request {
    /// The label of that process. `None`: it is the caller.
    pub(super) holder: Option<String>,
    kind: Kind,
    leases: Leases,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Acquire,
    Convert,
    Release,
    ReleaseAll,
}

impl Request {
    /// Takes the name of a function and its arguments. `None`: the call is about something else.
    pub(super) fn of(words: &[&str]) -> Option<Request> {
        let (kind, pid, list) = match *words {
            ["sanlock_acquire", _, pid, _, _, list, ..] => (Kind::Acquire, pid, list),
            ["sanlock_convert", _, pid, _, lease] => (Kind::Convert, pid, lease),
            ["sanlock_release", _, pid, flags, ..] if number(flags) & RELEASE_ALL != 0 => (Kind::ReleaseAll, pid, ""),
            ["sanlock_release", _, pid, _, _, list] => (Kind::Release, pid, list),
            _ => return None,
        };
        let lease = |word: &str| match word.split(':').collect::<Vec<_>>()[..] {
            ["res", lockspace, name, ref rest @ ..] => {
                Some((format!("{lockspace}:{name}"), rest.get(2).is_some_and(|flags| number(flags) & SHARED != 0)))
            }
            _ => None,
        };
        let leases = list.trim_matches(['[', ']']).split(';').filter_map(lease).collect();
        Some(Request { holder: pid.strip_prefix("pid:").map(str::to_owned), kind, leases })
    }

    pub(super) fn begin(&self, held: &mut Leases) {
        match self.kind {
            Kind::Acquire => {}
            Kind::Convert => {
                held.iter_mut().for_each(|(name, is_shared)| *is_shared |= self.leases.get(name) == Some(&true))
            }
            Kind::Release => held.retain(|name, _| !self.leases.contains_key(name)),
            Kind::ReleaseAll => held.clear(),
        }
    }

    pub(super) fn succeed(self, held: &mut Leases) {
        if matches!(self.kind, Kind::Acquire | Kind::Convert) {
            held.extend(self.leases);
        }
    }
}

/// Describes a lease that two of these processes hold, and not both shared.
pub(super) fn two_owners(all: &[(String, &Leases)]) -> Option<String> {
    let mode = |is_shared: bool| if is_shared { "shared" } else { "exclusively" };
    let mut pairs = all.iter().enumerate().flat_map(|(index, one)| all[..index].iter().map(move |other| (other, one)));
    pairs.find_map(|((one, own), (other, others))| {
        let (name, &is_shared) =
            own.iter().find(|(name, is_shared)| others.get(*name).is_some_and(|also| !(**is_shared && *also)))?;
        Some(format!("{one} holds {name} {}, and {other} holds it {}", mode(is_shared), mode(others[name])))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns what two processes hold after their calls, of which those with `?` fail.
    fn conflict(calls: [&[&str]; 2]) -> Option<String> {
        let [a, b] = calls.map(|calls| {
            let mut held = Leases::new();
            for call in calls {
                let request = Request::of(&call.trim_end_matches('?').split(' ').collect::<Vec<_>>()).unwrap();
                request.begin(&mut held);
                if !call.ends_with('?') {
                    request.succeed(&mut held);
                }
            }
            held
        });
        two_owners(&[("A.1".to_owned(), &a), ("B.1".to_owned(), &b)])
    }

    #[test]
    fn only_a_success_adds_to_what_a_client_holds() {
        let (share, take) =
            ("sanlock_acquire fd -1 0 1 [res:LS:R1:0:1:4] 0", "sanlock_acquire fd -1 0 1 [res:LS:R1:0:1] 0");
        let up = "sanlock_convert fd -1 0 res:LS:R1:0:1";
        assert_eq!(conflict([&[share, up], &[share]]).unwrap(), "A.1 holds LS:R1 exclusively, and B.1 holds it shared");
        assert_eq!(conflict([&[share, &format!("{up}?")], &[share]]), None);
        assert!(conflict([&[share, &format!("{up}?")], &[take]]).is_some());
        assert_eq!(conflict([&[take, &format!("{up}:4?")], &[share]]), None);
        assert_eq!(conflict([&[take, "sanlock_release fd -1 0 1 [res:LS:R1:0:1]?"], &[take]]), None);
    }
}
