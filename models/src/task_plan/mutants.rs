//! Deliberate bugs of the list, each with the invariant that must catch it.

use althing::task_market::server::{Purpose, State};
use althing::task_market::{Answer, TaskServer};
use althing::{Event, Op};

use althing_check::{Mutation, Tamper};

use super::Bounds;
use super::broken::Broken;
use super::profiles::{
    BACKOFF, CANCELS, DECLINES, FAILS, FULL_LIST, LAPSES, LAST_ATTEMPT, MERGES, RESERVES, RETRIES, SPLITS,
    WIDE,
};

type Mutant = Mutation<Bounds, Broken, TaskServer<Broken>>;
type Host = Tamper<TaskServer<Broken>>;
type Ops = Vec<Op<TaskServer<Broken>>>;

fn without_timers(mut ops: Ops, is_lost: fn(Purpose) -> bool) -> Ops {
    ops.retain(|op| !matches!(op, Op::Arm(timer) if is_lost(timer.purpose())));
    ops
}

fn change_answers(mut ops: Ops, change: fn(&mut Answer)) -> Ops {
    for op in &mut ops {
        if let Op::Output((_, answer)) = op {
            change(answer);
        }
    }
    ops
}

fn no_delay_timers(ops: Ops) -> Ops {
    without_timers(ops, |purpose| matches!(purpose, Purpose::Delay(..)))
}

fn no_reservation_timer(ops: Ops) -> Ops {
    without_timers(ops, |purpose| purpose == Purpose::Reservations)
}

fn is_reservation_timer(_: &TaskServer<Broken>, event: &Event<TaskServer<Broken>>) -> bool {
    matches!(event, Event::Timer(timer) if timer.purpose() == Purpose::Reservations)
}

fn no_standstill_timer(ops: Ops) -> Ops {
    without_timers(ops, |purpose| purpose == Purpose::Standstill)
}

fn no_known_keys(ops: Ops) -> Ops {
    change_answers(ops, |answer| {
        if let Answer::Posted { known, .. } = answer {
            known.clear();
        }
    })
}

fn no_failures(ops: Ops) -> Ops {
    change_answers(ops, |answer| {
        if let Answer::Tasks { counts, .. } = answer {
            counts.failed = 0;
        }
    })
}

fn always_cancelled(ops: Ops) -> Ops {
    change_answers(ops, |answer| {
        if let Answer::Refused(_) = answer {
            *answer = Answer::Cancelled;
        }
    })
}

/// Reads only what version 1 has.
fn no_details(disk: State) -> State {
    disk.list().clone().into()
}

