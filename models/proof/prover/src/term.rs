//! Bit-vector terms of 1 to 128 bits. A condition has one bit.
//!
//! Each thread interns its terms, so equal terms have equal numbers, and a term's operands have lower ones.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::{BitAnd, BitOr, Not};

use rustc_hash::{FxHashMap, FxHashSet};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Term {
    Constant { width: u32, value: u128 },
    Symbolic { id: u32, width: u32 },
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Node {
    /// The index of its name.
    Variable(usize),
    Binary(Op, Term, Term),
    Select(Term, Term, Term),
    /// Some bits, from this one on.
    Extract(Term, u32),
    CountOnes(Term),
    TrailingZeros(Term),
}

/// These are unsigned, and mean what they do in SMT-LIB.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Op {
    Add,
    Sub,
    Mul,
    Div,
    And,
    Or,
    Xor,
    Shl,
    Shr,
    Eq,
    Less,
    Concat,
}

/// Values of variables. Missing ones are 0.
pub(crate) type Model = BTreeMap<Term, u128>;

#[derive(Default)]
struct Arena {
    nodes: Vec<Node>,
    ids: FxHashMap<(Node, u32), u32>,
    names: Vec<String>,
}

thread_local!(static ARENA: RefCell<Arena> = RefCell::default());

pub(crate) const fn mask(width: u32) -> u128 {
    u128::MAX >> (u128::BITS - width)
}

impl Term {
    pub(crate) const FALSE: Self = Self::constant(1, 0);
    pub(crate) const TRUE: Self = Self::constant(1, 1);

    pub(crate) const fn constant(width: u32, value: u128) -> Self {
        Self::Constant { width, value: value & mask(width) }
    }

    pub(crate) fn variable(width: u32, name: &str) -> Self {
        let index = ARENA.with_borrow_mut(|Arena { names, .. }| {
            names.iter().position(|it| it == name).unwrap_or_else(|| {
                names.push(name.into());
                names.len() - 1
            })
        });
        Self::new(width, Node::Variable(index))
    }

    fn new(width: u32, node: Node) -> Self {
        if let Some(value) = node.compute(Self::value) {
            return Self::constant(width, value);
        }
        let id = ARENA.with_borrow_mut(|Arena { nodes, ids, .. }| {
            *ids.entry((node, width)).or_insert_with(|| {
                nodes.push(node);
                nodes.len() as u32 - 1
            })
        });
        Self::Symbolic { id, width }
    }

    pub(crate) fn width(self) -> u32 {
        let (Self::Constant { width, .. } | Self::Symbolic { width, .. }) = self;
        width
    }

    pub(crate) fn value(self) -> Option<u128> {
        if let Self::Constant { value, .. } = self { Some(value) } else { None }
    }

    pub(crate) fn node(self) -> Option<Node> {
        let Self::Symbolic { id, .. } = self else { return None };
        Some(ARENA.with_borrow(|arena| arena.nodes[id as usize]))
    }

    /// The name of a variable.
    pub(crate) fn name(self) -> Option<String> {
        let Node::Variable(index) = self.node()? else { return None };
        Some(ARENA.with_borrow(|arena| arena.names[index].clone()))
    }

    /// A constant of the same width.
    pub(crate) fn like(self, value: u128) -> Self {
        Self::constant(self.width(), value)
    }

    pub(crate) fn apply(self, op: Op, other: Self) -> Self {
        assert!(op == Op::Concat || self.width() == other.width(), "the operands have different widths");
        if matches!(op, Op::Add | Op::Mul | Op::And | Op::Or | Op::Xor | Op::Eq) && self < other {
            return other.apply(op, self);
        }
        let is_zero = other.value() == Some(0);
        let is_ones = other == other.like(u128::MAX);
        let node = Node::Binary(op, self, other);
        match op {
            Op::Add | Op::Sub | Op::Or | Op::Xor | Op::Shl | Op::Shr if is_zero => self,
            Op::And if is_zero => other,
            Op::And if is_ones => self,
            Op::Or if is_ones => other,
            Op::And | Op::Or if self == other => self,
            Op::Xor
                if let Some(Node::Binary(Op::Xor, inner, same)) = self.node()
                    && same == other =>
            {
                inner
            }
            Op::Eq if self == other => Self::TRUE,
            Op::Less if self == other => Self::FALSE,
            Op::Eq if self.width() == 1 && (is_ones || is_zero) => self.apply(Op::Xor, !other),
            Op::Eq | Op::Less if let Some([left, right]) = self.narrowed(other) => left.apply(op, right),
            Op::Eq | Op::Less => Self::new(1, node),
            Op::Concat => Self::new(self.width() + other.width(), node),
            _ => Self::new(self.width(), node),
        }
    }

    /// Both terms without high bits that they have in common.
    fn narrowed(self, other: Self) -> Option<[Self; 2]> {
        let Node::Binary(Op::Concat, high, low) = self.node()? else { return None };
        (other.extract(low.width(), high.width()) == high).then(|| [low, other.resize(low.width())])
    }

    pub(crate) fn equals(self, other: Self) -> Self {
        self.apply(Op::Eq, other)
    }

