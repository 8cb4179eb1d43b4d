//! Linearizability as an invariant: see [`Cluster::linearizable`].
//!
//! [`history::judge`](crate::history::judge) searches one long history. A model checker meets millions of short ones, and
//! each that it tells apart multiplies its states. So the [`Monitor`] forgets the calls that have ended, and keeps only
//! what they allow in the future: every state that the specification can be in, and which open calls have taken effect.

use std::collections::{BTreeMap, BTreeSet};

use althing::machine::{Event, Machine, Value};
use althing::node::{NodeId, NodeSet};
use althing::observe::{Cause, History, Step};
use althing::outbox::Op;
use althing::relabel::{Relabel, Renaming};

use crate::base::history::Specification;
use crate::base::intern::Interner;
use crate::declare::cluster::Cluster;
use crate::declare::property::Condition;
use crate::declare::typed::Typed;
use crate::space::caveat::{Caveat, CaveatKind};

/// The [`Specification`] of a register with this value. A request `Some(value)` writes, and `None` reads. The answer is
/// the value afterwards.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Register<T>(pub T);

impl<T: Clone + Eq + std::hash::Hash> Specification for Register<T> {
    type Request = Option<T>;
    type Answer = T;

    fn step(&mut self, request: &Option<T>) -> T {
        if let Some(value) = request {
            self.0 = value.clone();
        }
        self.0.clone()
    }

    fn is_read(request: &Option<T>, _: &T) -> bool {
        request.is_none()
    }
}

/// Linearizability.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// Adds the invariant `Linearizable`: the calls of all nodes behave as if `specification` carried them out one at a
    /// time, each at some moment between its start and its answer. The witness `a call is answered` comes with it.
    ///
    /// A call starts when a node takes an input for which `request` returns `Some`, unless the node ignores it. It
    /// ends with that node's next output for which `answer` does. If all inputs and outputs count, pass `Some` for both.
    /// A call that a crash has cut off may take effect at any later time, or never.
    ///
    /// | if a call | add |
    /// |---|---|
    /// | can time out | [`unknown_outcome`](Self::unknown_outcome) |
    /// | can be refused | [`failed_outcome`](Self::failed_outcome) |
    /// | is kept on the disk, and answered after a restart | [`resumes_call`](Self::resumes_call) |
    ///
    /// A node can have only one open call. A second call, or an answer without a call, violates the invariant. Behind an
    /// [`Adapter`](crate::foreign::Adapter), let the view show an open call, so that the checker can tell which one was ignored.
    #[must_use]
    pub fn linearizable<S>(
        mut self,
        specification: S,
        request: fn(M::Input) -> Option<S::Request>,
        answer: fn(M::Output) -> Option<S::Answer>,
    ) -> Self
    where
        S: Specification<Request: Value, Answer: Value> + Send + Sync + 'static,
    {
        let (states, requests, answers) = (Interner::new(), Interner::new(), Interner::new());
        states.intern(specification);
        let numbered = Numbered::<M, S> { request, answer, states, requests, answers };
        if self.typed.specification.replace(Box::new(numbered)).is_none() {
            self = self.property("Linearizable", Condition::Linearizable);
            self = self.property("a call is answered", Condition::Answered);
        }
        self.called("linearizable")
    }

    /// The outputs with which a node gives up its [call](Self::linearizable), such as a timeout. The call may have taken
    /// effect, may do so at any later time, or never, like Jepsen's `:info`. The node can then make another call. Such an
    /// output does not count as an answer.
    #[must_use]
    pub fn unknown_outcome(mut self, is_unknown: fn(&M::Output) -> bool) -> Self {
        self.typed.outcomes.is_unknown = Some(is_unknown);
        self.called("unknown_outcome")
    }

    /// The outputs which say that a [call](Self::linearizable) has not taken effect and never will, like Jepsen's `:fail`.
    /// If another call sees its effect, before or afterwards, `Linearizable` is violated. Such an output counts neither as
    /// an answer nor as an unknown outcome.
    #[must_use]
    pub fn failed_outcome(mut self, is_failed: fn(&M::Output) -> bool) -> Self {
        self.typed.outcomes.is_failed = Some(is_failed);
        self.called("failed_outcome")
    }

    /// Lets [calls](Self::linearizable) survive a restart. `has_call` gets the node's disk after the crash, and says whether
    /// the node will resume a call from it. That call then stays open, and must still take effect at most once.
    ///
    /// A node can crash after it has ended a call, but before its disk says so. It then ends the call a second time. Only
    /// the first outcome is judged, because the application has had it already.
    #[must_use]
    pub fn resumes_call(mut self, has_call: fn(&M::Durable) -> bool) -> Self {
        self.typed.outcomes.has_call = Some(has_call);
        self.called("resumes_call")
    }
}

