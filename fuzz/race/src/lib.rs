//! The bugs that the fuzzer and random walks race to find.

// As a dependency, the template would bring the command line and proptest with it.
#[path = "../../../examples/abd/src/lib.rs"]
pub mod abd;

use std::sync::LazyLock;

use althing_check::model::Mutant;
use althing_check::{Model, Space};

/// A new space for the bug that the variable `BUG` names: `abd`, or a mutant of the model `raft`. A mutant has its own
/// bounds, and only the invariant that must catch it.
pub fn space() -> Space {
    static MODEL: LazyLock<Model> = LazyLock::new(althing_models::raft::model);
    static MUTANT: LazyLock<Option<&Mutant>> = LazyLock::new(|| {
        let name = std::env::var("BUG").expect("BUG names the bug");
        (name != "abd").then(|| MODEL.mutant(&name).expect("the mutant exists"))
    });
    match *MUTANT {
        Some(mutant) => mutant.space().expect("its bounds are valid").only(mutant.expected),
        None => abd::cluster(false).into_space(),
    }
}
