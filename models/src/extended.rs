//! More bounds for a model whose `Bounds` is released. A new field would break the programs that construct it, so new keys
//! go into a second, private struct. New mutants may need a private type too.

use std::mem::take;

use althing::Machine;
use althing_check::bounds::{Key, NamedBounds};
use althing_check::{Model, Mutation};

/// The public bounds of a model, and its private ones.
#[derive(Clone, Copy, Default)]
pub(crate) struct Extended<B, X>(pub(crate) B, pub(crate) X);

/// Private bounds. [`extends!`] implements this.
pub(crate) trait Extension: NamedBounds {
    /// The keys of the public bounds, and then its own.
    fn all_keys() -> &'static [Key];
}

/// Declares that the first bounds extend the second.
macro_rules! extends {
    ($more:ty, $bounds:ty) => {
        impl $crate::extended::Extension for $more {
            fn all_keys() -> &'static [Key] {
                static KEYS: std::sync::LazyLock<Vec<Key>> =
                    std::sync::LazyLock::new(|| [<$bounds>::KEYS, <$more>::KEYS].concat());
                &KEYS
            }
        }
    };
}
pub(crate) use extends;

impl<B: NamedBounds, X: Extension> NamedBounds for Extended<B, X> {
    fn keys() -> &'static [Key] {
        X::all_keys()
    }

    fn numbers(&self) -> Vec<u64> {
        [self.0.numbers(), self.1.numbers()].concat()
    }

    fn set(&mut self, name: &str, value: u64) {
        self.0.set(name, value);
        self.1.set(name, value);
    }

    /// Leaves out private bounds that have their default, so that the public type can parse the text if none is used.
    fn text(&self) -> String {
        let used = X::keys().iter().zip(self.1.numbers()).filter(|(key, value)| key.default != *value);
        used.fold(self.0.text(), |text, (key, value)| format!("{text},{}={value}", key.name))
    }
}

/// Profiles that need only the public bounds, and then the others.
pub(crate) fn profiles<B: Copy, X: Copy + Default>(
    plain: &[(&'static str, B)],
    extended: &[(&'static str, B, X)],
) -> Vec<(&'static str, Extended<B, X>)> {
    let plain = plain.iter().map(|&(name, bounds)| (name, Extended(bounds, X::default())));
    plain.chain(extended.iter().map(|&(name, bounds, more)| (name, Extended(bounds, more)))).collect()
}

/// Mutants that need only the public bounds, and then the others.
pub(crate) fn mutants<B: Copy, X: Copy + Default, R: Copy, M: Machine>(
    plain: &[Mutation<B, R, M>],
    extended: &[(Mutation<B, R, M>, X)],
) -> Vec<Mutation<Extended<B, X>, R, M>> {
    let all = plain.iter().map(|it| (it, X::default())).chain(extended.iter().map(|(it, more)| (it, *more)));
    all.map(|(&Mutation { name, rule, broken, tamper, expected, bounds, at_random }, more)| Mutation {
        name,
        rule,
        broken,
        tamper,
        expected,
        bounds: Extended(bounds, more),
        at_random,
    })
    .collect()
}

/// Adds the mutants that `declare` gives to the model. [`Model::mutants`] alone would replace the earlier ones.
pub(crate) fn add_mutants(mut model: Model, declare: impl FnOnce(Model) -> Model) -> Model {
    let (mutants, liveness_mutants) = (take(&mut model.mutants), take(&mut model.liveness_mutants));
    let mut model = declare(model);
    model.mutants.splice(..0, mutants);
    model.liveness_mutants.splice(..0, liveness_mutants);
    model
}