impl<M: Machine, H: History<M>> Typed<M, H> {
    /// How this output ends a call, if it does.
    pub(crate) fn ending(&self, output: &M::Output) -> Option<Ending> {
        let specification = self.specification.as_ref()?;
        if self.outcomes.is_failed.is_some_and(|is_failed| is_failed(output)) {
            Some(Ending::Failed)
        } else if self.outcomes.is_unknown.is_some_and(|is_unknown| is_unknown(output)) {
            Some(Ending::Unknown)
        } else {
            specification.answer(output).map(Ending::Answer)
        }
    }
}

/// What can become of a call, other than an answer.
pub(crate) struct Outcomes<M: Machine> {
    is_unknown: Option<fn(&M::Output) -> bool>,
    is_failed: Option<fn(&M::Output) -> bool>,
    has_call: Option<fn(&M::Durable) -> bool>,
}

impl<M: Machine> Default for Outcomes<M> {
    fn default() -> Self {
        Self { is_unknown: None, is_failed: None, has_call: None }
    }
}

/// How a node ends its call.
#[derive(Clone, Copy)]
pub(crate) enum Ending {
    Answer(u32),
    Unknown,
    Failed,
}

/// A specification, and the inputs and outputs of a machine that are its requests and answers.
pub(crate) trait Sequential<M: Machine>: Automaton {
    fn request(&self, input: &M::Input) -> Option<u32>;
    fn answer(&self, output: &M::Output) -> Option<u32>;
}

/// A specification with numbers for its states, requests and answers. State 0 is the first. It knows no machine, so
/// [`Calls`] is compiled only once.
pub(crate) trait Automaton: Send + Sync {
    /// The next state, and the answer.
    fn step(&self, state: u32, request: u32) -> (u32, u32);
    fn describe_request(&self, request: u32) -> String;
    fn describe_answer(&self, answer: u32) -> String;
}

struct Numbered<M: Machine, S: Specification> {
    request: fn(M::Input) -> Option<S::Request>,
    answer: fn(M::Output) -> Option<S::Answer>,
    states: Interner<S>,
    requests: Interner<S::Request>,
    answers: Interner<S::Answer>,
}

impl<M: Machine, S: Specification<Request: Value, Answer: Value> + Send + Sync> Sequential<M>
    for Numbered<M, S>
{
    fn request(&self, input: &M::Input) -> Option<u32> {
        (self.request)(input.clone()).map(|request| self.requests.intern(request))
    }

    fn answer(&self, output: &M::Output) -> Option<u32> {
        (self.answer)(output.clone()).map(|answer| self.answers.intern(answer))
    }
}

impl<M: Machine, S: Specification<Request: Value, Answer: Value> + Send + Sync> Automaton for Numbered<M, S> {
    fn step(&self, state: u32, request: u32) -> (u32, u32) {
        let mut state = self.states.get(state).clone();
        let answer = state.step(self.requests.get(request));
        (self.states.intern(state), self.answers.intern(answer))
    }

    fn describe_request(&self, request: u32) -> String {
        format!("{:?}", self.requests.get(request))
    }

    fn describe_answer(&self, answer: u32) -> String {
        format!("{:?}", self.answers.get(answer))
    }
}

/// What the calls so far allow. The default has seen none, and allocates nothing.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Monitor(Option<Box<Result<Calls, String>>>);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Calls {
    /// The request of each node that waits for an answer.
    open: BTreeMap<NodeId, u32>,
    /// The nodes that have resumed a call which had ended. None of them is in `open`.
    repeating: NodeSet,
    /// The nodes that may have ignored their latest call.
    doubtful: NodeSet,
    /// Never empty. It also has everything that follows if more calls take effect now.
    possible: BTreeSet<Possibility>,
    has_answered: bool,
}

