//! Deliberate bugs of awards by expected cost, each with the invariant that must catch it.

use std::time::Duration;

use althing::Op;
use althing::contract_net::{self, Money, Published};
use althing::task_market::server::Purpose;
use althing::task_market::{Rules, TaskServer};

use althing_check::{Missing, Mutation, Tamper};

use super::Bounds;

/// The rule that a mutant breaks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Broken {
    Nothing,
    WaitLeft,
    IsMuchBetter,
    Score,
    GetsTrial,
    CostToLearn,
    MayOvertake,
}

impl Missing for Broken {
    const NOTHING: Self = Self::Nothing;
}

impl contract_net::Rules for Broken {}

impl Rules for Broken {
    fn wait_left(&self, waited: Duration, most: Duration) -> Duration {
        if *self == Self::WaitLeft { most } else { Published.wait_left(waited, most) }
    }

    fn is_much_better(&self, one: f64, other: f64) -> bool {
        *self == Self::IsMuchBetter || Published.is_much_better(one, other)
    }

    fn score(&self, cost: f64, success: f64, bonus: f64) -> f64 {
        Published.score(if *self == Self::Score { 1.0 } else { cost }, success, bonus)
    }

    fn gets_trial(&self, is_known: bool, has_task: bool) -> bool {
        *self != Self::GetsTrial && Published.gets_trial(is_known, has_task)
    }

    fn cost_to_learn(&self, reported: Option<Money>, bid: Money) -> Option<Money> {
        if *self == Self::CostToLearn { Some(bid) } else { Published.cost_to_learn(reported, bid) }
    }

    fn may_overtake(&self, later: Duration, most: Duration) -> bool {
        *self == Self::MayOvertake || Published.may_overtake(later, most)
    }
}

type Mutant = Mutation<Bounds, Broken, TaskServer<Broken>>;
type Ops = Vec<Op<TaskServer<Broken>>>;

const ONE: Bounds = Bounds { tasks: 1, ..Bounds::DEFAULT };

fn no_reviews(mut ops: Ops) -> Ops {
    ops.retain(|op| !matches!(op, Op::Arm(timer) if matches!(timer.purpose(), Purpose::Review(_))));
    ops
}

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "bids-wait-anew",
        "a wait begins again whenever the list decides, also after a restart (wait_left)",
        Broken::WaitLeft,
        "WaitBounded",
        Bounds { crashes: 1, ..ONE },
    ),
    Mutant::of_host(
        "bids-without-reviews",
        "the host never starts the timer that ends a wait",
        || Tamper { performs: no_reviews, ..Tamper::default() },
        "WaitTimed",
        ONE,
    ),
    Mutant::of_rules(
        "bids-wait-for-anybody",
        "a task waits although the best agent asks for it (is_much_better)",
        Broken::IsMuchBetter,
        "WaitsForBetter",
        ONE,
    ),
    Mutant::of_rules(
        "bids-ignore-costs",
        "an agent's score doesn't depend on its costs (score)",
        Broken::Score,
        "BestWins",
        ONE,
    ),
    Mutant::of_rules(
        "bids-shun-newcomers",
        "a new agent competes by its bid alone (gets_trial)",
        Broken::GetsTrial,
        "NewcomersFirst",
        Bounds { agents: 3, ..ONE },
    ),
    Mutant::of_rules(
        "bids-starve-old-tasks",
        "a task that suits an agent better overtakes others, however old they are (may_overtake)",
        Broken::MayOvertake,
        "OvertakingBounded",
        Bounds { kinds: true, ..Bounds::DEFAULT },
    ),
    Mutant::of_rules(
        "bids-trust-bids",
        "the list learns the bid instead of the reported cost (cost_to_learn)",
        Broken::CostToLearn,
        "LearntAsReported",
        Bounds { known: false, ..ONE },
    ),
];
