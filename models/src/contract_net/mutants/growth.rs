//! Mutants of the rules that keep the disks small: gaps, chains of dependencies, and accounts.

use super::super::gap;
use super::{Bounds, Broken, CALM, Mutant};

pub(in crate::contract_net) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "gap-never-told",
        "a winner does not hear of a forgotten task above the floor, so its disk grows for ever (tells_gaps)",
        Broken::TellsGaps,
        "FloorIsFinal",
        Bounds { tasks: 2, capacity: 2, forgets: true, ..CALM },
    ),
    Mutant::of_rules(
        "task-in-gap-starts-again",
        "an old award and grant count in a gap (is_remembered)",
        Broken::IsRemembered,
        "StartedOnce",
        gap::with_needed_bounds(CALM),
    ),
    Mutant::of_rules(
        "open-promise-in-gap-dropped",
        "a contractor stores a gap around a promise that is not settled (keeps_promise)",
        Broken::KeepsPromise,
        "DropsOnlySettled",
        gap::with_needed_bounds(CALM),
    ),
    Mutant::of_rules(
        "chain-never-forgotten",
        "the last task of a chain keeps all earlier ones in the ledger (detaches)",
        Broken::Detaches,
        "DependenciesFirst",
        Bounds { tasks: 3, chain: true, forgets: true, ..CALM },
    ),
    Mutant::of_rules(
        "holder-forgotten",
        "a contractor's account is forgotten while it holds an award (keeps_account)",
        Broken::KeepsAccount,
        "Sound",
        Bounds { forgets: true, leaves: true, ..CALM },
    ),
];