/// One explanation of the answers so far.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
struct Possibility {
    state: u32,
    /// The answers to the open calls that have taken effect.
    answers: BTreeMap<NodeId, u32>,
    /// The requests of calls that were given up or cut off before they took effect, in ascending order.
    abandoned: Vec<u32>,
}

impl Monitor {
    /// Why the calls are not linearizable. `None` if they are.
    pub(crate) fn violation(&self) -> Option<&str> {
        self.0.as_deref()?.as_ref().err().map(String::as_str)
    }

    pub(crate) fn has_answered(&self) -> bool {
        self.calls().is_some_and(|calls| calls.has_answered)
    }

    /// Whether several calls may still take effect.
    pub(crate) fn has_overlap(&self) -> bool {
        self.calls()
            .is_some_and(|calls| calls.possible.iter().any(|it| calls.open.len() + it.abandoned.len() > 1))
    }

    fn calls(&self) -> Option<&Calls> {
        self.0.as_deref()?.as_ref().ok()
    }

    pub(crate) fn observe<M: Machine, H: History<M>>(
        &mut self,
        cluster: &Typed<M, H>,
        step: &Step<'_, M>,
        note: &dyn Fn(Caveat),
    ) {
        let Some(specification) = cluster.specification.as_deref() else { return };
        match step.cause {
            Cause::Event(Event::Input(input)) => {
                if let Some(request) = specification.request(input) {
                    self.update(&|calls| calls.start(specification, step.node, request));
                }
            }
            Cause::Restart if self.0.is_some() => self.update(&|calls| {
                calls.restart(
                    step.node,
                    cluster.outcomes.has_call.is_some_and(|has_call| has_call(step.disk)),
                );
                Ok(())
            }),
            Cause::Event(_) | Cause::Restart => {}
        }
        let mut has_other_output = false;
        for op in step.performed {
            let Op::Output(output) = op else { continue };
            match cluster.ending(output) {
                Some(ending) => self.update(&|calls| calls.end(specification, step.node, ending)),
                None => has_other_output |= !(cluster.is_note)(output),
            }
        }
        if has_other_output
            && !step.crashed
            && self.calls().is_some_and(|calls| calls.open.contains_key(&step.node))
        {
            note(open_call());
        }
    }

    /// The node may have ignored the call that has led here from `before`: it has done nothing, and its view is the same.
    /// But a view may omit anything. So the call counts, unless another one is open or begins before it is answered.
    pub(crate) fn doubt_call(&mut self, before: &Self, node: NodeId) {
        if before.calls().is_some_and(|calls| calls.open.contains_key(&node)) {
            return self.clone_from(before);
        }
        self.update(&|calls| {
            calls.doubtful = calls.doubtful.with(node);
            Ok(())
        });
    }

    /// The first violation stays.
    fn update(&mut self, change: &dyn Fn(&mut Calls) -> Result<(), String>) {
        let possible = || BTreeSet::from([Possibility::default()]);
        let initial = || {
            Box::new(Ok(Calls {
                open: BTreeMap::new(),
                repeating: NodeSet::EMPTY,
                doubtful: NodeSet::EMPTY,
                possible: possible(),
                has_answered: false,
            }))
        };
        let judged = &mut **self.0.get_or_insert_with(initial);
        if let Ok(calls) = judged
            && let Err(violation) = change(calls)
        {
            *judged = Err(violation);
        }
    }
}

impl Relabel for Monitor {
    fn relabel(&self, renaming: &Renaming) -> Self {
        let mut renamed = self.clone();
        if let Some(Ok(Calls { open, repeating, doubtful, possible, .. })) = renamed.0.as_deref_mut() {
            *repeating = repeating.relabel(renaming);
            *doubtful = doubtful.relabel(renaming);
            (*open, *possible) = (open.relabel(renaming), possible.relabel(renaming));
        }
        renamed
    }
}

