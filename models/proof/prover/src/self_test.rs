//! Tests the executor on small programs: against native Rust, and with what it must refuse.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use fastrand::Rng;

use crate::llvm::{Machine, Module, OPERATIONS};
use crate::paths::{Oracle, Tree, lemmas};
use crate::solver::Backend;
use crate::term::{Evaluator, Model, Op, Term, mask};

/// How many random operands each instruction gets in each width.
const CASES: usize = 24;

/// Lines that compute `%r` of 128 bits from `%a` and `%b`, and what Rust computes. `%memory` has the bytes of both.
type Case = (String, u128);

/// What Rust computes for an operation, with the width of the result. `None` if it is undefined.
macro_rules! natively {
    ($unsigned:ty, $signed:ty) => {
        (<$unsigned>::BITS, |name, a, b| {
            let [a, b] = [a as $unsigned, b as $unsigned];
            let [x, y] = [a as $signed, b as $signed];
            let full = |value: $unsigned| Some((<$unsigned>::BITS, u128::from(value)));
            let flag = |value: bool| Some((1, u128::from(value)));
            let shift = u32::try_from(u128::from(b)).ok();
            match name {
                "add" => full(a.wrapping_add(b)),
                "sub" => full(a.wrapping_sub(b)),
                "mul" => full(a.wrapping_mul(b)),
                "udiv" => full(a.checked_div(b)?),
                "urem" => full(a.checked_rem(b)?),
                "and" => full(a & b),
                "or" => full(a | b),
                "xor" => full(a ^ b),
                "shl" => full(a.checked_shl(shift?)?),
                "lshr" => full(a.checked_shr(shift?)?),
                "ashr" => full(x.checked_shr(shift?)? as $unsigned),
                "eq" => flag(a == b),
                "ne" => flag(a != b),
                "ult" => flag(a < b),
                "ule" => flag(a <= b),
                "ugt" => flag(a > b),
                "uge" => flag(a >= b),
                "slt" => flag(x < y),
                "sle" => flag(x <= y),
                "sgt" => flag(x > y),
                "sge" => flag(x >= y),
                "umax" => full(a.max(b)),
                "umin" => full(a.min(b)),
                "uadd.sat" => full(a.saturating_add(b)),
                "usub.sat" => full(a.saturating_sub(b)),
                "ucmp.i8" => Some((8, (a.cmp(&b) as u8).into())),
                "ctpop" => full(a.count_ones() as $unsigned),
                "cttz" => full(a.trailing_zeros() as $unsigned),
                "uadd.with.overflow" => flag(a.checked_add(b).is_none()),
                "usub.with.overflow" => flag(a.checked_sub(b).is_none()),
                "umul.with.overflow" => flag(a.checked_mul(b).is_none()),
                _ => panic!("`{name}` has no test"),
            }
        })
    };
}

type Native = (u32, fn(&str, u128, u128) -> Option<(u32, u128)>);
const WIDTHS: [Native; 4] =
    [natively!(u8, i8), natively!(u32, i32), natively!(u64, i64), natively!(u128, i128)];

/// Runs each instruction on constant and on symbolic operands. The evaluator and the solver must both get Rust's result.
/// Returns the number of cases.
pub fn test_instructions(backend: &Backend) -> Result<usize> {
    let mut oracle = Oracle::new(backend)?;
    let mut random = Rng::with_seed(0);
    let mut count = 0;
    for (width, _) in WIDTHS {
        let set = Term::variable(width, "set");
        let without_lowest =
            (set & set.apply(Op::Add, set.like(u128::MAX))).equals(set & set.apply(Op::Sub, set.like(1)));
        for lemma in lemmas(set).into_iter().chain([without_lowest]) {
            ensure!(oracle.is_valid(lemma)?, "a lemma about sets of {width} bits is false");
        }
    }
    for round in 0..CASES {
        let a = operand(&mut random);
        let b = [a, random.u128(1..8), operand(&mut random)][round % 3];
        let operations = WIDTHS
            .iter()
            .flat_map(|it| OPERATIONS.iter().filter_map(move |(name, _)| arithmetic(name, *it, a, b)));
        let inputs = [("a", a), ("b", b)];
        let model: Model = inputs.map(|(name, value)| (Term::variable(u128::BITS, name), value)).into();
        for (lines, expected) in operations.chain(others(a, b, &mut random)).chain(funnel_shifts(a, b)) {
            for fixed in [&inputs[..], &inputs[..1], &inputs[1..], &[]] {
                let found = execute(&lines, fixed, &model, &mut oracle)?;
                let mut agrees = Evaluator::new(&model).value(found) == expected;
                // We encode multiplication by a constant differently for cvc5, so the solver checks that case too.
                if fixed.is_empty() || lines.contains(" mul ") {
                    agrees &= oracle.computes(found, &model, expected)?;
                }
                ensure!(agrees, "Rust computes {expected:#x} for a={a:#x} b={b:#x}, unlike {lines}");
            }
            count += 1;
        }
    }
    Ok(count)
}

