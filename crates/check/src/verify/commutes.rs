//! Tests that a symmetric cluster really treats all nodes alike.
//!
//! The search explores one representative for all states that differ only in the names of the nodes. That is sound if
//! renaming commutes with everything that the search asked about representatives: steps, crashes, the environment,
//! budgets, the history and the properties. By induction on the length of a run, every reachable state is then a renamed
//! representative with the same verdicts. So after the search, each of these questions is asked again for every renaming.
//!
//! Clocks tick alike at all nodes. Dead messages need no test: dropping them is sound whichever are chosen.

use althing::node::NodeId;

use crate::base::claim::{About, CONTRACT};
use crate::base::panics::catch;
use crate::space::Space;
use crate::space::behaviour::{Offers, Outcome};
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::messages::{Messages, numbers};
use crate::space::state::Nodes;
use crate::trace::describe_event;

/// The limits are checked once every this many tests.
const TESTS_PER_LOOK: u64 = 4096;

/// Runs tests for all renamings, or for an even sample of them.
pub(crate) struct Tester<'a> {
    space: &'a Space,
    /// The maximum number of tests of each kind.
    limit: u64,
    /// Whether a limit of the check is reached.
    is_over: &'a dyn Fn() -> bool,
    /// How many tests were run, and how many there are.
    pub(crate) done: u64,
    pub(crate) total: u64,
}

/// A computed outcome. If it is a crash, with its index among those of the same cell and stimulus.
pub(crate) type Source<'a> = (Option<usize>, &'a Outcome);

impl<'a> Tester<'a> {
    pub(crate) fn new(space: &'a Space, limit: u64, is_over: &'a dyn Fn() -> bool) -> Self {
        Self { space, limit: limit.max(1), is_over, done: 0, total: 0 }
    }

    /// Tests everything that the space has computed. `properties` are those of states to test, as bits.
    ///
    /// # Errors
    /// The first difference.
    pub(crate) fn test_space(&mut self, properties: u64) -> Result<(), String> {
        let (space, tables) = (self.space, &self.space.tables);
        // The tests add to the tables, so take a snapshot of them first.
        let crashes = tables.crashes().map(|(point, crash)| (Some(point), crash));
        let sources = tables.steps().map(|step| (None, step)).chain(crashes);
        let sources: Vec<_> = sources.filter(|(_, outcome)| is_explored(space, outcome)).collect();
        let cells: Vec<_> = tables.cells.iter().filter(|(_, of)| of.offers.get().is_some()).collect();
        let rows =
            tables.histories.iter().flat_map(|(history, row)| row.iter().map(move |word| (history, word)));
        let observed = rows.map(|(history, (word, deeds))| (history, word, deeds.asked()));
        let observed: Vec<_> = observed.filter(|(.., deeds)| *deeds != 0).collect();
        let nodes =
            (0..tables.nodes.len() as u32).filter(|n| properties != 0 && space.nodes_represented(*n).0 == *n);
        let nodes: Vec<_> = nodes.collect();

        self.each(sources.len(), sources.iter(), |source, r| step_commutes(space, *source, r))?;
        self.each(cells.len(), cells.iter(), |(cell, _), r| offers_commute(space, *cell, r))?;
        let mut of_deed = vec![None; sources.iter().map(|(_, it)| it.deed as usize + 1).max().unwrap_or(0)];
        sources.iter().for_each(|source| of_deed[source.1.deed as usize] = Some(*source));
        let pairs = observed.iter().flat_map(|(history, word, deeds)| {
            let sources = numbers(*word, *deeds).filter_map(|deed| *of_deed.get(deed as usize)?);
            sources.map(|source| (*history, source))
        });
        let count = observed.iter().map(|(.., deeds)| deeds.count_ones() as usize).sum::<usize>();
        self.each(count, pairs, |(history, source), r| history_commutes(space, history, source, r))?;
        self.each(nodes.len(), nodes.iter(), |nodes, r| {
            let own = *tables.nodes.get(*nodes);
            let is_known = tables.nodes.derived(*nodes).is_judged() && properties & space.witnesses() == 0;
            let ask = || space.false_of(&own, properties);
            let failing = if is_known { tables.violated(*nodes, ask) & properties } else { ask() };
            let differ = failing ^ space.false_of(&space.renamed_nodes(&own, r), properties);
            numbers(0, differ).next().map_or(Ok(()), |index| Err(names_nodes(space, index as usize, &own, r)))
        })
    }

    /// Says so if some tests were left out.
    pub(crate) fn caveat(&self) -> Option<Caveat> {
        let Self { done, total, .. } = self;
        (done < total).then(|| {
            let text = format!(
                "symmetry passed {done} of {total} tests, and the others did not run; symmetry_tests() allows more"
            );
            Caveat::new(CaveatKind::SymmetrySample, text)
        })
    }

