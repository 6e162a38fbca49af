//! What an answer shows about the memory of its daemon.

use super::case::Case;
use super::daemons::Effect;
use crate::setup::LockspaceIx;
use lease_core::Refusal;
use lease_core::api::{Answer, Mode, Orphan, Request, Setting};

impl Effect {
    pub(super) fn of(case: &Case<'_>, result: &Result<Answer, Refusal>) -> Effect {
        let in_lockspace = |name, effect: &dyn Fn(LockspaceIx) -> Effect| {
            case.facts.lockspace_named(name).map_or(Effect::None, effect)
        };
        match (case.request, result, case.resource) {
            (_, Err(Refusal::Busy), _) if case.has_other_command() => Effect::None,
            (Request::Acquire { resource: name, terms, .. }, Ok(Answer::Acquired { lver }), Some(resource)) => {
                // Workers begin requests in order, so all that was abandoned before this request has been decided.
                let is_after_doubt = case.lease().doubted.is_none_or(|at| at.max(case.daemon.disturbed) < case.asked);
                let is_fresh = (terms.mode, terms.orphan) == (Mode::Exclusive, Orphan::Refused) && is_after_doubt;
                Effect::Granted { resource, name: *name, terms: *terms, lver: *lver, is_fresh }
            }
            (Request::Acquire { .. }, Ok(_), None) => Effect::StrangerGranted,
            // The clean-up may continue in the background (paxos-lease §9).
            (Request::Acquire { .. }, Err(why), Some(resource))
                if *why == Refusal::LockspaceFailing || case.may_have_timed_out() || case.had_io_trouble() =>
            {
                Effect::Unsettled(resource)
            }
            (Request::Convert { mode, .. }, Ok(Answer::Acquired { lver }), Some(resource)) => {
                Effect::Converted { resource, mode: *mode, lver: *lver }
            }
            // The conversion may have been won on disk.
            (Request::Convert { .. }, Err(Refusal::LockspaceFailing), Some(resource)) => Effect::Doubted(resource),
            (Request::Release { .. } | Request::Rename { .. }, Err(Refusal::NotHeld), _) => Effect::None,
            // A release that has failed ends the share, too, and may continue in the background (paxos-lease §7.4).
            (Request::Release { .. } | Request::Rename { .. }, _, Some(resource)) => {
                Effect::Released { resource, is_unsettled: result.is_err() || case.had_io_trouble() }
            }
            (Request::AddLockspace { name, .. }, Ok(_), _) => in_lockspace(name, &Effect::Joined),
            (Request::AddLockspace { name, .. }, Err(_), _) => in_lockspace(name, &Effect::JoinFailed),
            (
                Request::SetConfig {
                    lockspace,
                    setting: setting @ (Setting::UsedByOrphans | Setting::UnusedByOrphans),
                },
                Ok(_),
                _,
            ) => in_lockspace(lockspace, &|space| Effect::UsedByOrphans(space, *setting == Setting::UsedByOrphans)),
            (Request::SetEvent { lockspace, event, terms, .. }, Ok(_), _) => {
                in_lockspace(lockspace, &|space| Effect::Event(space, *event, *terms))
            }
            _ => Effect::None,
        }
    }
}
