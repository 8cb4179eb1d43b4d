//! Searches any [`stateright::Model`] with our own search.

use std::fmt::Debug;
use std::hash::Hash;

use stateright::{Expectation, Model, Property};

use crate::base::claim::Claim;
use crate::base::graph::{Graph, MAX_PROPERTIES};
use crate::base::limits::Limits;
use crate::search::{Exploration, search};

/// Why a model cannot be searched.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Unsupported {
    /// It has an `eventually` property, which cannot be decided by looking at single states.
    #[error("`{0}` is an `eventually` property; only `always` and `sometimes` can be checked")]
    Eventually(&'static str),
    /// It has too many properties.
    #[error("the model has {0} properties; at most {MAX_PROPERTIES} can be checked")]
    TooManyProperties(usize),
}

/// A search of a model.
///
/// ```
/// # use stateright::{Model, Property};
/// # use althing_check::{Limits, stateright::Engine};
/// struct Counter;
/// impl Model for Counter {
///     type State = u8;
///     type Action = u8;
///     fn init_states(&self) -> Vec<u8> {
///         vec![0]
///     }
///     fn actions(&self, _: &u8, actions: &mut Vec<u8>) {
///         actions.extend([1, 5]);
///     }
///     fn next_state(&self, state: &u8, action: u8) -> Option<u8> {
///         state.checked_add(action)
///     }
///     fn properties(&self) -> Vec<Property<Self>> {
///         vec![Property::always("small", |_, state| *state < 12)]
///     }
/// }
/// let exploration = Engine::new(&Counter)?.run(&Limits::default());
/// assert_eq!(exploration.found[0].as_ref().map(Vec::len), Some(3)); // 5, 5, 5
/// # Ok::<(), althing_check::stateright::Unsupported>(())
/// ```
pub struct Engine<'a, T: Model> {
    model: &'a T,
    properties: Vec<Property<T>>,
    representative: Option<fn(&T::State) -> T::State>,
}

impl<'a, T: Model> Engine<'a, T>
where
    T: Model<State: Clone + Hash + Eq + Debug + Send + Sync, Action: Clone + PartialEq + Debug> + Sync,
{
    /// Prepares a search of all states within the model's boundary.
    ///
    /// # Errors
    /// [`Unsupported`] if the search cannot check the model's properties.
    pub fn new(model: &'a T) -> Result<Self, Unsupported> {
        let properties = model.properties();
        if let Some(eventually) = properties.iter().find(|p| p.expectation == Expectation::Eventually) {
            return Err(Unsupported::Eventually(eventually.name));
        }
        if properties.len() > MAX_PROPERTIES {
            return Err(Unsupported::TooManyProperties(properties.len()));
        }
        Ok(Self { model, properties, representative: None })
    }

    /// Explores one representative instead of all states that are alike.
    ///
    /// A state and its representative must have the same properties, and successors that are alike. It
    /// is best if all states that are alike have the same representative. If they have several, more
    /// states are explored, but the result is the same.
    #[must_use]
    pub fn symmetry(self, representative: fn(&T::State) -> T::State) -> Self {
        Self { representative: Some(representative), ..self }
    }

    /// Explores everything, or until it reaches a limit, or until the property that [`Limits::until`]
    /// names is decided. If it names none, the search ends when an `always` property is violated. The
    /// level in which that happens is explored to its end.
    ///
    /// # Panics
    /// If the model panics, or does something else when it is asked again.
    pub fn run(&self, limits: &Limits) -> Exploration<T::Action> {
        search(self, limits)
    }
}

impl<T> Graph for Engine<'_, T>
where
    T: Model<State: Clone + Hash + Eq + Debug + Send + Sync, Action: Clone + PartialEq + Debug> + Sync,
{
    type State = T::State;
    type Action = T::Action;

    fn initial(&self) -> Vec<T::State> {
        let states = self.model.init_states().into_iter();
        states.filter(|state| self.model.within_boundary(state)).collect()
    }

    fn actions(&self, state: &T::State, actions: &mut Vec<T::Action>) {
        self.model.actions(state, actions);
    }

    fn next(&self, state: &T::State, action: &T::Action) -> Option<T::State> {
        let next = self.model.next_state(state, action.clone());
        next.filter(|next| self.model.within_boundary(next))
    }

    fn claims(&self) -> Vec<Claim> {
        let claim = |property: &Property<T>| match property.expectation {
            Expectation::Sometimes => Claim::sometimes(property.name),
            Expectation::Always | Expectation::Eventually => Claim::always(property.name),
        };
        self.properties.iter().map(claim).collect()
    }

    fn decide(&self, state: &T::State, asked: u64) -> u64 {
        let asked = self.properties.iter().enumerate().filter(|(i, _)| asked >> i & 1 == 1);
        asked.fold(0, |decided, (i, property)| {
            let wanted = property.expectation == Expectation::Sometimes;
            decided | u64::from((property.condition)(self.model, state) == wanted) << i
        })
    }

    fn represent(&self, state: &T::State) -> Option<T::State> {
        self.representative.map(|representative| representative(state))
    }
}
