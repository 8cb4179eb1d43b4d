//! The law that random walks vary every bound. The tests of the fuzz targets include this file too.

use std::collections::{BTreeMap, BTreeSet};

use althing_check::Model;

/// Within this many walks, each bound has had two values.
pub(crate) const WALKS: usize = 200;

/// The only bounds that walks do not vary: the models, their bounds, and the reason.
const CONSTANT: &[(&[&str], &[&str], &str)] = &[
    (&["raft-election", "raft", "raft-membership"], &["symmetry"], "walks ignore symmetry"),
    (&["raft"], &["voters", "change", "learners", "second"], "with these, it is the model `raft-membership`"),
    (&["contract-net-timed"], &["short"], "a lease that is too short violates an invariant, as it should"),
];

/// Checks the bounds of a model's first walks, each a text such as `nodes=3,terms=2`.
pub(crate) fn assert_every_bound_varies(model: &Model, walks: impl Iterator<Item = String>) {
    let mut values = BTreeMap::<String, BTreeSet<String>>::new();
    for bounds in walks.take(WALKS) {
        for (name, value) in bounds.split(',').filter_map(|bound| bound.split_once('=')) {
            values.entry(name.to_owned()).or_default().insert(value.to_owned());
        }
    }

    let names = model.keys.iter().map(|key| key.name);
    let constant: BTreeSet<_> =
        names.filter(|name| values.get(*name).is_none_or(|values| values.len() < 2)).collect();
    let exceptions = CONSTANT.iter().filter(|(models, ..)| models.contains(&model.name));
    let expected: BTreeSet<_> = exceptions.flat_map(|(_, names, _)| names.iter().copied()).collect();
    assert_eq!(constant, expected, "{}: these bounds are the same in {WALKS} walks", model.name);
}
