//! Symmetry: states that differ only in the names of the nodes count as one.
//!
//! One such state represents all the others. To find it, the nodes are sorted by a key that does not
//! depend on names, and ties are tried in every order. The least result is the representative. It does
//! not depend on the order of the search, and so neither does the number of states.

use std::sync::OnceLock;

use althing::node::{NodeId, NodeSet};
use althing::relabel::Renaming;

use crate::base::intern::{Numbers, Places};
use crate::faults::network::MAX_NODES;
use crate::space::Space;
use crate::space::messages::Messages;
use crate::space::numbering::Question;
use crate::space::opening::REWIND;
use crate::space::state::{Action, Nodes, State};

/// The number of the renaming that changes nothing.
const IDENTITY: u16 = 0;

pub(crate) struct Symmetry {
    /// All permutations. The first changes nothing.
    renamings: Vec<Renaming>,
    /// For each renaming, the numbers of renamed values.
    renamed: Vec<Renamed>,
    /// For each cell, a key that does not depend on the names of the nodes.
    keys: Numbers,
    /// See [`Self::sorting`].
    sorting: Vec<OnceLock<Vec<u16>>>,
    /// By the number of a combination of nodes.
    representatives: Places<OnceLock<Representative>, 32>,
}

/// The nodes that represent others, and the renamings that lead there.
type Representative = (u32, Box<[u16]>);

#[derive(Default)]
struct Renamed {
    cells: Numbers,
    stimuli: Numbers,
    histories: Numbers,
}

impl Symmetry {
    pub(crate) fn new(nodes: usize) -> Self {
        let renamings = permutations(nodes);
        Self {
            renamed: renamings.iter().map(|_| Renamed::default()).collect(),
            renamings,
            keys: Numbers::default(),
            representatives: Places::default(),
            sorting: vec![OnceLock::new(); nodes.pow(nodes as u32)],
        }
    }

    /// The renamings that sort the nodes by their keys. They depend only on how many keys are less than
    /// each key.
    fn sorting(&self, keys: &[u32]) -> &[u16] {
        let less = |key| keys.iter().filter(|other| *other < key).count();
        let place = keys.iter().fold(0, |place, key| place * keys.len() + less(key));
        self.sorting[place].get_or_init(|| {
            let sorting = (0..).zip(&self.renamings).filter(|(_, renaming)| sorts(renaming, keys));
            sorting.map(|(r, _)| r).collect()
        })
    }
}

/// All permutations of the nodes, in ascending order.
fn permutations(nodes: usize) -> Vec<Renaming> {
    let mut orders: Vec<Vec<NodeId>> = vec![Vec::new()];
    for _ in 0..nodes {
        orders = orders
            .iter()
            .flat_map(|order| {
                let used: NodeSet = order.iter().copied().collect();
                let free = NodeSet::first(nodes as u8).iter().filter(move |node| !used.contains(*node));
                free.map(|node| order.iter().copied().chain([node]).collect())
            })
            .collect();
    }
    orders.into_iter().filter_map(Renaming::new).collect()
}

impl Space {
    /// The state that represents this one, and the renaming that leads there.
    pub(crate) fn representative(&self, state: &State) -> (State, Option<&Renaming>) {
        let Some(symmetry) = &self.symmetry else { return (state.clone(), None) };
        let (nodes, renamings) = self.represented(symmetry, state.nodes);
        let network = |r: &u16| (self.renamed_network(&state.network, *r), *r);
        let (network, r) = renamings.iter().map(network).min().expect("some renaming leads there");
        (State { nodes: *nodes, network, ..*state }, Some(&symmetry.renamings[usize::from(r)]))
    }

    /// Whether this state represents itself, and only the identity leads there.
    pub(crate) fn is_representative(&self, state: &State) -> bool {
        matches!(self.nodes_represented(state.nodes), (_, [IDENTITY]))
    }

    /// Like [`Self::represented`], also without symmetry.
    #[inline]
    pub(crate) fn nodes_represented(&self, nodes: u32) -> (u32, &[u16]) {
        let Some(symmetry) = &self.symmetry else { return (nodes, &[IDENTITY]) };
        let (nodes, renamings) = self.represented(symmetry, nodes);
        (*nodes, renamings)
    }

    /// The cells that represent these.
    pub(crate) fn cells_represented(&self, cells: [u32; MAX_NODES]) -> [u32; MAX_NODES] {
        let Some(symmetry) = &self.symmetry else { return cells };
        let nodes = self.tables.nodes.intern(Nodes::without_history(cells));
        self.tables.nodes.get(self.represented(symmetry, nodes).0).cells
    }

