//! Finds fair endless runs in a finite graph of states.
//!
//! An endless run ends up in a strongly connected component of the graph, and can visit all of it again
//! and again. Weak fairness demands that an event which is always possible happens at some point. So a
//! run cannot stay in a component where some event is possible in every state but always leads outside.
//! Nor can it stay in a part of the component. In all other components it can.
//!
//! In a *chance state*, the edge is drawn at random. A run that comes there again and again takes every edge, with
//! probability 1. So it cannot stay in a component with such a state if one of its edges leads outside. What remains
//! without these states are the *end components*, as in a Markov decision process.

use std::collections::VecDeque;
use std::hash::Hash;

use crate::base::intern::Interner;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Edge<E> {
    pub(super) event: E,
    pub(super) to: u32,
}

/// The reachable states, by number, and the edges between them. In addition to the state itself, this
/// takes 12 bytes for each state, about as many for its hash table, and 8 for each edge if an event has
/// 4.
pub(super) struct Runs<S, E> {
    states: Interner<S>,
    /// The index of the first edge of each state, and the number of all edges at the end.
    first: Vec<usize>,
    edges: Vec<Edge<E>>,
    /// The state from which each state was first reached. An initial state has its own number.
    from: Vec<u32>,
    /// The chance states, in ascending order.
    chance: Vec<u32>,
    /// The states in which all other events wait for a deadline, in ascending order.
    urgent: Vec<u32>,
}

/// An endless run: the events in `before` happen once, and then those in `cycle` for ever.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Lasso<E> {
    /// The number of the initial state where it begins.
    pub(super) start: u32,
    pub(super) before: Vec<E>,
    /// The number of the state after `before`.
    pub(super) end: u32,
    /// Empty if nothing can happen after `before`.
    pub(super) cycle: Vec<E>,
}

impl<S: Hash + Eq + Clone, E: Copy + Eq> Runs<S, E> {
    /// Explores everything that can be reached from these states, one after another. Later ones only
    /// add what earlier ones did not reach. `None` if `go_on` ends it early.
    pub(super) fn explore(
        starts: impl IntoIterator<Item = S>,
        successors: impl Fn(&S, &mut Vec<(E, S)>),
        mut go_on: impl FnMut(usize) -> bool,
    ) -> Option<Self> {
        let states = Interner::new();
        let (mut first, mut edges, mut from) = (vec![0], Vec::new(), Vec::new());
        let mut next = Vec::new();
        for start in starts {
            let number = states.intern(start);
            if number as usize == from.len() {
                from.push(number);
            }
            while first.len() <= from.len() {
                let state = first.len() - 1;
                if !go_on(state) {
                    return None;
                }
                successors(states.get(state as u32), &mut next);
                for (event, successor) in next.drain(..) {
                    let to = states.intern(successor);
                    if to as usize == from.len() {
                        from.push(state as u32);
                    }
                    edges.push(Edge { event, to });
                }
                first.push(edges.len());
            }
        }
        Some(Self { states, first, edges, from, chance: Vec::new(), urgent: Vec::new() })
    }

    /// Marks the states in which the edge is drawn at random.
    pub(super) fn with_chance(self, is_chance: impl Fn(&S) -> bool) -> Self {
        Self { chance: self.numbers_of(is_chance), ..self }
    }

    /// Marks the states in which all other events wait for a deadline.
    pub(super) fn with_urgency(self, is_urgent: impl Fn(&S) -> bool) -> Self {
        Self { urgent: self.numbers_of(is_urgent), ..self }
    }

    fn numbers_of(&self, is_wanted: impl Fn(&S) -> bool) -> Vec<u32> {
        (0..).zip(self.states()).filter(|(_, state)| is_wanted(state)).map(|(number, _)| number).collect()
    }

    /// A draw or a deadline takes no time, so an event that only has to wait for it stays possible.
    fn is_instant(&self, state: u32) -> bool {
        self.is_chance(state) || self.urgent.binary_search(&state).is_ok()
    }

    fn is_chance(&self, state: u32) -> bool {
        self.chance.binary_search(&state).is_ok()
    }

    pub(super) fn len(&self) -> usize {
        self.from.len()
    }

    pub(super) fn edge_count(&self) -> usize {
        self.edges.len()
    }

    pub(super) fn states(&self) -> impl Iterator<Item = &S> {
        self.states.iter()
    }

    pub(super) fn state(&self, number: u32) -> &S {
        self.states.get(number)
    }

    fn edges(&self, state: u32) -> &[Edge<E>] {
        &self.edges[self.first[state as usize]..self.first[state as usize + 1]]
    }

