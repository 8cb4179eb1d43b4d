//! The meaning of instructions and intrinsics on integers, after the LLVM Language Reference.

use crate::term::{Op, Term};

pub(crate) type Operation = fn(Term, Term) -> Term;

/// By the name of the instruction, the predicate of `icmp`, or the intrinsic. Unary ones ignore their second operand.
pub(crate) const OPERATIONS: [(&str, Operation); 31] = [
    ("add", |a, b| a.apply(Op::Add, b)),
    ("sub", |a, b| a.apply(Op::Sub, b)),
    ("mul", |a, b| a.apply(Op::Mul, b)),
    ("udiv", |a, b| a.apply(Op::Div, b)),
    ("urem", |a, b| a.apply(Op::Sub, a.apply(Op::Div, b).apply(Op::Mul, b))),
    ("and", |a, b| a & b),
    ("or", |a, b| a | b),
    ("xor", |a, b| a.apply(Op::Xor, b)),
    ("shl", |a, b| a.apply(Op::Shl, b)),
    ("lshr", |a, b| a.apply(Op::Shr, b)),
    ("ashr", |a, b| is_negative(a).select(!(!a).apply(Op::Shr, b), a.apply(Op::Shr, b))),
    ("eq", Term::equals),
    ("ne", |a, b| !a.equals(b)),
    ("ult", Term::less),
    ("ule", |a, b| !b.less(a)),
    ("ugt", |a, b| b.less(a)),
    ("uge", |a, b| !a.less(b)),
    ("slt", signed_less),
    ("sle", |a, b| !signed_less(b, a)),
    ("sgt", |a, b| signed_less(b, a)),
    ("sge", |a, b| !signed_less(a, b)),
    ("umax", |a, b| a.less(b).select(b, a)),
    ("umin", |a, b| a.less(b).select(a, b)),
    ("uadd.sat", |a, b| (!a).less(b).select(a.like(u128::MAX), a.apply(Op::Add, b))),
    ("usub.sat", |a, b| a.less(b).select(a.like(0), a.apply(Op::Sub, b))),
    ("ucmp.i8", |a, b| b.less(a).resize(8).apply(Op::Sub, a.less(b).resize(8))),
    ("ctpop", |a, _| a.count_ones().resize(a.width())),
    ("cttz", |a, _| a.trailing_zeros().resize(a.width())),
    // These give only the flag.
    ("uadd.with.overflow", |a, b| (!a).less(b)),
    ("usub.with.overflow", Term::less),
    ("umul.with.overflow", |a, b| a.like(u128::MAX).apply(Op::Div, b).less(a)),
];

pub(super) fn operation(name: &str) -> Option<Operation> {
    OPERATIONS.iter().find(|it| it.0 == name).map(|it| it.1)
}

pub(super) fn sign_extended(value: Term, width: u32) -> Term {
    if width <= value.width() {
        return value.resize(width);
    }
    is_negative(value).select(!(!value).resize(width), value.resize(width))
}

/// Joins two values of 64 bits, shifts them left by `by` modulo 64, and returns the high half. Rotations compile to this.
pub(super) fn funnel_shift_left(high: Term, low: Term, by: Term) -> Term {
    let [high, low, by] = [high, low, by].map(|operand| operand.resize(u128::BITS));
    let joined = high.apply(Op::Shl, high.like(64)) | low;
    joined.apply(Op::Shl, by & by.like(63)).extract(64, 64)
}

fn is_negative(value: Term) -> Term {
    value.extract(value.width() - 1, 1)
}

fn signed_less(a: Term, b: Term) -> Term {
    let sign = a.like(1 << (a.width() - 1));
    a.apply(Op::Xor, sign).less(b.apply(Op::Xor, sign))
}