    /// Runs a test for each of about `count` items and each renaming.
    ///
    /// # Errors
    /// The first difference, or a panic.
    pub(crate) fn each<T: Copy>(
        &mut self,
        count: usize,
        items: impl Iterator<Item = T>,
        test: impl Fn(T, u16) -> Result<(), String>,
    ) -> Result<(), String> {
        let renamings = u64::from(self.space.renamings()) - 1;
        let mut stride = (count as u64 * renamings).div_ceil(self.limit).max(1);
        // With a common factor, some renamings would never be tried.
        while (2..=renamings).any(|factor| renamings.is_multiple_of(factor) && stride.is_multiple_of(factor))
        {
            stride += 1;
        }
        let (mut next, mut is_over) = (0, false);
        for item in items {
            self.total += renamings;
            while next < renamings && !is_over {
                let renaming = next as u16 + 1;
                let panicked = |panic| {
                    format!("after renaming {}, the cluster {panic}", told_renaming(self.space, renaming))
                };
                catch(|| test(item, renaming)).map_err(panicked)??;
                self.done += 1;
                is_over = self.done.is_multiple_of(TESTS_PER_LOOK) && (self.is_over)();
                next += stride;
            }
            next = next.saturating_sub(renamings);
        }
        Ok(())
    }
}

/// Inputs that only come before the initial state are not renamed by the search, so they may single out a node.
fn is_explored(space: &Space, step: &Outcome) -> bool {
    let is_input = |it: &u32| !space.behaviour.is_timer(*it) && space.behaviour.sender(*it).is_none();
    let is_scripted = !space.settings.first.is_empty() || !space.settings.prologue.is_empty();
    let Some(input) = step.stimulus.filter(|it| is_scripted && is_input(it)) else { return true };
    let offers = space.tables.cells.at(step.before).offers.get();
    offers.is_some_and(|it| it.events.iter().chain(&it.choices).chain(&it.due).any(|it| *it == input))
}

/// The outcome of the same step or crash after renaming. `None` if it has no such point to crash.
pub(crate) fn renamed_outcome<'a>(
    space: &'a Space,
    (point, outcome): Source<'_>,
    r: u16,
) -> Option<&'a Outcome> {
    let cell = space.renamed_cell(outcome.before, r);
    let step =
        space.uninterrupted(cell, outcome.stimulus.map(|stimulus| space.renamed_stimulus(stimulus, r)));
    point.map_or(Some(step), |point| space.crash(step, point as u8))
}

fn step_commutes(space: &Space, source: Source<'_>, r: u16) -> Result<(), String> {
    let (_, own) = source;
    let differs = |what: &str, other: Option<&Outcome>| {
        let other =
            other.map_or_else(|| "it has no such point to crash".into(), |other| space.told_step(other));
        format!(
            "{what} after renaming {}\n{}\nrenamed, {other}",
            told_renaming(space, r),
            space.told_step(own)
        )
    };
    let other = renamed_outcome(space, source, r).ok_or_else(|| differs("a step writes less", None))?;
    if let (None, Some(breach)) = (own.causes.of(CONTRACT), other.causes.of(CONTRACT)) {
        return Err(format!("{}\n{breach}", differs("a step violates Contract", Some(other))));
    }
    let (expected, violated) =
        (space.renamed_cell(own.after, r), own.causes.violated ^ other.causes.violated);
    let bounds = [own, other].map(|step| space.exceeded_bound(step.after));
    if let Some(bound) = bounds[0].or(bounds[1]).filter(|_| bounds[0] != bounds[1]) {
        return Err(differs(&format!("the bound `{bound}` judges a step differently"), Some(other)));
    }
    if other.after != expected {
        let mut states = [expected, other.after].map(|cell| space.behaviour.describe_fully(cell));
        if states[0] == states[1] {
            states = [expected, other.after].map(|cell| space.behaviour.debug(cell));
        }
        let ([expected, found], step) = (states, differs("a step leads to another state", Some(other)));
        return Err(format!("{step}\nexpected: {expected}\nfound:    {found}"));
    }
    if other.sends != space.renamed_network(&own.sends, r) || violated >> CONTRACT & 1 == 1 {
        return Err(differs("a step sends other messages", Some(other)));
    }
    if let Some(index) = numbers(0, violated).next() {
        let name = space.claims()[index as usize].name;
        return Err(differs(&format!("{name} judges a step differently"), Some(other)));
    }
    match own.crashes.get() {
        Some(crashes) if space.crashes(other).required.len() > crashes.required.len() => {
            Err(differs("a step writes more", Some(other)))
        }
        Some(_) | None => Ok(()),
    }
}