    /// Finds a fair endless run that ends up in states that `within` allows, and visits a state that
    /// `through` allows again and again. If there are several, it is the one from the earliest initial
    /// state.
    ///
    /// In a state without edges, a run ends if `is_end` says so. Otherwise the run was only not
    /// followed further.
    pub(super) fn lasso(
        &self,
        within: impl Fn(u32) -> bool,
        through: impl Fn(u32) -> bool,
        is_end: impl Fn(u32) -> bool,
    ) -> Option<Lasso<E>> {
        // States are numbered in the order in which they were reached, so the least of a component is
        // the nearest.
        let components = self.end_components(&within, &|_| true);
        let bad =
            components.into_iter().filter(|c| c.iter().any(|s| through(*s)) && self.is_fair(c, &is_end));
        let component = bad.min_by_key(|component| component[0])?;
        let entry = component[0];
        let (start, before) = self.way_to(entry);
        Some(Lasso { start, before, end: entry, cycle: self.cycle(&component, through) })
    }

    /// Whether a run can go on for ever without this event.
    pub(super) fn goes_round_without(&self, event: E) -> bool {
        !self.cycles_without(event).is_empty()
    }

    /// The components in which a fair run can stay for ever, although this event is not possible in any of their states.
    pub(super) fn fair_cycles_without(&self, event: E) -> Vec<Vec<u32>> {
        let lacks_event = |state: &u32| self.edges(*state).iter().all(|edge| edge.event != event);
        let mut cycles = self.cycles_without(event);
        cycles.retain(|component| component.iter().all(lacks_event) && self.is_fair(component, &|_| false));
        cycles
    }

    fn cycles_without(&self, event: E) -> Vec<Vec<u32>> {
        let other = |edge: &Edge<E>| edge.event != event;
        let mut components = self.end_components(&|_| true, &other);
        components.retain(|component| match component[..] {
            [only] => self.edges(only).iter().any(|edge| edge.to == only && other(edge)),
            _ => true,
        });
        components
    }

    /// The components that a run can stay in with a probability above 0, if it takes only edges that `via` allows.
    fn end_components(
        &self,
        within: &impl Fn(u32) -> bool,
        via: &impl Fn(&Edge<E>) -> bool,
    ) -> Vec<Vec<u32>> {
        let mut leaks = vec![false; self.len()];
        loop {
            let components = self.components(&|state| within(state) && !leaks[state as usize], via);
            let mut has_leaked = false;
            for component in &components {
                let leaves = |edge: &Edge<E>| component.binary_search(&edge.to).is_err();
                for state in component.iter().filter(|state| self.is_chance(**state)) {
                    leaks[*state as usize] = self.edges(*state).iter().any(leaves);
                    has_leaked |= leaks[*state as usize];
                }
            }
            if !has_leaked {
                return components;
            }
        }
    }

    /// The strongly connected components of the allowed states and edges, each in ascending order. It leaves out single
    /// states that no run can stay in. This is
    /// Tarjan's algorithm (1972) with an explicit stack, because a path may be longer than the
    /// program's stack.
    fn components(&self, within: &impl Fn(u32) -> bool, via: &impl Fn(&Edge<E>) -> bool) -> Vec<Vec<u32>> {
        const UNSEEN: u32 = u32::MAX;
        let mut components = Vec::new();
        // When each state was visited, and the earliest visit that can be reached from it.
        let (mut order, mut least) = (vec![UNSEEN; self.len()], vec![UNSEEN; self.len()]);
        let mut is_open = vec![false; self.len()];
        let (mut open, mut path, mut met) = (Vec::new(), Vec::new(), 0);
        for root in (0..self.len() as u32).filter(|s| within(*s)) {
            if order[root as usize] != UNSEEN {
                continue;
            }
            path.push((root, self.first[root as usize]));
            while let Some((state, edge)) = path.last_mut() {
                let at = *state as usize;
                if order[at] == UNSEEN {
                    (order[at], least[at], is_open[at]) = (met, met, true);
                    open.push(*state);
                    met += 1;
                }
                if *edge < self.first[at + 1] {
                    let next @ Edge { to, .. } = self.edges[*edge];
                    *edge += 1;
                    if !within(to) || !via(&next) {
                        continue;
                    }
                    if order[to as usize] == UNSEEN {
                        path.push((to, self.first[to as usize]));
                    } else if is_open[to as usize] {
                        least[at] = least[at].min(order[to as usize]);
                    }
                    continue;
                }
                path.pop();
                if let Some((before, _)) = path.last() {
                    least[*before as usize] = least[*before as usize].min(least[at]);
                }
                if least[at] == order[at] {
                    let place = open.iter().rposition(|s| *s as usize == at).unwrap_or_default();
                    open[place..].iter().for_each(|s| is_open[*s as usize] = false);
                    let edges = self.edges(at as u32);
                    if place + 1 < open.len()
                        || edges.is_empty()
                        || edges.iter().any(|it| it.to as usize == at)
                    {
                        open[place..].sort_unstable();
                        components.push(open[place..].to_vec());
                    }
                    open.truncate(place);
                }
            }
        }
        components
    }

