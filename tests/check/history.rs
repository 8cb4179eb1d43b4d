//! Histories of clients, judged by [`judge`] and by a naive search.

use althing_check::history::{Call, Specification, Verdict, judge, judge_by_key};
use althing_test_support::sized;
use proptest::prelude::*;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use Request::{Add, Get, Set};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Request {
    Get,
    Set(u32),
    Add,
}

/// Every call is answered with the latest number.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Number(u32);

impl Specification for Number {
    type Request = Request;
    type Answer = u32;

    fn step(&mut self, request: &Request) -> u32 {
        match request {
            Get => {}
            Set(new) => self.0 = *new,
            Add => self.0 += 1,
        }
        self.0
    }

    fn is_read(request: &Request, _: &u32) -> bool {
        *request == Get
    }
}

fn call(start: u64, end: u64, request: Request, answer: u32) -> Call<Request, u32> {
    Call { start, request, answer: Some((end, answer)) }
}

fn unanswered(start: u64, request: Request) -> Call<Request, u32> {
    Call { start, request, answer: None }
}

fn verdict(calls: &[Call<Request, u32>]) -> Verdict<u32> {
    judge(Number(0), calls, 1_000_000)
}

fn wrong(call: usize, possible: &[u32]) -> Verdict<u32> {
    Verdict::Wrong { call, possible: possible.to_vec() }
}

#[test]
fn a_read_during_a_write_sees_the_old_or_the_new_value() {
    let write = call(0, 9, Set(1), 1);
    for value in [0, 1] {
        assert_eq!(verdict(&[write.clone(), call(2, 4, Get, value)]), Verdict::Linearizable);
    }
    // But once somebody has seen the new one, nobody sees the old one.
    assert_eq!(verdict(&[write.clone(), call(1, 2, Get, 1), call(3, 4, Get, 0)]), wrong(2, &[1]));
    assert_eq!(verdict(&[write, call(1, 3, Get, 1), call(3, 4, Get, 0)]), Verdict::Linearizable);
}

#[test]
fn stale_reads_lost_writes_and_double_increments_are_wrong() {
    let writes = [call(0, 1, Set(1), 1), call(2, 3, Set(2), 2)];
    let after = |last| verdict(&[writes.as_slice(), &[last]].concat());
    assert_eq!(after(call(4, 5, Get, 2)), Verdict::Linearizable);
    assert_eq!(after(call(4, 5, Get, 1)), wrong(2, &[2]));
    assert_eq!(after(call(4, 5, Get, 0)), wrong(2, &[2]));
    assert_eq!(after(call(4, 5, Add, 4)), wrong(2, &[3]));
    // A value that is seen before anybody writes it.
    assert_eq!(verdict(&[call(0, 1, Get, 5), call(2, 3, Set(5), 5)]), wrong(0, &[0]));
}

#[test]
fn an_unanswered_write_may_happen_late_or_never_but_not_twice() {
    let calls = [
        unanswered(0, Set(7)),
        call(1, 2, Get, 0),
        call(3, 4, Set(1), 1),
        call(5, 6, Get, 7),
        call(7, 8, Set(2), 2),
        call(9, 10, Get, 7),
    ];
    assert_eq!(verdict(&calls[..3]), Verdict::Linearizable);
    assert_eq!(verdict(&calls[..5]), Verdict::Linearizable);
    assert_eq!(verdict(&calls), wrong(5, &[2]));
    // Nor before it began.
    assert_eq!(verdict(&[call(0, 1, Get, 7), unanswered(2, Set(7))]), wrong(0, &[0]));
}

#[test]
fn a_search_that_takes_too_long_ends_undecided() {
    let mut writes: Vec<_> = (1..30).map(|value| call(0, 9, Set(value), value)).collect();
    writes.push(call(10, 11, Get, 0));
    assert_eq!(judge(Number(0), &writes, sized(1_000, 10_000)), Verdict::Undecided);
}

