//! How the bytes of a walk choose its actions.

use std::iter;

use althing::{Event, Machine};

use crate::system::Action;

/// Timeouts and crashes are rare, or a run would seldom get as far as a leader or an award.
const WEIGHTS: [(Kind, usize); 5] =
    [(Kind::Delivery, 40), (Kind::Input, 30), (Kind::Sync, 20), (Kind::Timeout, 6), (Kind::Crash, 1)];

/// The first byte draws a kind of action by its weight, and the second draws an action of that kind. If each action had
/// a weight of its own, a network full of messages would crowd out the timeouts and crashes.
///
/// One byte can select only among the first 256 actions of a kind.
pub(crate) fn choose<M: Machine>(mut actions: Vec<Action<M>>, bytes: [u8; 2]) -> Option<Action<M>> {
    let mut tickets = Vec::new();
    for (kind, weight) in WEIGHTS {
        if actions.iter().any(|action| Kind::of(action) == kind) {
            tickets.extend(iter::repeat_n(kind, weight));
        }
    }

    let kind = draw(tickets, bytes[0])?;
    actions.retain(|action| Kind::of(action) == kind);
    draw(actions, bytes[1])
}

fn draw<T>(mut options: Vec<T>, byte: u8) -> Option<T> {
    let index = usize::from(byte).checked_rem(options.len())?;
    Some(options.swap_remove(index))
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Delivery,
    Input,
    Sync,
    Timeout,
    Crash,
}

impl Kind {
    fn of<M: Machine>(action: &Action<M>) -> Self {
        match action {
            Action::Step(_, Event::Message { .. }) => Self::Delivery,
            Action::Step(_, Event::Input(_)) => Self::Input,
            Action::Step(_, Event::Timer(_)) => Self::Timeout,
            Action::Sync(_) => Self::Sync,
            Action::Crash { .. } => Self::Crash,
        }
    }
}
