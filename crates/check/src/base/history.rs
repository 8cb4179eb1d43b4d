//! Judges what clients of a running system have seen: is the history linearizable?
//!
//! It is if all calls can be put into one order that explains every answer. In this order, a call must come after all
//! calls that had ended before it began. So a read sees every write that was acknowledged before.
//!
//! ```
//! use althing_check::history::{Call, Specification, Verdict, judge};
//!
//! #[derive(Clone, PartialEq, Eq, Hash)]
//! struct Register(u32);
//!
//! impl Specification for Register {
//!     type Request = Option<u32>; // The new number, if it is a write.
//!     type Answer = u32; // The number after that.
//!
//!     fn step(&mut self, request: &Option<u32>) -> u32 {
//!         self.0 = request.unwrap_or(self.0);
//!         self.0
//!     }
//! }
//!
//! let write = Call { start: 0, request: Some(5), answer: Some((10, 5)) };
//! let read = |start, number| Call { start, request: None, answer: Some((start + 10, number)) };
//!
//! // During the write, a read may see the old number. Afterwards, it may not.
//! assert_eq!(judge(Register(0), &[write.clone(), read(3, 0)], 1_000), Verdict::Linearizable);
//! assert_eq!(judge(Register(0), &[write, read(20, 0)], 1_000), Verdict::Wrong { call: 1, possible: vec![5] });
//! ```
//!
//! The problem is NP-complete, so a history can end [`Verdict::Undecided`], above all a wrong one with many concurrent appends.
//! With 100 steps per call, [`judge_by_key`] agrees with [Porcupine](https://github.com/anishathalye/porcupine) on all 108
//! histories in Porcupine's tests.
//!
//! # How it works
//!
//! The search places one call after another. It goes on from wherever most calls are placed, and remembers where it has
//! been. These observations keep it short:
//!
//! - Calls mostly happen in the order of their ends, so the search tries that first. Of places with equally many calls, it
//!   prefers those with the fewest guesses since a read last confirmed the order.
//! - A wrong guess may show only much later, and the calls in between have many orders. So the longer the search is stuck,
//!   the further back it goes, even if it has not tried all of those.
//! - A read that fits now need not come later.
//! - Unanswered calls can do without an order until an answer shows their effect. So the search is reluctant to place
//!   them, and never comes to a place again with more of them.
//! - Of equal unanswered calls, the earliest can come first.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::Hash;
use std::rc::Rc;

/// A call of a client. Leave out those that are known to have had no effect.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Call<Q, A> {
    /// When it began, by a clock that all calls share. The unit is yours.
    pub start: u64,
    /// What the client asked.
    pub request: Q,
    /// When the client had the answer, and what it was. Without one, the call may have happened at any time since its
    /// start, or never.
    pub answer: Option<(u64, A)>,
}

/// The search places an unanswered call only if it would otherwise have to take back this many answered ones. Any number
/// is correct, and this one is quick.
const RELUCTANCE: usize = 25;

/// After `n` steps at one level, the search also tries the levels up to `RETREAT * sqrt(n)` below it. Any number is
/// correct, and this one is quick.
const RETREAT: usize = 3;

/// What is known about a history.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict<A> {
    /// An order of the calls explains all answers.
    Linearizable,
    /// No order explains the answer to this call together with all answers that came before it.
    Wrong {
        /// The position in the slice.
        call: usize,
        /// The answers that would have been possible.
        possible: Vec<A>,
    },
    /// The search was too long.
    Undecided,
}

/// What a system should do, described by one that carries out a request at a time. It is the state of that system.
pub trait Specification: Clone + Eq + Hash {
    /// What clients ask for.
    type Request: PartialEq;
    /// What they get.
    type Answer: PartialEq;

    /// Carries out a request.
    fn step(&mut self, request: &Self::Request) -> Self::Answer;

    /// Whether a request with this answer is a read: it has changed nothing, whatever the state was. You need not say so,
    /// but it makes the search quicker.
    fn is_read(request: &Self::Request, answer: &Self::Answer) -> bool {
        let _ = (request, answer);
        false
    }
}

/// Judges a history of a system that was in this state at first.
///
/// After `limit` steps, the search gives up. It keeps all of them in memory. A hundred times the number of calls is a good
/// limit.
///
/// If your system has independent keys, use [`judge_by_key`]. That is far quicker.
pub fn judge<S: Specification>(
    initial: S,
    calls: &[Call<S::Request, S::Answer>],
    limit: usize,
) -> Verdict<S::Answer> {
    Search::new(calls, (0..calls.len()).collect()).run(initial, limit)
}