fn offers_commute(space: &Space, cell: u32, r: u16) -> Result<(), String> {
    let renamed = space.renamed_cell(cell, r);
    let lists = |Offers { events, choices, due, late, overdue }: &Offers| -> [Messages; 5] {
        [&events[..], choices, due.as_slice(), late, overdue].map(|list| list.iter().copied().collect())
    };
    let told = |stimulus, cell| {
        let event = describe_event(&space.behaviour.event(stimulus));
        format!("{event} at {} in the state {}", space.node_of(stimulus), space.behaviour.describe(cell))
    };
    for (own, other) in lists(space.offers(cell)).iter().zip(lists(space.offers(renamed))) {
        let expected = space.renamed_network(own, r);
        let missing = expected.iter().find(|it| !other.contains(*it)).map(|it| (it, "is not allowed"));
        let extra = other.iter().find(|it| !expected.contains(*it)).map(|it| (it, "is allowed"));
        if let Some((stimulus, verdict)) = missing.or(extra) {
            let (event, renaming) = (told(stimulus, renamed), told_renaming(space, r));
            return Err(format!(
                "the environment or the inputs single out a node\n{event} {verdict}, unlike before renaming {renaming}"
            ));
        }
    }
    if space.is_spared(cell) != space.is_spared(renamed) {
        let (state, renaming) = (space.behaviour.describe(cell), told_renaming(space, r));
        return Err(format!("can_crash() judges the state {state} differently after renaming {renaming}"));
    }
    let Offers { events, late, .. } = space.offers(cell);
    let is_dearer = |it: &&u32| space.spent_by(**it) != space.spent_by(space.renamed_stimulus(**it, r));
    match events.iter().chain(late).find(|it| space.settings.has_budgets && is_dearer(it)) {
        Some(it) => Err(format!(
            "{} spends another budget after renaming {}",
            told(*it, cell),
            told_renaming(space, r)
        )),
        None => Ok(()),
    }
}

fn history_commutes(space: &Space, history: u32, source: Source<'_>, r: u16) -> Result<(), String> {
    let Some(other) = renamed_outcome(space, source, r) else { return step_commutes(space, source, r) };
    let expected = space.renamed_history(space.observed(history, source.1.deed), r);
    let found = space.observed(space.renamed_history(history, r), other.deed);
    if found == expected {
        return points_commute(space, history, source.1, other, r);
    }
    step_commutes(space, source, r)?;
    let [expected, found] = [expected, found].map(|history| space.behaviour.describe_observers(history));
    let (renaming, step) = (told_renaming(space, r), space.told_step(source.1));
    Err(format!(
        "the history records a step differently after renaming {renaming}\n{step}\nexpected: {expected}\nfound:    {found}"
    ))
}

/// Tests that the renamed step has no crash that only its history can observe.
fn points_commute(space: &Space, history: u32, own: &Outcome, other: &Outcome, r: u16) -> Result<(), String> {
    if own.crashes.get().is_none()
        || space.points(history, own).count()
            == space.points(space.renamed_history(history, r), other).count()
    {
        return Ok(());
    }
    let [own, other] = [own, other].map(|step| space.told_step(step));
    Err(format!(
        "a step can crash at other points after renaming {}\n{own}\nrenamed, {other}",
        told_renaming(space, r)
    ))
}

/// Tests that a witness is also true after every renaming of a state where it is true.
pub(crate) fn witness_commutes(
    space: &Space,
    index: usize,
    nodes: &Nodes,
    network: &Messages,
) -> Result<(), String> {
    let is_false = |r: &u16| {
        space.evaluate(index, &space.renamed_nodes(nodes, *r), &space.renamed_network(network, *r))
            != Ok(true)
    };
    (1..space.renamings()).find(is_false).map_or(Ok(()), |r| Err(names_nodes(space, index, nodes, r)))
}

fn names_nodes(space: &Space, property: usize, nodes: &Nodes, r: u16) -> String {
    let claim = space.claims()[property];
    let mut text = judges_differently(space, claim.name, nodes, r);
    if claim.about == About::Recovery {
        text += "\nThe schedule of a recovery goes by the numbers of the nodes, so the protocol may be at fault. \
                 Check without symmetric() to see the run.";
    }
    text
}

pub(crate) fn judges_differently(space: &Space, name: &str, nodes: &Nodes, r: u16) -> String {
    let told = |(node, cell): (NodeId, u32)| format!("\n{node}: {}", space.behaviour.describe(cell));
    let state: String = space.nodes().iter().zip(nodes.cells).map(told).collect();
    format!("{name} judges this state differently after renaming {}{state}", told_renaming(space, r))
}

/// A renaming in words.
pub(crate) fn told_renaming(space: &Space, r: u16) -> String {
    let pairs = space.nodes().iter().map(|node| (node, space.renamed_node(node, r)));
    let moved = pairs.filter(|(old, new)| old != new).map(|(old, new)| format!("{old} to {new}"));
    moved.collect::<Vec<_>>().join(", ")
}