/// Shows that the executor stops, and names the place, where it would otherwise have to guess. Returns the number of cases.
pub fn test_refusals(backend: &Backend) -> Result<usize> {
    let rarely =
        |line| format!("%c = icmp eq i128 %a, 77; br i1 %c, label %rare, label %on; rare:; {line}; on:");
    let counts = "br label %again; again:; %i = phi i128 [ 0, %start ], [ %j, %again ]; %j = add i128 %i, 1; \
                  %c = icmp eq i128 %j, %a; br i1 %c, label %on, label %again; on:";
    let factors = "%x = lshr i128 %a, 64; %y = lshr i128 %b, 64; %p = mul i128 %x, %y; \
                   %c = icmp eq i128 %p, 85070591730234614113402964855534653469; br i1 %c, label %on, label %on; on:";
    let cases = [
        (rarely("%x = sdiv i128 %a, %b; ret void"), "`sdiv` is not supported"),
        (rarely("%x = load <2 x i64>, ptr %memory; ret void"), "is not supported"),
        (rarely("%x = load atomic i8, ptr %memory monotonic; ret void"), "is not supported"),
        (rarely("%x = getelementptr [2 x i8], ptr %memory, i64 0, i64 1; ret void"), "is unexpected"),
        (rarely("%x = call i64 @time(ptr null); ret void"), "@time is not supported"),
        (rarely("call void asm sideeffect \"\", \"\"(); ret void"), "is not supported"),
        (rarely("%x = load i8, ptr @counter; ret void"), "not a constant"),
        (rarely("store i8 1, ptr @counter; ret void"), "a write to a global"),
        (rarely("%p = getelementptr i8, ptr %second, i64 1; %x = load i128, ptr %p; ret void"), "outside"),
        (
            rarely("%p = call ptr @malloc(i64 1); call void @free(ptr %p); store i8 1, ptr %p; ret void"),
            "outside",
        ),
        (rarely("call void %input(ptr @a, i64 1, i32 128, ptr %memory); ret void"), "read twice"),
        (rarely("call void @panic(); unreachable"), "panics"),
        (rarely("unreachable"), "undefined"),
        (rarely("br label %rare"), "a loop has no bound"),
        (counts.into(), "a loop has no bound"),
        (factors.into(), "run out of time"),
    ];
    let impatient = backend.with_timeout(Duration::from_millis(200));
    for (lines, expected) in &cases {
        let mut oracle = Oracle::new(if lines == factors { &impatient } else { backend })?;
        match execute(&format!("{lines}; %r = freeze i128 %a"), &[], &Model::new(), &mut oracle) {
            Ok(_) => bail!("the executor accepts {lines}"),
            Err(error) => ensure!(
                [expected, "\nin @symbolic_entry"].iter().all(|it| error.to_string().contains(it)),
                error
            ),
        }
    }
    Ok(cases.len())
}

fn operand(random: &mut Rng) -> u128 {
    let edge = mask(8 << random.u32(..5)) >> random.u32(..2);
    [0, u128::MAX, edge, edge.wrapping_add(1), random.u128(..), random.u128(..), random.u128(..128)]
        [random.usize(..7)]
}

fn arithmetic(name: &str, (width, natively): Native, a: u128, b: u128) -> Option<Case> {
    let (result, expected) = natively(name, a, b)?;
    let y = if a == b { "%x" } else { "%y" };
    let call = format!("@llvm.{name}.i{width}(i{width} %x, i{width} {y})");
    let line = match name {
        _ if name.ends_with("overflow") => {
            format!("%p = call {{ i{width}, i1 }} {call}; %z = extractvalue {{ i{width}, i1 }} %p, 1")
        }
        "umax" | "umin" | "ctpop" | "cttz" | "uadd.sat" | "usub.sat" | "ucmp.i8" => {
            format!("%z = call i{result} {call}")
        }
        _ => format!("%z = {} {name} i{width} %x, {y}", if result == 1 { "icmp" } else { "" }),
    };
    let operands = format!("%x = trunc i128 %a to i{width}; %y = trunc i128 %b to i{width}");
    Some((format!("{operands}; {line}; %r = zext i{result} %z to i128"), expected))
}

/// `llvm.fshl` on the two halves of `a`, and as a rotation of its low half. It shifts by `b`, and by amounts at the edges.
fn funnel_shifts(a: u128, b: u128) -> impl Iterator<Item = Case> {
    let amounts = [("%by", b as u32), ("0", 0), ("63", 63), ("64", 64)];
    amounts.into_iter().flat_map(move |(by, amount)| {
        let shifted = a << (amount % 64) >> 64;
        let rotated = (a as u64).rotate_left(amount).into();
        [("%high", shifted), ("%low", rotated)].map(|(first, expected)| {
            let lines = format!(
                "%x = lshr i128 %a, 64; %high = trunc i128 %x to i64; %low = trunc i128 %a to i64; %by = trunc i128 %b to i64; \
                 %z = call i64 @llvm.fshl.i64(i64 {first}, i64 %low, i64 {by}); %r = zext i64 %z to i128"
            );
            (lines, expected)
        })
    })
}