const ONE: Bounds = Bounds::DEFAULT;
/// A second agent takes over when the first one's lease has expired.
const REPLACED: Bounds = Bounds { agents: 2, attempts: 2, expiries: true, setbacks: 1, late: true, ..ONE };

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "plan-accepts-late-results",
        "a result counts whichever award it belongs to (report_counts)",
        Broken::ReportCounts,
        "FinishedOnce",
        REPLACED,
    ),
    Mutant::of_rules(
        "plan-charges-declines",
        "a decline uses up an attempt (uses_attempt)",
        Broken::UsesAttempt,
        "AttemptsCounted",
        DECLINES,
    ),
    Mutant::of_rules(
        "plan-records-later-as-decline",
        "a postponement is written and recorded like a decline of version 1 (uses_attempt)",
        Broken::UsesAttempt,
        "RecordsTrue",
        Bounds { later: true, setbacks: 1, dated: true, ..ONE },
    ),
    Mutant::of_rules(
        "plan-keeps-first-delay",
        "the delay doesn't grow (retry_delay)",
        Broken::RetryDelay,
        "DelaysGrow",
        BACKOFF,
    ),
    Mutant::of_rules(
        "plan-returns-to-decliner",
        "an agent gets a task that it has just declined (may_offer_again)",
        Broken::MayOfferAgain,
        "DelayKept",
        DECLINES,
    ),
    Mutant::of_rules(
        "plan-wastes-last-attempt",
        "a broken agent uses up all attempts while a healthy one is busy (is_protected)",
        Broken::IsProtected,
        "LastAttemptWaits",
        LAST_ATTEMPT,
    ),
    Mutant::of_rules(
        "plan-merges-on-old-base",
        "a merge counts although the branch has moved (base_counts)",
        Broken::BaseCounts,
        "MergesInLine",
        MERGES,
    ),
    Mutant::of_rules(
        "plan-omits-promised-merge",
        "a result counts without the merge that its agent has promised (may_omit_merge)",
        Broken::MayOmitMerge,
        "MergesInLine",
        Bounds { promises: true, ..MERGES },
    ),
    Mutant::of_rules(
        "plan-merges-late",
        "an agent merges under an award that is over (report_counts)",
        Broken::ReportCounts,
        "MergesInLine",
        Bounds { merges: 1, ..REPLACED },
    ),
    Mutant::of_rules(
        "plan-edits-running-task",
        "a task is edited while an agent works on it (may_edit)",
        Broken::MayEdit,
        "EditsApply",
        Bounds { edits: 1, changes: 1, ..ONE },
    ),
    Mutant::of_rules(
        "plan-retries-running-task",
        "a cancelled task is revived before its agent has stopped (may_retry)",
        Broken::MayRetry,
        "RetryExact",
        CANCELS,
    ),
    Mutant::of_rules(
        "plan-revives-no-dependent",
        "a retry leaves the dependents failed (revives_dependent)",
        Broken::RevivesNone,
        "RetryExact",
        Bounds { tasks: 2, shape: 1, ..RETRIES },
    ),
    Mutant::of_rules(
        "plan-revives-all-dependents",
        "a retry revives dependents that were cancelled (revives_dependent)",
        Broken::RevivesAll,
        "RetryExact",
        Bounds { tasks: 2, shape: 1, cancels: true, changes: 2, ..RETRIES },
    ),
    Mutant::of_rules(
        "plan-ignores-dependencies",
        "a task is awarded while it waits for one that is listed later (is_open)",
        Broken::IsOpenEarly,
        "DependenciesFirst",
        Bounds { tasks: 2, shape: 2, ..ONE },
    ),
    Mutant::of_rules(
        "plan-offers-nothing",
        "an open task is never awarded (is_open)",
        Broken::IsOpenNever,
        "NobodyWaitsInVain",
        ONE,
    ),
    Mutant::of_rules(
        "plan-ignores-priorities",
        "tasks are awarded by number alone (priority_in_force)",
        Broken::Priority,
        "AwardsInOrder",
        Bounds { tasks: 2, priorities: true, ..ONE },
    ),
    Mutant::of_rules(
        "plan-compares-bytes",
        "only equal names overlap (touches_are_paths)",
        Broken::Paths,
        "PathsApart",
        Bounds { agents: 2, tasks: 2, paths: 1, ..ONE },
    ),
    Mutant::of_rules(
        "plan-without-reservations",
        "later tasks overtake a waiting one for ever (waiting_task_reserves)",
        Broken::Reserves,
        "NoStarvation",
        WIDE,
    ),
    Mutant::of_rules(
        "plan-never-lapses",
        "a reservation blocks for ever the task that a holder waits for (reservation_lapses)",
        Broken::NeverLapses,
        "ReservationsLapse",
        LAPSES,
    ),
    Mutant::of_rules(
        "plan-lapses-at-once",
        "a reservation lapses at its first review (reservation_lapses)",
        Broken::LapsesAtOnce,
        "NoStarvation",
        LAPSES,
    ),
    Mutant::of_rules(
        "plan-splits-late",
        "a holder that was replaced posts subtasks (split_counts)",
        Broken::SplitCounts,
        "SplitOnce",
        Bounds { subtasks: 1, ..REPLACED },
    ),
    Mutant::of_rules(
        "plan-forgets-splits",
        "a repeated split is taken for a new one (recognises_repeated_split)",
        Broken::RepeatedSplit,
        "SplitOnce",
        Bounds { late: true, ..SPLITS },
    ),
    Mutant::of_rules(
        "plan-continues-at-once",
        "a task continues before its subtasks have ended (parent_continues)",
        Broken::ContinuesAtOnce,
        "ParentWaits",
        SPLITS,
    ),
    Mutant::of_rules(
        "plan-never-continues",
        "a task waits for subtasks that have ended (parent_continues)",
        Broken::NeverContinues,
        "ParentWaits",
        SPLITS,
    ),
    Mutant::of_rules(
        "plan-splits-into-cycle",
        "a subtask may wait for its parent (may_wait_for)",
        Broken::MayWaitFor,
        "NoDeadlock",
        SPLITS,
    ),
    Mutant::of_rules(
        "plan-edits-into-cycle",
        "an edit may make two tasks wait for each other (may_wait_for)",
        Broken::MayWaitFor,
        "NoDeadlock",
        Bounds { tasks: 2, shape: 1, edits: 2, changes: 1, ..ONE },
    ),
    Mutant::of_rules(
        "plan-keeps-all-records",
        "a full list keeps every attempt (has_room_for_note)",
        Broken::RoomForNote,
        "BytesBounded",
        FULL_LIST,
    ),
    Mutant::of_host(
        "plan-without-delay-timers",
        "the host never times a delay",
        || Host { performs: no_delay_timers, ..Host::default() },
        "DelaysEnd",
        BACKOFF,
    ),
    Mutant::of_host(
        "plan-reserves-for-ever",
        "the host never times reservations",
        || Host { performs: no_reservation_timer, ..Host::default() },
        "NobodyWaitsInVain",
        RESERVES,
    ),
    Mutant::of_host(
        "plan-ignores-reservation-timer",
        "the host hides the expiry of the timer for reservations",
        || Host { ignores: is_reservation_timer, ..Host::default() },
        "ReservationsEnd",
        RESERVES,
    ),
    Mutant::of_host(
        "plan-never-idle",
        "the host never times a standstill",
        || Host { performs: no_standstill_timer, ..Host::default() },
        "DismissedWhenIdle",
        Bounds { tasks: 2, shape: 2, skills: true, until: 1, ..ONE },
    ),
    Mutant::of_host(
        "plan-hides-known-keys",
        "the host doesn't say that a key was known",
        || Host { performs: no_known_keys, ..Host::default() },
        "PostedAsAsked",
        Bounds { posts: true, ..ONE },
    ),
    Mutant::of_host(
        "plan-hides-failures",
        "the host counts no task as failed",
        || Host { performs: no_failures, ..Host::default() },
        "ViewsTrue",
        Bounds { readers: true, ..FAILS },
    ),
    Mutant::of_host(
        "plan-confirms-any-cancellation",
        "the host confirms a cancellation that was refused",
        || Host { performs: always_cancelled, ..Host::default() },
        "CancelsSubtasks",
        Bounds { subtasks: 1, setbacks: 2, retries: true, cancels: true, changes: 2, ..FAILS },
    ),
    Mutant::of_host(
        "plan-restarts-without-details",
        "the host reads only the part of the state that version 1 has",
        || Host { reads: no_details, ..Host::default() },
        "Contract",
        Bounds { parts: 0, crashes: 1, ..ONE },
    ),
];
