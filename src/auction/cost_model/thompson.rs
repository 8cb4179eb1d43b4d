//! Picks an agent to try at random, each with the probability that it is the cheapest.
//!
//! This is the method of Thompson, "On the Likelihood that One Unknown Probability Exceeds Another",
//! 1933.
//!
//! **Theorem.** Given independent beliefs, an agent is chosen with exactly the probability that its cost
//! is the lowest. If the beliefs started from the agents' true prior and rewards lie within 1, the
//! expected regret over `T` choices among `n` agents is at most of the order of `sqrt(n T ln T)` (Russo
//! and Van Roy, "Learning to Optimize via Posterior Sampling", 2014, section 6).
//!
//! **Conditions.** The generator is uniform and independent of the costs. The caller passes it in, so the
//! same generator and the same beliefs give the same choice.
//!
//! **Not promised.** Truthful bids: an agent that knows it is being tried may bid accordingly.

use rand::distr::OpenClosed01;
use rand::{Rng, RngExt};

use crate::auction::cost_model::finite::{Finite, InvalidInput};
use crate::auction::cost_model::normal::Normal;

/// Draws a cost for each agent from the belief about it, and picks the agent with the lowest one. `None`
/// if there are no agents.
///
/// If costs are equal, the first agent in the order of `A` is picked. The function takes two numbers per
/// agent from the generator, in order. O(n).
///
/// # Errors
/// [`InvalidInput::NotFinite`] if a drawn cost would be infinite.
pub fn draw<A: Ord>(
    beliefs: impl IntoIterator<Item = (A, Normal)>,
    generator: &mut impl Rng,
) -> Result<Option<A>, InvalidInput> {
    let mut lowest = None;
    for (arm, belief) in beliefs {
        let drawn = Some((sample(belief, generator)?, arm));
        if lowest.is_none() || drawn < lowest {
            lowest = drawn;
        }
    }
    Ok(lowest.map(|(_, arm)| arm))
}

/// Draws a number from the belief, by the method of Box and Muller 1958.
fn sample(belief: Normal, generator: &mut impl Rng) -> Result<Finite, InvalidInput> {
    // Above 0, because 0 has no logarithm, and at most 1.
    let radius: f64 = generator.sample(OpenClosed01);
    let turn: f64 = generator.random();
    let standard = libm::sqrt(-2.0 * libm::log(radius)) * libm::cos(core::f64::consts::TAU * turn);
    Finite::new(belief.mean().get() + libm::sqrt(belief.variance().get()) * standard)
}