/// The instructions for casts, pairs, memory and control flow.
fn others(a: u128, b: u128, random: &mut Rng) -> Vec<Case> {
    let bytes = [a.to_le_bytes(), b.to_le_bytes()].concat();
    let [at, to, size] = [(); 3].map(|()| random.usize(..=16));
    let read = |change: &dyn Fn(&mut [u8])| {
        let mut bytes = bytes.clone();
        change(&mut bytes);
        bytes[at..at + 16].iter().rfold(0, |high, low| high << 8 | u128::from(*low))
    };
    let memory = |lines: &str| {
        format!(
            "%at = getelementptr i8, ptr %memory, i64 {at}; %to = getelementptr i8, ptr %memory, i64 {to}; {lines}; %r = load i128, ptr %at"
        )
    };
    let moved = format!("call void @llvm.memmove.p0.p0.i64(ptr %at, ptr %to, i64 {size}, i1 false)");
    let filled = format!(
        "%x = trunc i128 %b to i8; call void @llvm.memset.p0.i64(ptr %to, i8 %x, i64 {size}, i1 false)"
    );
    let stored = "%x = trunc i128 %b to i24; %y = zext i24 %x to i64; store i64 %y, ptr %to";
    let plain = [
        ("%x = trunc i128 %a to i8; %r = sext i8 %x to i128", a as i8 as u128),
        (
            "%x = inttoptr i128 %a to ptr; %y = getelementptr { i8, i32, i8 }, ptr %x, i32 -2; %r = ptrtoint ptr %y to i128",
            (a as u64).wrapping_sub(24).into(),
        ),
        (
            "%x = trunc i128 %a to i8; %y = zext i8 %x to i128; %c = icmp ult i128 %y, %b; %r = select i1 %c, i128 %y, i128 %b",
            (a & 255).min(b),
        ),
        (
            "%x = trunc i128 %a to i1; %y = trunc i128 %b to i1; %c = icmp eq i1 %x, %y; %r = zext i1 %c to i128",
            !(a ^ b) & 1,
        ),
        ("%x = xor i128 %a, %b; %r = xor i128 %x, %b", a),
        (
            "%p = call { i128, i1 } @llvm.uadd.with.overflow.i128(i128 %a, i128 %b); %r = extractvalue { i128, i1 } %p, 0",
            a.wrapping_add(b),
        ),
        (
            "%p = call { i8, i128 } @pair(i128 %b); %x = extractvalue { i8, i128 } %p, 1; %r = freeze i128 %x",
            b,
        ),
        (
            "%p = call ptr @malloc(i64 16); store i128 %a, ptr %p; %q = call ptr @realloc(ptr %p, i64 40); %r = load i128, ptr %q",
            a,
        ),
        (
            "%i = and i128 %a, 3; %p = getelementptr i8, ptr @table, i128 %i; %x = load i8, ptr %p; %r = zext i8 %x to i128",
            b"\\0\n\xfe"[a as usize & 3].into(),
        ),
        (
            "%i = and i128 %a, 3; switch i128 %i, label %on [; i128 0, label %low; i128 1, label %low; ]; low:; br label %on; on:; \
          %r = phi i128 [ %a, %start ], [ %b, %low ]",
            if a & 3 < 2 { b } else { a },
        ),
        (
            "br label %swap; swap:; %x = phi i128 [ %a, %start ], [ %r, %swap ]; %r = phi i128 [ %b, %start ], [ %x, %swap ]; \
          %c = phi i1 [ true, %start ], [ false, %swap ]; br i1 %c, label %swap, label %on; on:",
            a,
        ),
    ];
    let mut cases = plain.map(|(lines, expected)| (lines.into(), expected)).to_vec();
    cases.push((memory(&moved), read(&|it| it.copy_within(to..to + size, at))));
    cases.push((memory(&filled), read(&|it| it[to..to + size].fill(b as u8))));
    cases.push((
        memory(stored),
        read(&|it| it[to..to + 8].copy_from_slice(&(b as u64 & 0xff_ffff).to_le_bytes())),
    ));
    cases
}

/// The term for `%r` on the path that these inputs take.
fn execute(lines: &str, fixed: &[(&str, u128)], inputs: &Model, oracle: &mut Oracle) -> Result<Term> {
    let text = include_str!("self_test.ll").replace("; CASE", &lines.replace("; ", "\n  "));
    let module = Module::new(&text)?;
    let mut tree = Tree::new(Machine::new(&module, fixed)?);
    let mut results = Vec::new();
    while let Some(path) = tree.next(oracle)? {
        results.push(path.machine.records.first().map(|it| it.values[0]));
    }
    results[tree.path_of(inputs)?].context("the path has no result")
}
