//! Tests of the search on models whose numbers of states have been published.

use std::collections::{BTreeSet, HashSet};

use althing_check::Limits;
use althing_check::search::Exploration;
use althing_check::stateright::Engine;
use althing_test_support::sized;
use stateright::{Checker, Model, Property};

use crate::{NEVER, follow, levels, quiet};

/// Two-phase commit, after J. Gray and L. Lamport, "Consensus on Transaction Commit", section 3, with
/// this many resource managers and one transaction manager. The transaction manager does not ask the
/// others to prepare, and may abort at any time. Messages are never lost or removed from the network.
struct TwoPhaseCommit(usize);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Transaction {
    /// The decision of the transaction manager. When it is made, it is sent to all resource managers.
    decision: Option<Decision>,
    managers: Vec<Manager>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Decision {
    Commit,
    Abort,
}

/// A resource manager, with everything that others know about it. So sorting the managers gives a
/// representative of all permutations.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Manager {
    state: ManagerState,
    /// Whether it has sent the message that it is prepared.
    sent: bool,
    /// Whether the transaction manager has received that.
    heard: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum ManagerState {
    Working,
    Prepared,
    Committed,
    Aborted,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Step {
    Decide(Decision),
    Hear(usize),
    Prepare(usize),
    ChooseToAbort(usize),
    Obey(usize),
}

impl Model for TwoPhaseCommit {
    type State = Transaction;
    type Action = Step;

    fn init_states(&self) -> Vec<Transaction> {
        let manager = Manager { state: ManagerState::Working, sent: false, heard: false };
        vec![Transaction { decision: None, managers: vec![manager; self.0] }]
    }

    fn actions(&self, transaction: &Transaction, steps: &mut Vec<Step>) {
        let Transaction { decision, managers } = transaction;
        if decision.is_none() {
            steps.push(Step::Decide(Decision::Abort));
            if managers.iter().all(|manager| manager.heard) {
                steps.push(Step::Decide(Decision::Commit));
            }
        }
        for (number, manager) in managers.iter().enumerate() {
            if decision.is_none() && manager.sent {
                steps.push(Step::Hear(number));
            }
            if manager.state == ManagerState::Working {
                steps.extend([Step::Prepare(number), Step::ChooseToAbort(number)]);
            }
            if decision.is_some() {
                steps.push(Step::Obey(number));
            }
        }
    }

    fn next_state(&self, transaction: &Transaction, step: Step) -> Option<Transaction> {
        let mut next = transaction.clone();
        match step {
            Step::Decide(decision) => next.decision = Some(decision),
            Step::Hear(number) => next.managers[number].heard = true,
            Step::Prepare(number) => {
                next.managers[number].state = ManagerState::Prepared;
                next.managers[number].sent = true;
            }
            Step::ChooseToAbort(number) => next.managers[number].state = ManagerState::Aborted,
            Step::Obey(number) => {
                next.managers[number].state = match transaction.decision? {
                    Decision::Commit => ManagerState::Committed,
                    Decision::Abort => ManagerState::Aborted,
                }
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("Consistency", |_, transaction| {
                !(any(transaction, ManagerState::Aborted) && any(transaction, ManagerState::Committed))
            }),
            Property::sometimes("all commit", |_, transaction| all(transaction, ManagerState::Committed)),
            Property::sometimes("all abort", |_, transaction| all(transaction, ManagerState::Aborted)),
        ]
    }
}

fn any(transaction: &Transaction, state: ManagerState) -> bool {
    transaction.managers.iter().any(|manager| manager.state == state)
}

fn all(transaction: &Transaction, state: ManagerState) -> bool {
    transaction.managers.iter().all(|manager| manager.state == state)
}

fn sorted(transaction: &Transaction) -> Transaction {
    let mut sorted = transaction.clone();
    sorted.managers.sort();
    sorted
}

fn explore(managers: usize, threads: usize, symmetric: bool) -> Exploration<Step> {
    let model = TwoPhaseCommit(managers);
    let engine = Engine::new(&model).expect("its properties can be checked");
    let engine = if symmetric { engine.symmetry(sorted) } else { engine };
    let exploration = engine.run(&Limits { threads, ..quiet() });
    assert_eq!(exploration.cut, None);
    // Consistency is never violated. To commit, each manager prepares, is heard and obeys, after one
    // decision. To abort, each aborts on its own.
    let lengths: Vec<_> = exploration.found.iter().map(|way| way.as_ref().map(Vec::len)).collect();
    assert_eq!(lengths, [None, Some(3 * managers + 1), Some(managers)]);
    exploration
}

/// Before the decision, each manager is working, prepared, prepared and heard, or aborted. After an
/// abort, it is also possible that it was prepared, heard or not, and then aborted. After a commit all
/// were heard, and each is prepared or committed.
fn expected(managers: u32) -> usize {
    4_usize.pow(managers) + 6_usize.pow(managers) + 2_usize.pow(managers)
}

/// The same up to the names of the managers: the number of multisets of the same kinds.
fn expected_orbits(managers: usize) -> usize {
    let multisets = |kinds: usize| (1..kinds).fold(1, |number, k| number * (managers + k) / k);
    multisets(4) + multisets(6) + multisets(2)
}

/// 288 and 8,832 are in the tests of stateright 0.31, `examples/2pc.rs`. TLC finds all three numbers
/// too.
#[test]
fn two_phase_commit_has_the_published_number_of_states() {
    for (managers, states) in [(3, 288), (5, 8_832), (7, 296_448)].into_iter().take(sized(2, 3)) {
        assert_eq!(expected(managers), states);
        let Exploration { progress, .. } = explore(managers as usize, 2, false);
        assert_eq!(progress.unique_states, states);
        if managers == 3 {
            assert_eq!((progress.states, progress.depth), (1_146, 10), "as TLC, which counts depth from 1");
        }
    }
}

#[test]
fn stateright_finds_the_same_states_of_two_phase_commit() {
    for managers in 1..=5 {
        let Exploration { progress, .. } = explore(managers, 2, false);
        let checker = TwoPhaseCommit(managers).checker().spawn_bfs().join();
        checker.assert_properties();
        assert_eq!(progress.unique_states, checker.unique_state_count());
        assert_eq!(progress.states, checker.state_count());
    }
}

#[test]
fn symmetric_two_phase_commit_has_the_same_states_for_any_number_of_threads() {
    for (managers, states) in [(3, 80), (5, 314), (7, 920), (9, 2_232)] {
        assert_eq!(expected_orbits(managers), states);
        for threads in [1, 2, 4] {
            assert_eq!(explore(managers, threads, true).progress.unique_states, states, "{threads} threads");
        }
    }
}

/// The search explores exactly one state of each orbit.
#[test]
fn symmetric_two_phase_commit_has_one_state_for_each_orbit() {
    for managers in 1..=sized(4, 5) {
        let permutations = permutations(managers);
        let least = |transaction: &Transaction| {
            let permuted = |order: &Vec<usize>| Transaction {
                managers: order.iter().map(|number| transaction.managers[*number]).collect(),
                ..*transaction
            };
            permutations.iter().map(permuted).min()
        };
        let orbits: HashSet<_> = levels(&TwoPhaseCommit(managers)).iter().flatten().map(least).collect();
        assert_eq!(explore(managers, 1, true).progress.unique_states, orbits.len());
    }
}

/// All permutations of the numbers below `of`.
pub(crate) fn permutations(of: usize) -> Vec<Vec<usize>> {
    let mut all = vec![Vec::new()];
    for number in 0..of {
        all = all
            .iter()
            .flat_map(|order: &Vec<usize>| {
                (0..=order.len()).map(move |place| {
                    let mut longer = order.clone();
                    longer.insert(place, number);
                    longer
                })
            })
            .collect();
    }
    assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), (1..=of).product::<usize>());
    all
}

/// Threads that each add 1 to a shared number: they read it, and write the result in a later step.
/// After stateright 0.31, `examples/increment.rs`.
struct Increment(usize);

/// The shared number and, for each thread, its progress and the number that it read.
type Shared = (u8, Vec<(Counter, u8)>);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Counter {
    Reads,
    Writes,
    Done,
}

impl Model for Increment {
    type State = Shared;
    type Action = usize;