    pub(crate) fn less(self, other: Self) -> Self {
        self.apply(Op::Less, other)
    }

    pub(crate) fn select(self, then: Self, otherwise: Self) -> Self {
        match self {
            Self::TRUE => then,
            Self::FALSE => otherwise,
            _ if then == otherwise => then,
            _ => Self::new(then.width(), Node::Select(self, then, otherwise)),
        }
    }

    pub(crate) fn extract(self, from: u32, width: u32) -> Self {
        if width == self.width() {
            return self;
        }
        match self.node() {
            Some(Node::Extract(inner, offset)) => inner.extract(offset + from, width),
            Some(Node::Binary(Op::Concat, _, low)) if from + width <= low.width() => low.extract(from, width),
            Some(Node::Binary(Op::Concat, high, low)) if from >= low.width() => {
                high.extract(from - low.width(), width)
            }
            Some(Node::Binary(Op::Concat, high, low)) => {
                let low = low.extract(from, low.width() - from);
                high.extract(0, width - low.width()).apply(Op::Concat, low)
            }
            _ => Self::new(width, Node::Extract(self, from)),
        }
    }

    /// Truncates, or extends with zeros.
    pub(crate) fn resize(self, width: u32) -> Self {
        if width <= self.width() {
            return self.extract(0, width);
        }
        Self::constant(width - self.width(), 0).apply(Op::Concat, self)
    }

    /// The result has eight bits.
    pub(crate) fn count_ones(self) -> Self {
        Self::new(8, Node::CountOnes(self))
    }

    /// The result has eight bits.
    pub(crate) fn trailing_zeros(self) -> Self {
        Self::new(8, Node::TrailingZeros(self))
    }
}

impl Not for Term {
    type Output = Self;

    fn not(self) -> Self {
        self.apply(Op::Xor, self.like(u128::MAX))
    }
}

impl BitAnd for Term {
    type Output = Self;

    fn bitand(self, other: Self) -> Self {
        self.apply(Op::And, other)
    }
}

impl BitOr for Term {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        self.apply(Op::Or, other)
    }
}

impl Node {
    /// Its value before truncation, if those of its operands are known.
    fn compute(self, mut value: impl FnMut(Term) -> Option<u128>) -> Option<u128> {
        Some(match self {
            Self::Variable(_) => return None,
            Self::Select(condition, then, otherwise) => {
                let chosen = if value(condition)? == 1 { then } else { otherwise };
                value(chosen)?
            }
            Self::Extract(term, from) => value(term)? >> from,
            Self::CountOnes(term) => value(term)?.count_ones().into(),
            Self::TrailingZeros(term) => value(term)?.trailing_zeros().min(term.width()).into(),
            Self::Binary(op, left, right) => {
                let a = value(left)?;
                let b = value(right)?;
                match op {
                    Op::Add => a.wrapping_add(b),
                    Op::Sub => a.wrapping_sub(b),
                    Op::Mul => a.wrapping_mul(b),
                    Op::Div => a.checked_div(b).unwrap_or(u128::MAX),
                    Op::And => a & b,
                    Op::Or => a | b,
                    Op::Xor => a ^ b,
                    Op::Shl => a.unbounded_shl(b.min(128) as u32),
                    Op::Shr => a.unbounded_shr(b.min(128) as u32),
                    Op::Eq => (a == b).into(),
                    Op::Less => (a < b).into(),
                    Op::Concat => a << right.width() | b,
                }
            }
        })
    }
}

/// Computes the values of terms in one model.
pub(crate) struct Evaluator(FxHashMap<Term, u128>);

impl Evaluator {
    pub(crate) fn new(model: &Model) -> Self {
        Self(model.iter().map(|(variable, value)| (*variable, *value & mask(variable.width()))).collect())
    }

    pub(crate) fn value(&mut self, term: Term) -> u128 {
        if let Some(value) = term.value().or_else(|| self.0.get(&term).copied()) {
            return value;
        }
        let computed = term.node().and_then(|node| node.compute(|it| Some(self.value(it))));
        *self.0.entry(term).or_insert(computed.unwrap_or(0) & mask(term.width()))
    }

    pub(crate) fn satisfies(&mut self, conditions: &[Term]) -> bool {
        conditions.iter().all(|condition| self.value(*condition) == 1)
    }
}

/// All symbolic terms within these, operands first.
pub(crate) fn subterms(roots: &[Term]) -> Vec<(Term, Node)> {
    let mut seen = FxHashSet::default();
    let mut found = Vec::new();
    let mut pending = roots.to_vec();
    while let Some(term) = pending.pop() {
        let Some(node) = term.node().filter(|_| seen.insert(term)) else { continue };
        found.push((term, node));
        match node {
            Node::Variable(_) => {}
            Node::Binary(_, left, right) => pending.extend([left, right]),
            Node::Select(condition, then, otherwise) => pending.extend([condition, then, otherwise]),
            Node::Extract(inner, _) | Node::CountOnes(inner) | Node::TrailingZeros(inner) => {
                pending.push(inner)
            }
        }
    }
    found.sort_by_key(|(term, _)| *term);
    found
}