impl Calls {
    fn start(&mut self, spec: &dyn Automaton, node: NodeId, request: u32) -> Result<(), String> {
        if self.doubtful.contains(node) && self.open.contains_key(&node) {
            self.end(spec, node, Ending::Failed)?;
        }
        self.doubtful = self.doubtful.without(node);
        self.repeating = self.repeating.without(node);
        if let Some(open) = self.open.insert(node, request) {
            let [new, open] = [request, open].map(|request| spec.describe_request(request));
            return Err(format!(
                "the node takes the call {new} before it has answered {open}, so its answers cannot be matched to its \
                 calls; let the environment forbid that, or say how the first call has ended with unknown_outcome() or \
                 failed_outcome()"
            ));
        }
        let mut unexpanded: Vec<_> = self.possible.iter().cloned().collect();
        while let Some(possibility) = unexpanded.pop() {
            for next in self.successors(spec, &possibility) {
                if self.possible.insert(next.clone()) {
                    unexpanded.push(next);
                }
            }
        }
        Ok(())
    }

    /// The possibilities after one more call takes effect.
    fn successors(&self, spec: &dyn Automaton, before: &Possibility) -> Vec<Possibility> {
        let open = self.open.iter().filter(|(node, _)| !before.answers.contains_key(node));
        let open = open.map(|(node, request)| {
            let (mut after, (state, answer)) = (before.clone(), spec.step(before.state, *request));
            after.answers.insert(*node, answer);
            Possibility { state, ..after }
        });
        let abandoned = (0..before.abandoned.len()).map(|place| {
            let mut after = before.clone();
            let (state, _) = spec.step(before.state, after.abandoned.remove(place));
            Possibility { state, ..after }
        });
        open.chain(abandoned).collect()
    }

    fn restart(&mut self, node: NodeId, resumes: bool) {
        if !resumes {
            self.repeating = self.repeating.without(node);
            if let Some(request) = self.open.remove(&node) {
                self.abandon(node, request);
            }
        } else if !self.open.contains_key(&node) {
            self.repeating = self.repeating.with(node);
        }
    }

    fn end(&mut self, spec: &dyn Automaton, node: NodeId, ending: Ending) -> Result<(), String> {
        match (self.open.remove(&node), ending) {
            (Some(request), Ending::Answer(answer)) => self.answer(spec, node, request, answer)?,
            (Some(request), Ending::Unknown) => self.abandon(node, request),
            (Some(request), Ending::Failed) => {
                self.possible.retain(|it| !it.answers.contains_key(&node));
                if self.possible.is_empty() {
                    let request = spec.describe_request(request);
                    return Err(format!(
                        "the call {request} fails, but the earlier answers show that it has taken effect"
                    ));
                }
            }
            (None, _) if self.repeating.contains(node) => self.repeating = self.repeating.without(node),
            (None, ending) => {
                let says = match ending {
                    Ending::Answer(answer) => format!("answers {}", spec.describe_answer(answer)),
                    Ending::Unknown => "gives up".into(),
                    Ending::Failed => "reports a failure".into(),
                };
                return Err(format!(
                    "the node {says}, but it has no open call; a restart ends a call, except with resumes_call()"
                ));
            }
        }
        Ok(())
    }

    fn answer(
        &mut self,
        spec: &dyn Automaton,
        node: NodeId,
        request: u32,
        answer: u32,
    ) -> Result<(), String> {
        let expected: BTreeSet<_> = self.possible.iter().filter_map(|it| it.answers.get(&node)).collect();
        if !expected.contains(&answer) {
            let expected: BTreeSet<_> = expected.into_iter().map(|it| spec.describe_answer(*it)).collect();
            return Err(format!(
                "the call {} gets the answer {}, but after the outcomes of the earlier calls it can only be {}",
                spec.describe_request(request),
                spec.describe_answer(answer),
                Vec::from_iter(expected).join(" or ")
            ));
        }
        let fitting = |mut it: Possibility| (it.answers.remove(&node) == Some(answer)).then_some(it);
        self.possible = std::mem::take(&mut self.possible).into_iter().filter_map(fitting).collect();
        self.has_answered = true;
        Ok(())
    }

    fn abandon(&mut self, node: NodeId, request: u32) {
        let forget = |mut it: Possibility| {
            if it.answers.remove(&node).is_none() {
                it.abandoned.insert(it.abandoned.partition_point(|other| *other < request), request);
            }
            it
        };
        self.possible = std::mem::take(&mut self.possible).into_iter().map(forget).collect();
    }
}

fn open_call() -> Caveat {
    Caveat::new(
        CaveatKind::OpenCall,
        "a call stayed open after an output of its node, so it may still take effect; if that output is a refusal, \
         declare it with failed_outcome(), and otherwise with unknown_outcome() or notes()",
    )
}