    /// The nodes that represent these, and the renamings that lead there. There are several if some
    /// nodes differ only in their names.
    fn represented<'a>(&self, symmetry: &'a Symmetry, nodes: u32) -> &'a Representative {
        symmetry.representatives.at(nodes as usize).get_or_init(|| {
            // The steps of the opening go by name.
            if self.tables.nodes.get(nodes).opening > 0 {
                return (nodes, Box::new([IDENTITY]));
            }
            let nodes = self.tables.nodes.get(nodes);
            let mut keys = [0; MAX_NODES];
            for ((key, cell), node) in keys.iter_mut().zip(&nodes.cells).zip(self.nodes()) {
                *key = self.cell_key(symmetry, node, *cell);
            }
            let sorting = symmetry.sorting(&keys[..self.settings.nodes]);
            let all: Vec<_> = sorting.iter().map(|r| (self.renamed_nodes(nodes, *r), *r)).collect();
            let least = all.iter().map(|(nodes, _)| *nodes).min().expect("some renaming sorts the keys");
            let renamings = all.into_iter().filter(|(nodes, _)| *nodes == least).map(|(_, r)| r);
            (self.tables.nodes.intern(least), renamings.collect())
        })
    }

    /// The action after the nodes were renamed.
    pub(crate) fn rename_action(&self, action: Action, renaming: &Renaming) -> Action {
        let stimulus = |id: u32| self.behaviour.rename_stimulus(id, renaming);
        let node = |number: u8| renaming.apply(NodeId::outside(number.into())).get() as u8;
        match action {
            REWIND => action,
            Action::Step(id) => Action::Step(stimulus(id)),
            Action::Duplicate(id) => Action::Duplicate(stimulus(id)),
            Action::StepThenCrash(id, point) => Action::StepThenCrash(stimulus(id), point),
            Action::Restart(number, kept) => Action::Restart(node(number), kept),
            Action::Lose(id) => Action::Lose(stimulus(id)),
            Action::Cut(_) | Action::Heal | Action::Tick => action,
        }
    }

    /// A key for a node that does not depend on names: the least of its cells over all renamings that
    /// make it node 0.
    fn cell_key(&self, symmetry: &Symmetry, node: NodeId, cell: u32) -> u32 {
        symmetry.keys.of(cell, || {
            let first = (0..).zip(&symmetry.renamings).filter(|(_, r)| r.apply(node).get() == 0);
            let names = first.map(|(r, _)| self.renamed_cell(cell, r));
            names.min().expect("some renaming makes it node 0")
        })
    }

    /// How many renamings there are. The first changes nothing.
    pub(crate) fn renamings(&self) -> u16 {
        self.symmetry.as_ref().map_or(1, |symmetry| symmetry.renamings.len() as u16)
    }

    pub(crate) fn renamed_node(&self, node: NodeId, renaming: u16) -> NodeId {
        self.renaming(renaming).0.apply(node)
    }

    pub(crate) fn renamed_nodes(&self, nodes: &Nodes, renaming: u16) -> Nodes {
        let mut cells = [0; MAX_NODES];
        for (node, cell) in self.nodes().iter().zip(nodes.cells) {
            cells[self.renamed_node(node, renaming).index()] = self.renamed_cell(cell, renaming);
        }
        Nodes { cells, history: self.renamed_history(nodes.history, renaming), ..*nodes }
    }

    pub(crate) fn renamed_cell(&self, cell: u32, renaming: u16) -> u32 {
        let (names, renamed) = self.renaming(renaming);
        let rename = || self.behaviour.rename_cell(cell, names);
        renamed.cells.of(cell, || self.ask(Question::RenameCell { cell, renaming }, rename))
    }

    #[inline]
    pub(crate) fn renamed_stimulus(&self, stimulus: u32, renaming: u16) -> u32 {
        if renaming == IDENTITY {
            return stimulus;
        }
        self.renaming(renaming).1.stimuli.of(stimulus, || self.rename_stimulus(stimulus, renaming))
    }

    fn rename_stimulus(&self, stimulus: u32, renaming: u16) -> u32 {
        let rename = || self.behaviour.rename_stimulus(stimulus, self.renaming(renaming).0);
        self.ask(Question::RenameStimulus { stimulus, renaming }, rename)
    }

    pub(crate) fn renamed_history(&self, history: u32, renaming: u16) -> u32 {
        let (names, renamed) = self.renaming(renaming);
        let rename = || self.behaviour.rename_history(history, names);
        renamed.histories.of(history, || self.ask(Question::RenameHistory { history, renaming }, rename))
    }

    #[inline]
    pub(crate) fn renamed_network(&self, network: &Messages, renaming: u16) -> Messages {
        if renaming == IDENTITY {
            return network.clone();
        }
        network.map(|word| {
            let row = self.renaming(renaming).1.stimuli.row(word);
            move |message| row.of(message, || self.rename_stimulus(message, renaming))
        })
    }

    fn renaming(&self, number: u16) -> (&Renaming, &Renamed) {
        let symmetry = self.symmetry.as_ref().expect("only symmetric clusters are renamed");
        (&symmetry.renamings[usize::from(number)], &symmetry.renamed[usize::from(number)])
    }
}

/// Whether the renaming sorts the nodes by their keys.
fn sorts(renaming: &Renaming, keys: &[u32]) -> bool {
    let mut sorted = [0; MAX_NODES];
    for (node, key) in NodeSet::first(keys.len() as u8).iter().zip(keys) {
        sorted[renaming.apply(node).index()] = *key;
    }
    sorted[..keys.len()].is_sorted()
}