/// The calls of clients that ask one after another. Each call happens at a random moment between its start and its end,
/// and one of `lost` has no answer.
fn record(clients: usize, count: usize, lost: u32, seed: u64) -> Vec<Call<Request, u32>> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut free = vec![0; clients];
    let mut moments: Vec<_> = (0..count)
        .map(|number| {
            let client = random.random_range(0..clients);
            let start = free[client] + random.random_range(1..20);
            let moment = start + random.random_range(0..50);
            let end = moment + random.random_range(0..50);
            free[client] = end;
            let request = [Get, Set(number as u32 * 1_000), Add][random.random_range(0..3)];
            (moment, start, end, request, random.random_range(0..lost) == 0)
        })
        .collect();
    moments.sort_by_key(|(moment, ..)| *moment);
    let mut number = Number(0);
    let calls = moments.into_iter().map(|(_, start, end, request, is_lost)| {
        if is_lost && random.random() {
            return unanswered(start, request);
        }
        let answer = number.step(&request);
        if is_lost { unanswered(start, request) } else { call(start, end, request, answer) }
    });
    calls.collect()
}

#[test]
fn long_histories_are_judged_in_few_steps() {
    let quick = [(5, 2_000, 1_000_000), (5, 1_500, 1_000), (10, 500, 100)];
    let large = [(5, 100_000, 1_000_000), (5, 10_000, 1_000), (10, 5_000, 100)];
    for (clients, count, lost) in sized(quick, large) {
        let mut calls = record(clients, count, lost, 1);
        assert_eq!(judge(Number(0), &calls, 10 * count), Verdict::Linearizable);
        if lost >= 1_000 {
            // Late, somebody reads an old number.
            let ends = calls.iter().filter_map(|call| call.answer).map(|(end, _)| end);
            let end = ends.max().expect("there are answers");
            calls.push(call(end + 1, end + 2, Get, 1));
            let verdict = judge(Number(0), &calls, 100 * count);
            assert!(matches!(verdict, Verdict::Wrong { call, .. } if call == count), "{verdict:?}");
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Edit {
    Read,
    Put(usize),
    Append(usize),
}

/// The value of a key. Only reads show it, so each order of concurrent appends is possible until the next read.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct List(Vec<usize>);

impl Specification for List {
    type Request = (usize, Edit);
    type Answer = Vec<usize>;

    fn step(&mut self, (_, edit): &(usize, Edit)) -> Vec<usize> {
        match edit {
            Edit::Read => return self.0.clone(),
            Edit::Put(value) => self.0 = vec![*value],
            Edit::Append(value) => self.0.push(*value),
        }
        Vec::new()
    }

    fn is_read((_, edit): &(usize, Edit), _: &Vec<usize>) -> bool {
        *edit == Edit::Read
    }
}

type ListCall = Call<(usize, Edit), Vec<usize>>;

/// 1,700 calls of 50 busy clients on ten keys, like the history `c50-ok` among Porcupine's tests. Some calls take far
/// longer than the others.
fn record_lists(seed: u64) -> Vec<ListCall> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let (mut free, mut moments) = ([0_u64; 50], Vec::new());
    for number in 0..1_700 {
        let mut delay = |slow| {
            let longest = if random.random_ratio(1, slow) { 2_000 } else { 50 };
            random.random_range(0..longest)
        };
        let free = free.iter_mut().min().expect("there are clients");
        let (start, moment) = (*free + 1, *free + 1 + delay(5));
        *free = moment + delay(20);
        let edit = match random.random_range(0..20) {
            0 => Edit::Put(number),
            1..10 => Edit::Read,
            _ => Edit::Append(number),
        };
        moments.push((moment, start, *free, (random.random_range(0..10), edit)));
    }
    moments.sort_by_key(|(moment, ..)| *moment);
    let mut lists = vec![List::default(); 10];
    let calls = moments.into_iter().map(|(_, start, end, request)| Call {
        start,
        request,
        answer: Some((end, lists[request.0].step(&request))),
    });
    calls.collect()
}

#[test]
fn concurrent_appends_of_fifty_clients_are_judged_within_the_advised_limit() {
    let calls = record_lists(1);
    for key in 0..10 {
        let calls: Vec<_> = calls.iter().filter(|call| call.request.0 == key).cloned().collect();
        assert_eq!(judge(List::default(), &calls, 100 * calls.len()), Verdict::Linearizable, "key {key}");
    }
}

#[test]
fn keys_are_judged_separately_and_a_wrong_one_outweighs_an_undecided_one() {
    let call = |start, key, edit, seen: &[usize]| Call {
        start,
        request: (key, edit),
        answer: Some((start + 1, seen.to_vec())),
    };
    let verdict = |calls: &[ListCall]| judge_by_key(List::default(), calls, |(key, _)| *key, 1_000);
    let mut calls = vec![call(0, 1, Edit::Put(7), &[]), call(2, 2, Edit::Read, &[])];
    assert_eq!(verdict(&calls), Verdict::Linearizable);
    calls.extend((0..20).map(|value| call(4, 0, Edit::Append(value), &[])));
    calls.push(call(6, 0, Edit::Read, &[]));
    assert_eq!(verdict(&calls), Verdict::Undecided);
    calls.push(call(8, 1, Edit::Read, &[]));
    assert_eq!(verdict(&calls), Verdict::Wrong { call: 23, possible: vec![vec![7]] });
}

/// Tries every order of the calls, and leaves out any of those without an answer.
fn has_order(calls: &[Call<Request, u32>], left: &mut Vec<usize>, number: &Number) -> bool {
    if left.iter().all(|call| calls[*call].answer.is_none()) {
        return true;
    }
    (0..left.len()).any(|index| {
        let next = left.remove(index);
        let ended_before =
            |other: &usize| calls[*other].answer.is_some_and(|(end, _)| end < calls[next].start);
        let mut after = number.clone();
        let answer = after.step(&calls[next].request);
        let fits =
            !left.iter().any(ended_before) && calls[next].answer.is_none_or(|(_, seen)| seen == answer);
        let found = fits && has_order(calls, left, &after);
        left.insert(index, next);
        found
    })
}

fn any_call() -> impl Strategy<Value = Call<Request, u32>> {
    let request = prop_oneof![Just(Get), (1..4_u32).prop_map(Set), Just(Add)];
    (0..12_u64, 0..6_u64, request, prop::option::weighted(0.75, 0..5_u32)).prop_map(
        |(start, length, request, seen)| match (request, seen) {
            (_, None) => unanswered(start, request),
            // Other answers would nearly always be wrong.
            (Set(new), Some(_)) => call(start, start + length, request, new),
            (_, Some(seen)) => call(start, start + length, request, seen),
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(2_000, 20_000)))]

    #[test]
    fn a_naive_search_agrees(calls in prop::collection::vec(any_call(), 0..7)) {
        let expected = has_order(&calls, &mut (0..calls.len()).collect(), &Number(0));
        match verdict(&calls) {
            Verdict::Linearizable => prop_assert!(expected),
            Verdict::Wrong { call, possible } => {
                prop_assert!(!expected);
                let (end, seen) = calls[call].answer.expect("only an answer can be wrong");
                prop_assert!(!possible.contains(&seen));
                // Without this answer and all later ones, nothing is wrong.
                let before = |other: &Call<Request, u32>| other.answer.is_none_or(|(other, _)| other < end);
                let mut calls = calls.clone();
                calls.iter_mut().filter(|call| !before(call)).for_each(|call| call.answer = None);
                prop_assert_eq!(verdict(&calls), Verdict::Linearizable);
            }
            Verdict::Undecided => prop_assert!(false),
        }
    }
}