    fn init_states(&self) -> Vec<Shared> {
        vec![(0, vec![(Counter::Reads, 0); self.0])]
    }

    fn actions(&self, (_, threads): &Shared, actions: &mut Vec<usize>) {
        let open = threads.iter().enumerate().filter(|(_, (counter, _))| *counter != Counter::Done);
        actions.extend(open.map(|(thread, _)| thread));
    }

    fn next_state(&self, (shared, threads): &Shared, thread: usize) -> Option<Shared> {
        let (mut shared, mut threads) = (*shared, threads.clone());
        let (counter, own) = &mut threads[thread];
        match counter {
            Counter::Reads => (*counter, *own) = (Counter::Writes, shared),
            Counter::Writes => (*counter, shared) = (Counter::Done, *own + 1),
            Counter::Done => return None,
        }
        Some((shared, threads))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("fin", |_, state| is_sound(state))]
    }
}

fn is_sound((shared, threads): &Shared) -> bool {
    threads.iter().filter(|(counter, _)| *counter == Counter::Done).count() == usize::from(*shared)
}

fn sorted_threads((shared, threads): &Shared) -> Shared {
    let mut threads = threads.clone();
    threads.sort();
    (*shared, threads)
}

/// 13 and 8 are in the documentation of that example, which lists the states.
#[test]
fn two_threads_that_increment_have_the_published_number_of_states() {
    let engine = || Engine::new(&Increment(2)).expect("its properties can be checked");
    for (engine, states) in [(engine(), 13), (engine().symmetry(sorted_threads), 8)] {
        for threads in [1, 2, 4] {
            let exploration = engine.run(&Limits { threads, until: NEVER, ..quiet() });
            assert_eq!((exploration.cut, exploration.progress.unique_states), (None, states));
        }
    }
}

/// Two threads read the same number, and both write.
#[test]
fn an_increment_is_lost_after_four_steps_at_the_earliest() {
    for number in 2..=4 {
        let model = Increment(number);
        let distance = levels(&model).iter().position(|level| !level.iter().all(is_sound));
        assert_eq!(distance, Some(4));
        let engine = || Engine::new(&model).expect("its properties can be checked");
        for threads in [1, 2, 4] {
            let limits = Limits { threads, ..quiet() };
            let way = engine().run(&limits).found.remove(0).expect("an increment can be lost");
            assert_eq!(way.len(), 4);
            assert!(!is_sound(&follow(&model, &way).expect("the action is possible")));
            let way = engine().symmetry(sorted_threads).run(&limits).found.remove(0);
            assert_eq!(way.map(|way| way.len()), Some(4));
        }
    }
}