/// Judges a history of independent objects, such as the keys of a store. It is linearizable if the calls for each key are.
///
/// The specification describes a single key, and each key begins as `initial`. The keys share the `limit` in proportion
/// to their calls. The verdict names the first wrong answer that is found; keys are judged in ascending order.
///
/// ```
/// use althing_check::history::{Call, Specification, Verdict, judge_by_key};
///
/// #[derive(Clone, PartialEq, Eq, Hash)]
/// struct Counter(u32);
///
/// impl Specification for Counter {
///     type Request = &'static str; // The name of the counter to increment.
///     type Answer = u32;
///
///     fn step(&mut self, _: &&'static str) -> u32 {
///         self.0 += 1;
///         self.0
///     }
/// }
///
/// let call = |start, request, count| Call { start, request, answer: Some((start + 1, count)) };
/// let calls = [call(0, "a", 1), call(2, "b", 1), call(4, "a", 2)];
/// assert_eq!(judge_by_key(Counter(0), &calls, |name| *name, 300), Verdict::Linearizable);
/// ```
pub fn judge_by_key<'a, S: Specification, K: Ord>(
    initial: S,
    calls: &'a [Call<S::Request, S::Answer>],
    key: impl Fn(&'a S::Request) -> K,
    limit: usize,
) -> Verdict<S::Answer> {
    let mut keys = BTreeMap::<K, Vec<usize>>::new();
    for (position, call) in calls.iter().enumerate() {
        keys.entry(key(&call.request)).or_default().push(position);
    }
    let mut verdict = Verdict::Linearizable;
    for positions in keys.into_values() {
        let share = limit.div_ceil(calls.len()).saturating_mul(positions.len());
        match Search::new(calls, positions).run(initial.clone(), share) {
            Verdict::Linearizable => {}
            Verdict::Undecided => verdict = Verdict::Undecided,
            wrong @ Verdict::Wrong { .. } => return wrong,
        }
    }
    verdict
}

/// Some calls are placed, and have led to this state.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Place<S> {
    /// The answered calls before this one may be placed, in the order of their starts. Later ones may not yet.
    next: usize,
    /// Those before `next` that are not placed, in the order of their ends.
    open: Vec<usize>,
    state: S,
}

impl<S> Place<S> {
    /// How many answered calls are placed.
    fn placed(&self) -> usize {
        self.next - self.open.len()
    }
}

/// The unanswered calls that have happened.
type Used = Rc<[usize]>;

/// A place to go on from.
struct Lead<S> {
    place: Rc<Place<S>>,
    used: Used,
    /// How many calls were placed before they were due, since a read last fitted.
    guesses: usize,
}

/// How far a lead has come, and how many unanswered calls may be placed there.
type Level = (usize, Reverse<usize>);

/// The leads that wait.
struct Queue<S> {
    /// For each level, how many leads were taken, and the others by their guesses and the latest first.
    levels: BTreeMap<Level, (usize, BTreeMap<(usize, Reverse<usize>), Lead<S>>)>,
    /// The levels that have leads, by priority.
    ranking: BTreeSet<(isize, Level)>,
    /// How many leads were ever added.
    added: usize,
}

impl<S> Queue<S> {
    fn push(&mut self, level: Level, lead: Lead<S>) {
        let (taken, leads) = self.levels.entry(level).or_default();
        self.added += 1;
        leads.insert((lead.guesses, Reverse(self.added)), lead);
        self.ranking.insert((priority(level, *taken), level));
    }

    fn pop(&mut self) -> Option<(Level, Lead<S>)> {
        let (_, level) = self.ranking.pop_last()?;
        let (taken, leads) = self.levels.get_mut(&level)?;
        let (_, lead) = leads.pop_first()?;
        *taken += 1;
        if !leads.is_empty() {
            self.ranking.insert((priority(level, *taken), level));
        }
        Some((level, lead))
    }
}

fn priority((progress, _): Level, taken: usize) -> isize {
    progress as isize - (RETREAT * taken.isqrt()) as isize
}

struct Answered<'a, Q, A> {
    /// In the slice of the caller.
    position: usize,
    start: u64,
    end: u64,
    request: &'a Q,
    answer: &'a A,
}

struct Unanswered<'a, Q> {
    start: u64,
    request: &'a Q,
    /// The latest call before it that asks the same.
    twin: Option<usize>,
}

struct Search<'a, S: Specification> {
    /// Both in the order of their starts.
    answered: Vec<Answered<'a, S::Request, S::Answer>>,
    unanswered: Vec<Unanswered<'a, S::Request>>,
    queue: Queue<S>,
    /// Where the search has been, and with which unanswered calls.
    seen: HashMap<Rc<Place<S>>, Vec<Used>>,
    /// The latest deadline that was reached, and the answers that were possible there.
    furthest: Option<(Deadline, Vec<S::Answer>)>,
}

/// When the next call must have happened, and which one it is.
type Deadline = (u64, usize);

impl<'a, S: Specification> Search<'a, S> {
    /// A search for an order of the calls at these positions.
    fn new(calls: &'a [Call<S::Request, S::Answer>], mut order: Vec<usize>) -> Self {
        let (mut answered, mut unanswered) = (Vec::new(), Vec::<Unanswered<S::Request>>::new());
        order.sort_by_key(|position| calls[*position].start);
        for position in order {
            let Call { start, request, answer } = &calls[position];
            let start = *start;
            if let Some((end, answer)) = answer {
                answered.push(Answered { position, start, end: *end, request, answer });
            } else {
                let twin = unanswered.iter().rposition(|earlier| earlier.request == request);
                unanswered.push(Unanswered { start, request, twin });
            }
        }
        let queue = Queue { levels: BTreeMap::new(), ranking: BTreeSet::new(), added: 0 };
        Self { answered, unanswered, queue, seen: HashMap::new(), furthest: None }
    }

