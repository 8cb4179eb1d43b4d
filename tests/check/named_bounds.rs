//! A user's model with bounds of its own.

use althing::NodeSet;
use althing::raft::election::{Config, Election};
use althing_check::bounds::{BoundsError, Key};
use althing_check::walk::Draw;
use althing_check::{Cluster, Missing, Model, Mutation, Space, Tamper, bounds};

use crate::quiet;

bounds! {
    struct Bounds {
        terms: u64 = Key::new("terms", 0, 9, 1),
        crashes: u8 = Key::new("crashes", 0, 9, 0),
    }
}

fn pair(&Bounds { terms, crashes }: &Bounds) -> Result<Space, BoundsError> {
    let nodes = NodeSet::first(2);
    let configs = nodes.iter().map(|node| Config::new(node, nodes).expect("a member"));
    let cluster = Cluster::<Election>::new(configs).crashes(crashes);
    Ok(cluster.environment(move |node, _| node.term().get() < terms).into_space())
}

#[test]
fn a_small_model_can_be_explored() {
    let model = Model::new("pair", "two servers", pair);
    let bounds = model.bounds("terms=2").expect("the model has a bound `terms`");
    let report = model.space(&bounds).expect("valid bounds").verify(&quiet());
    assert!(report.is_ok(), "{report}");
    assert_eq!(model.advice(&bounds, 1.0), "No smaller bounds would fit");
}

#[derive(Clone, Copy)]
struct NoRule;

impl Missing for NoRule {
    const NOTHING: Self = Self;
}

/// Declares a profile or mutant of each kind for each name, with one call of each method.
fn declare(model: Model, names: &[&'static str]) -> Model {
    let profiles: Vec<_> = names.iter().map(|name| (*name, Bounds::DEFAULT)).collect();
    let mutant = |name: &&'static str| {
        Mutation::<_, NoRule, Election>::of_host(name, "", Tamper::default, "Contract", Bounds::DEFAULT)
    };
    let mutants: Vec<_> = names.iter().map(mutant).collect();

    model.profiles(&profiles, &profiles).live(&profiles).mutants(
        |bounds, _, _| pair(bounds),
        &mutants,
        &mutants,
    )
}

#[test]
fn a_model_keeps_all_profiles_and_mutants_however_they_are_split_among_calls() {
    const NAMES: [&str; 3] = ["first", "second", "third"];

    for end in 0..=NAMES.len() {
        for start in 0..=end {
            let calls = [&NAMES[..start], &NAMES[start..end], &NAMES[end..]];
            let model = calls.into_iter().fold(Model::new("pair", "two servers", pair), declare);

            for profiles in [&model.quick, &model.full, &model.liveness] {
                assert_eq!(Vec::from_iter(profiles.iter().map(|(name, _)| *name)), NAMES, "{calls:?}");
            }
            for mutants in [&model.mutants, &model.liveness_mutants] {
                assert_eq!(Vec::from_iter(mutants.iter().map(|mutant| mutant.name)), NAMES, "{calls:?}");
            }
        }
    }
}

#[test]
fn a_walk_knows_whether_some_of_its_bounds_are_fixed() {
    let draw = |draw: &mut Draw| Bounds { terms: draw.has_fixed_bounds().into(), ..Bounds::DEFAULT };
    let model = Model::new("pair", "two servers", pair).walks(draw);
    let drawn = |fixed| model.drawn(0, None, fixed).expect("valid bounds").0;

    assert_eq!(drawn(""), "terms=0,crashes=0");
    assert_eq!(drawn("crashes=1"), "terms=1,crashes=1");
}
