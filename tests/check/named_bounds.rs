//! A user's model with bounds of its own.

use althing::NodeSet;
use althing::raft::election::{Config, Election};
use althing_check::bounds::{BoundsError, Key};
use althing_check::{Cluster, Model, Space, bounds};

use crate::quiet;

bounds! {
    struct Bounds {
        terms: u64 = Key::new("terms", 0, 9, 1),
    }
}

fn pair(&Bounds { terms }: &Bounds) -> Result<Space, BoundsError> {
    let nodes = NodeSet::first(2);
    let configs = nodes.iter().map(|node| Config::new(node, nodes).expect("a member"));
    Ok(Cluster::<Election>::new(configs).environment(move |node, _| node.term().get() < terms).into_space())
}

#[test]
fn a_small_model_can_be_explored() {
    let model = Model::new("pair", "two servers", pair);
    let bounds = model.bounds("terms=2").expect("the model has a bound `terms`");
    let report = model.space(&bounds).expect("valid bounds").verify(&quiet());
    assert!(report.is_ok(), "{report}");
    assert_eq!(model.advice(&bounds, 1.0), "No smaller bounds would fit");
}