    fn run(mut self, initial: S, limit: usize) -> Verdict<S::Answer> {
        self.visit(Place { next: 0, open: Vec::new(), state: initial }, Rc::default(), 0);
        for _ in 0..limit {
            let Some(((_, Reverse(allowed)), lead)) = self.queue.pop() else { return self.verdict() };
            if lead.place.open.is_empty() {
                return Verdict::Linearizable;
            }
            if allowed > lead.used.len() {
                self.place_unanswered(&lead);
            } else {
                self.note(&lead.place);
                self.place_answered(&lead);
                if allowed < self.unanswered.len() {
                    self.add(allowed + 1, lead);
                }
            }
        }
        Verdict::Undecided
    }

    /// Goes on from here later, unless the search was here before with no other unanswered calls.
    fn visit(&mut self, mut place: Place<S>, used: Used, guesses: usize) {
        let before = place.placed();
        self.settle(&mut place);
        let guesses = if place.placed() > before { 0 } else { guesses };
        let place = Rc::new(place);
        let seen = self.seen.entry(place.clone()).or_default();
        if !seen.iter().any(|before| before.iter().all(|call| used.binary_search(call).is_ok())) {
            seen.push(used.clone());
            self.add(used.len(), Lead { place, used, guesses });
        }
    }

    fn add(&mut self, allowed: usize, lead: Lead<S>) {
        let saved = self.unanswered.len() - allowed;
        self.queue.push((lead.place.placed() + saved * RELUCTANCE, Reverse(allowed)), lead);
    }

    /// Opens calls, and places reads that fit.
    fn settle(&self, place: &mut Place<S>) {
        loop {
            let mut deadline = self.deadline(place).map_or(u64::MAX, |(end, _)| end);
            while let Some(call) = self.answered.get(place.next).filter(|call| call.start <= deadline) {
                let index = place.open.partition_point(|other| self.answered[*other].end <= call.end);
                place.open.insert(index, place.next);
                place.next += 1;
                deadline = deadline.min(call.end);
            }
            let (before, state) = (place.open.len(), &place.state);
            place.open.retain(|call| {
                let Answered { request, answer, .. } = self.answered[*call];
                !S::is_read(request, answer) || self.state_after(*call, state).is_none()
            });
            if place.open.len() == before {
                return;
            }
        }
    }

    fn deadline(&self, place: &Place<S>) -> Option<Deadline> {
        place.open.first().map(|call| (self.answered[*call].end, *call))
    }

    /// The state after a call, if the call has the answer that the client has seen.
    fn state_after(&self, call: usize, state: &S) -> Option<S> {
        let Answered { request, answer, .. } = self.answered[call];
        let mut state = state.clone();
        (state.step(request) == *answer).then_some(state)
    }

    fn place_answered(&mut self, Lead { place, used, guesses }: &Lead<S>) {
        for (index, call) in place.open.iter().enumerate().rev() {
            if let Some(state) = self.state_after(*call, &place.state) {
                let mut open = place.open.clone();
                open.remove(index);
                let guesses = guesses + usize::from(index > 0);
                self.visit(Place { next: place.next, open, state }, used.clone(), guesses);
            }
        }
    }

    fn place_unanswered(&mut self, Lead { place, used, guesses }: &Lead<S>) {
        let deadline = self.deadline(place).map_or(u64::MAX, |(end, _)| end);
        let is_used = |call: &usize| used.binary_search(call).is_ok();
        for call in 0..self.unanswered.partition_point(|call| call.start <= deadline) {
            let Unanswered { request, twin, .. } = &self.unanswered[call];
            if is_used(&call) || !twin.as_ref().is_none_or(is_used) {
                continue;
            }
            let mut state = place.state.clone();
            state.step(request);
            if state != place.state {
                let mut used = used.to_vec();
                used.insert(used.partition_point(|other| *other < call), call);
                self.visit(
                    Place { next: place.next, open: place.open.clone(), state },
                    used.into(),
                    *guesses,
                );
            }
        }
    }

    /// Remembers the call that is due here, if no call that is due later was ever reached.
    fn note(&mut self, place: &Place<S>) {
        let Some(deadline) = self.deadline(place) else { return };
        if self.furthest.as_ref().is_none_or(|(furthest, _)| *furthest < deadline) {
            self.furthest = Some((deadline, Vec::new()));
        }
        if let Some((furthest, possible)) = &mut self.furthest
            && *furthest == deadline
        {
            let answer = place.state.clone().step(self.answered[deadline.1].request);
            if !possible.contains(&answer) {
                possible.push(answer);
            }
        }
    }

    /// The verdict after everything was tried in vain.
    fn verdict(self) -> Verdict<S::Answer> {
        match self.furthest {
            Some(((_, call), possible)) => Verdict::Wrong { call: self.answered[call].position, possible },
            None => Verdict::Linearizable,
        }
    }
}