    /// Whether a fair run can stay in this component for ever: either nothing can happen at all, or
    /// every event that is possible in all its states can happen inside.
    fn is_fair(&self, component: &[u32], is_end: &impl Fn(u32) -> bool) -> bool {
        let inside = |to: u32| component.binary_search(&to).is_ok();
        if let [only] = component
            && self.edges(*only).iter().all(|edge| edge.to != *only)
        {
            return self.edges(*only).is_empty() && is_end(*only);
        }
        // The events that are possible in every state so far and always lead outside.
        let mut states = component.iter().filter(|state| !self.is_instant(**state)).peekable();
        let Some(first) = states.peek() else { return true };
        let mut everywhere: Vec<E> = self.edges(**first).iter().map(|edge| edge.event).collect();
        for state in states {
            let edges = self.edges(*state);
            everywhere.retain(|event| {
                let mut by = edges.iter().filter(|edge| edge.event == *event).peekable();
                by.peek().is_some() && by.all(|edge| !inside(edge.to))
            });
            if everywhere.is_empty() {
                return true;
            }
        }
        false
    }

    /// The initial state from which a state was reached, and the events on the way.
    pub(super) fn way_to(&self, mut state: u32) -> (u32, Vec<E>) {
        let mut way = Vec::new();
        while self.from[state as usize] != state {
            let before = self.from[state as usize];
            let edge = self.edges(before).iter().find(|edge| edge.to == state);
            way.extend(edge.map(|edge| edge.event));
            state = before;
        }
        way.reverse();
        (state, way)
    }

    /// A cycle through a fair component, from its first state. It visits a state that `through` allows.
    /// For each event that is possible in the first state, it either takes the event or visits a state
    /// where the event is not possible.
    fn cycle(&self, component: &[u32], through: impl Fn(u32) -> bool) -> Vec<E> {
        let entry = component[0];
        let inside = |to: u32| component.binary_search(&to).is_ok();
        if !self.edges(entry).iter().any(|edge| inside(edge.to)) {
            return Vec::new();
        }
        let mut walk = Walk { at: entry, visited: vec![entry], taken: Vec::new() };
        if !through(entry) {
            self.go(&mut walk, &inside, |edge| through(edge.to));
        }
        let lasting = component.iter().copied().find(|state| !self.is_instant(*state));
        for Edge { event, .. } in self.edges(entry).iter().chain(self.edges(lasting.unwrap_or(entry))) {
            let lacks = |state: u32| {
                !self.is_instant(state) && self.edges(state).iter().all(|edge| edge.event != *event)
            };
            let is_given = walk.taken.contains(event) || walk.visited.iter().any(|state| lacks(*state));
            if !is_given {
                self.go(&mut walk, &inside, |edge| edge.event == *event || lacks(edge.to));
            }
        }
        if walk.at != entry || walk.taken.is_empty() {
            self.go(&mut walk, &inside, |edge| edge.to == entry);
        }
        walk.taken
    }

    /// Extends the walk by the shortest way to a wanted edge, and across it, without leaving the
    /// component. Does nothing if there is no such edge.
    fn go(&self, walk: &mut Walk<E>, inside: &impl Fn(u32) -> bool, wanted: impl Fn(&Edge<E>) -> bool) {
        let mut met = vec![(walk.at, None)];
        let mut seen = std::collections::BTreeSet::from([walk.at]);
        let mut queue = VecDeque::from([0]);
        while let Some(place) = queue.pop_front() {
            for edge in self.edges(met[place].0).iter().filter(|edge| inside(edge.to)) {
                let is_wanted = wanted(edge);
                if is_wanted || seen.insert(edge.to) {
                    met.push((edge.to, Some((place, edge.event))));
                    queue.push_back(met.len() - 1);
                }
                if is_wanted {
                    return walk.extend(&met);
                }
            }
        }
    }
}

/// A walk through a component.
struct Walk<E> {
    at: u32,
    visited: Vec<u32>,
    taken: Vec<E>,
}

impl<E: Copy> Walk<E> {
    /// Goes to the last of these states. Each has the index of the one before it.
    fn extend(&mut self, met: &[(u32, Option<(usize, E)>)]) {
        let (mut states, mut events) = (Vec::new(), Vec::new());
        let mut place = met.len() - 1;
        self.at = met[place].0;
        while let (state, Some((before, event))) = met[place] {
            states.push(state);
            events.push(event);
            place = before;
        }
        self.visited.extend(states.into_iter().rev());
        self.taken.extend(events.into_iter().rev());
    }
}

#[cfg(test)]
mod tests;
