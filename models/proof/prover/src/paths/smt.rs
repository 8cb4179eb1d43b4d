//! Writes terms in SMT-LIB.

use std::fmt;

use crate::solver::Backend;
use crate::term::{Node, Op, Term, subterms};

/// How to treat counts of bits, which are hard for solvers.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Counts {
    /// Each is an unknown, of which only some lemmas are known. That allows more solutions, and never fewer.
    Abstract,
    Exact,
}

/// The commands that assert these conditions.
pub(super) fn script(conditions: &[Term], counts: Counts, backend: &Backend) -> String {
    let mut conditions = conditions.to_vec();
    if counts == Counts::Abstract {
        let sets = counted(&conditions);
        for (index, &set) in sets.iter().enumerate() {
            let others = sets[..index].iter().filter(|other| other.width() == set.width());
            conditions.extend(
                others.map(|other| !set.equals(*other) | set.count_ones().equals(other.count_ones())),
            );
            conditions.extend(lemmas(set));
        }
    }
    let mut declarations = String::new();
    let mut bindings = Vec::new();
    for (term, node) in subterms(&conditions) {
        match definition(node, term.width(), counts, backend) {
            Some(definition) => bindings.push(format!("(let (({term} {definition})) ")),
            None => declarations += &format!("(declare-const {term} (_ BitVec {}))\n", term.width()),
        }
    }
    let all: String = conditions.iter().map(|it| format!(" (= {it} #b1)")).collect();
    format!("{declarations}(assert {}(and true{all}){})", bindings.concat(), ")".repeat(bindings.len()))
}

/// The terms whose bits are counted.
pub(super) fn counted(conditions: &[Term]) -> Vec<Term> {
    let operand = |(_, node)| if let Node::CountOnes(set) = node { Some(set) } else { None };
    subterms(conditions).into_iter().filter_map(operand).collect()
}

/// What is known of an abstract count. The self-test proves it.
pub(crate) fn lemmas(set: Term) -> [Term; 3] {
    let count = set.count_ones();
    let without_lowest = set & set.apply(Op::Add, set.like(u128::MAX));
    [
        !count.like(set.width().into()).less(count),
        set.equals(set.like(0)).equals(count.equals(count.like(0))),
        without_lowest.equals(set.like(0)).equals(count.less(count.like(2))),
    ]
}

fn definition(node: Node, width: u32, counts: Counts, backend: &Backend) -> Option<String> {
    Some(match node {
        Node::Variable(_) => return None,
        Node::CountOnes(_) if counts == Counts::Abstract => return None,
        Node::CountOnes(set) => sum_of_bits(set, 0, set.width(), width),
        Node::TrailingZeros(set) => (0..set.width())
            .rfold(format!("(_ bv{} 8)", set.width()), |rest, bit| {
                format!("(ite (= ((_ extract {bit} {bit}) {set}) #b1) (_ bv{bit} 8) {rest})")
            }),
        Node::Select(condition, then, otherwise) => format!("(ite (= {condition} #b1) {then} {otherwise})"),
        Node::Extract(term, from) => format!("((_ extract {} {from}) {term})", from + width - 1),
        // `set & (set - 1)` keeps the bits that have a lower one. Without the adder, cvc5 sees at once that a loop over a
        // set ends. z3 sees that only with the adder.
        Node::Binary(Op::And, less, set)
            if backend.is_cvc5() && less.node() == Some(Node::Binary(Op::Add, set, set.like(u128::MAX))) =>
        {
            let shifts = (0..=width.ilog2()).map(|power| set.like(1 << power));
            let above = shifts.fold(format!("(bvshl {set} {})", set.like(1)), |it, by| {
                format!("(let ((s {it})) (bvor s (bvshl s {by})))")
            });
            format!("(bvand {set} {above})")
        }
        // cvc5 times out on array offsets such as `(a - b) * 48`, unless the product is written as a sum of shifts.
        Node::Binary(Op::Mul, term, Term::Constant { value: factor, .. }) if backend.is_cvc5() => {
            let shifts = (0..width).filter(|bit| factor >> bit & 1 == 1).map(|bit| term.like(bit.into()));
            shifts.fold(term.like(0).to_string(), |sum, by| format!("(bvadd {sum} (bvshl {term} {by}))"))
        }
        Node::Binary(op, left, right) => {
            let name = match op {
                Op::Eq => return Some(format!("(ite (= {left} {right}) #b1 #b0)")),
                Op::Less => return Some(format!("(ite (bvult {left} {right}) #b1 #b0)")),
                Op::Add => "bvadd",
                Op::Sub => "bvsub",
                Op::Mul => "bvmul",
                Op::Div => "bvudiv",
                Op::And => "bvand",
                Op::Or => "bvor",
                Op::Xor => "bvxor",
                Op::Shl => "bvshl",
                Op::Shr => "bvlshr",
                Op::Concat => "concat",
            };
            format!("({name} {left} {right})")
        }
    })
}

/// A balanced tree of adders, each as narrow as its sum allows.
fn sum_of_bits(set: Term, from: u32, count: u32, width: u32) -> String {
    let needed = count.ilog2() + 1;
    let half = count / 2;
    let sum = match count {
        1 => format!("((_ extract {from} {from}) {set})"),
        _ => format!(
            "(bvadd {} {})",
            sum_of_bits(set, from, half, needed),
            sum_of_bits(set, from + half, count - half, needed)
        ),
    };
    format!("((_ zero_extend {}) {sum})", width - needed)
}

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Constant { width, value } => write!(f, "(_ bv{value} {width})"),
            Self::Symbolic { id, .. } => write!(f, "t{id}"),
        }
    }
}
