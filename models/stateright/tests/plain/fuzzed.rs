//! The clusters of the fuzz targets `election` and `contract_net`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use althing::contract_net;
use althing::raft::election;
use althing_stateright::{check, clusters};

use crate::size::sized;

#[test]
fn the_fuzz_targets_vary_every_setting() {
    assert_eq!(constant_settings(&clusters::election(election::Published)), ["rules"]);
    assert_eq!(constant_settings(&clusters::contract_net(contract_net::Published)), ["rules"]);
}

#[test]
fn the_clusters_of_the_fuzz_targets_keep_the_guarantees() {
    for seed in 0..sized(2_u16, 2_000) {
        let input = seed.to_le_bytes();
        for system in clusters::election(election::Published) {
            check::fuzz(&system, &input).unwrap_or_else(|failure| panic!("{failure}\n{system:?}"));
        }
        for system in clusters::contract_net(contract_net::Published) {
            check::fuzz(&system, &input).unwrap_or_else(|failure| panic!("{failure}\n{system:?}"));
        }
    }
}

/// The fields, at any depth, that are equal in all clusters. They come from the `Debug` output, which includes any new field.
fn constant_settings(clusters: &[impl Debug]) -> Vec<String> {
    let mut values = BTreeMap::<String, BTreeSet<String>>::new();
    for cluster in clusters {
        let text = format!("{cluster:?}");
        // The name of a nested struct is no setting.
        let fields = text.split([',', '}']).filter_map(|part| part.rsplit('{').next()?.split_once(": "));
        for (name, value) in fields {
            values.entry(name.trim().to_owned()).or_default().insert(value.trim().to_owned());
        }
    }
    values.into_iter().filter(|(_, values)| values.len() == 1).map(|(name, _)| name).collect()
}

/// In this run, the manager forgets a cancelled task, and only then tells its holder, who declines while it still stops.
#[test]
fn a_task_that_is_cancelled_and_forgotten_raises_no_false_alarm() {
    for (number, system) in (0_u8..).zip(clusters::contract_net(contract_net::Published)) {
        assert_eq!(check::fuzz(&system, &[number, 152, 255, 0, 41]), Ok(()));
    }
}
