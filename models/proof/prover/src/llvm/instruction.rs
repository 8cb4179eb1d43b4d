//! Decodes the instructions of a function.

use anyhow::{Context, Result, bail, ensure};
use rustc_hash::FxHashMap;

use super::arithmetic::{Operation, operation};
use super::module::Module;
use super::tokens::{Tokens, Type};
use crate::term::Term;

/// Intrinsics that only inform the optimiser.
const HINTS: [&str; 3] = ["@llvm.lifetime.", "@llvm.assume", "@llvm.experimental.noalias.scope.decl"];

/// The number of a register or of a block.
pub(super) type Slot = usize;

pub(super) struct Function<'a> {
    pub(super) name: &'a str,
    /// They have the first slots.
    pub(super) parameters: usize,
    pub(super) slots: usize,
    pub(super) lines: Vec<Line<'a>>,
    /// The first line of each block.
    pub(super) blocks: FxHashMap<Slot, usize>,
}

pub(super) struct Line<'a> {
    pub(super) text: &'a str,
    pub(super) block: Slot,
    pub(super) result: Option<Slot>,
    pub(super) instruction: Instruction<'a>,
}

/// rustc keeps no larger aggregate than a pair in a register.
#[derive(Clone, Copy)]
pub(super) enum Value {
    Scalar(Term),
    Pair([Term; 2]),
}

#[derive(Clone, Copy)]
pub(super) enum Operand {
    Register(Slot),
    Constant(Value),
}

pub(super) enum Instruction<'a> {
    Binary(Operation, Operand, Operand),
    /// The result and the flag.
    WithOverflow([Operation; 2], Operand, Operand),
    Cast {
        value: Operand,
        width: u32,
        is_signed: bool,
    },
    Freeze(Operand),
    Select([Operand; 3]),
    Extract(Operand, usize),
    Insert(Operand, Operand, usize),
    Alloca(usize),
    Load(u32, Operand),
    Store {
        value: Operand,
        address: Operand,
    },
    Offset {
        base: Operand,
        index: Operand,
        stride: usize,
    },
    Phi(Vec<(Slot, Operand)>),
    Jump(Slot),
    Switch {
        value: Operand,
        cases: Vec<(Operand, Slot)>,
        default: Slot,
    },
    Call(&'a str, Vec<Operand>),
    CallPointer(Operand, Vec<Operand>),
    Return(Option<Operand>),
    Hint,
    Unreachable,
    /// It is an error only if a path comes here.
    Unsupported(String),
}

struct Decoder<'a, 'm> {
    module: &'m Module<'a>,
    slots: FxHashMap<String, Slot>,
}

impl<'a> Function<'a> {
    /// The text begins with the function's name.
    pub(super) fn decode(module: &Module<'a>, text: &'a str) -> Result<Self> {
        let mut decoder = Decoder { module, slots: FxHashMap::default() };
        let (head, mut rest) = text.split_once('\n').context("it has no body")?;
        let mut head = Tokens::new(head);
        let name = head.next()?;
        head.expect("(")?;
        let parameters = head.list(")", |it| decoder.typed(it))?.len();
        // A first block without a label has the next free number.
        let numbered = decoder.slots.keys().filter(|it| it.parse::<u32>().is_ok()).count();
        let mut block = decoder.slot(&numbered.to_string());
        let mut lines = Vec::new();
        let mut blocks = FxHashMap::default();
        while !rest.is_empty() {
            let cases = if rest.starts_with("  switch ") { rest.find("  ]").unwrap_or(0) } else { 0 };
            let (text, after) =
                rest.split_at(rest[cases..].find('\n').map_or(rest.len(), |end| cases + end + 1));
            rest = after;
            let mut tokens = Tokens::new(text);
            if let Some(label) = tokens.peek().strip_suffix(':') {
                block = decoder.slot(label);
                blocks.insert(block, lines.len());
            } else if !tokens.peek().is_empty() && !tokens.peek().starts_with("#dbg_") {
                let result = tokens.peek().strip_prefix('%').map(|name| decoder.slot(name));
                if result.is_some() {
                    tokens.next()?;
                    tokens.expect("=")?;
                }
                let decoded = decoder.instruction(&mut tokens).and_then(|it| tokens.finish().map(|()| it));
                let instruction = decoded.unwrap_or_else(|error| Instruction::Unsupported(error.to_string()));
                lines.push(Line { text: text.trim(), block, result, instruction });
            }
        }
        Ok(Self { name, parameters, slots: decoder.slots.len(), lines, blocks })
    }
}

impl<'a> Decoder<'a, '_> {
    fn instruction(&mut self, tokens: &mut Tokens<'a>) -> Result<Instruction<'a>> {
        tokens.eat("icmp");
        Ok(match tokens.next()? {
            name if let Some(operation) = operation(name) => {
                let kind = self.module.read_type(tokens)?;
                let left = self.operand(&kind, tokens)?;
                tokens.expect(",")?;
                Instruction::Binary(operation, left, self.operand(&kind, tokens)?)
            }
            name @ ("trunc" | "zext" | "sext" | "ptrtoint" | "inttoptr") => {
                let value = self.typed(tokens)?;
                tokens.expect("to")?;
                Instruction::Cast {
                    value,
                    width: self.module.read_type(tokens)?.width()?,
                    is_signed: name == "sext",
                }
            }
            "freeze" => Instruction::Freeze(self.typed(tokens)?),
            "select" => {
                Instruction::Select([self.typed(tokens)?, self.further(tokens)?, self.further(tokens)?])
            }
            "extractvalue" => Instruction::Extract(self.typed(tokens)?, field(tokens)?),
            "insertvalue" => Instruction::Insert(self.typed(tokens)?, self.further(tokens)?, field(tokens)?),
            "alloca" => Instruction::Alloca(self.module.read_type(tokens)?.layout().0),
            "load" => Instruction::Load(self.module.read_type(tokens)?.width()?, self.further(tokens)?),
            "store" => Instruction::Store { value: self.typed(tokens)?, address: self.further(tokens)? },
            "getelementptr" => {
                let stride = self.module.read_type(tokens)?.layout().0;
                Instruction::Offset { stride, base: self.further(tokens)?, index: self.further(tokens)? }
            }
            "phi" => self.phi(tokens)?,
            "br" if tokens.eat("label") => Instruction::Jump(self.local(tokens)?),
            "br" => Instruction::Switch {
                value: self.typed(tokens)?,
                cases: vec![(Operand::Constant(Value::Scalar(Term::TRUE)), self.label(tokens)?)],
                default: self.label(tokens)?,
            },
            "switch" => {
                let value = self.typed(tokens)?;
                let default = self.label(tokens)?;
                let mut cases = Vec::new();
                tokens.expect("[")?;
                while !tokens.eat("]") {
                    cases.push((self.typed(tokens)?, self.label(tokens)?));
                }
                Instruction::Switch { value, cases, default }
            }
            "call" => self.call(tokens)?,
            "ret" if tokens.eat("void") => Instruction::Return(None),
            "ret" => Instruction::Return(Some(self.typed(tokens)?)),
            "unreachable" => Instruction::Unreachable,
            name => bail!("the instruction `{name}` is not supported"),
        })
    }

    fn phi(&mut self, tokens: &mut Tokens<'a>) -> Result<Instruction<'a>> {
        let kind = self.module.read_type(tokens)?;
        let mut sources = Vec::new();
        while sources.is_empty() || tokens.has_more() {
            tokens.expect("[")?;
            let value = self.operand(&kind, tokens)?;
            tokens.expect(",")?;
            sources.push((self.local(tokens)?, value));
            tokens.expect("]")?;
        }
        Ok(Instruction::Phi(sources))
    }

    fn call(&mut self, tokens: &mut Tokens<'a>) -> Result<Instruction<'a>> {
        tokens.eat("fastcc");
        tokens.skip_attributes()?;
        if !tokens.eat("void") {
            self.module.read_type(tokens)?;
        }
        let callee = tokens.next()?;
        ensure!(callee.starts_with(['@', '%']), "a call of `{callee}` is not supported");
        tokens.expect("(")?;
        if HINTS.iter().any(|hint| callee.starts_with(hint)) {
            *tokens = Tokens::new("");
            return Ok(Instruction::Hint);
        }
        let arguments = tokens.list(")", |it| self.typed(it))?;
        if let Some(register) = callee.strip_prefix('%') {
            return Ok(Instruction::CallPointer(Operand::Register(self.slot(register)), arguments));
        }
        let name = callee.strip_prefix("@llvm.").and_then(|it| it.rsplit_once('.')).unwrap_or_default().0;
        let wrapping = name.strip_suffix(".with.overflow").and_then(|it| operation(&it[1..]));
        Ok(match (operation(name), wrapping, &arguments[..]) {
            (Some(flag), Some(result), &[left, right]) => {
                Instruction::WithOverflow([result, flag], left, right)
            }
            (Some(operation), None, &[left, right]) => Instruction::Binary(operation, left, right),
            (Some(operation), None, &[only]) => Instruction::Binary(operation, only, only),
            _ => Instruction::Call(callee, arguments),
        })
    }

    /// An operand with its type.
    fn typed(&mut self, tokens: &mut Tokens<'a>) -> Result<Operand> {
        let kind = self.module.read_type(tokens)?;
        tokens.skip_attributes()?;
        self.operand(&kind, tokens)
    }

    /// The same after a comma.
    fn further(&mut self, tokens: &mut Tokens<'a>) -> Result<Operand> {
        tokens.expect(",")?;
        self.typed(tokens)
    }

    fn operand(&mut self, kind: &Type, tokens: &mut Tokens<'a>) -> Result<Operand> {
        if tokens.peek().starts_with('%') {
            return Ok(Operand::Register(self.local(tokens)?));
        }
        let module = self.module;
        let Type::Struct { fields, .. } = kind else {
            return Ok(Operand::Constant(Value::Scalar(module.constant(kind.width()?, tokens)?)));
        };
        let values = match tokens.next()? {
            "{" => tokens.list("}", |it| module.constant(module.read_type(it)?.width()?, it))?,
            all => fields
                .iter()
                .map(|it| module.constant(it.width()?, &mut Tokens::new(all)))
                .collect::<Result<_>>()?,
        };
        Ok(Operand::Constant(Value::Pair(values.try_into().ok().context("only pairs are supported")?)))
    }

    fn label(&mut self, tokens: &mut Tokens<'a>) -> Result<Slot> {
        tokens.expect(",")?;
        tokens.expect("label")?;
        self.local(tokens)
    }

    fn local(&mut self, tokens: &mut Tokens<'a>) -> Result<Slot> {
        Ok(self.slot(tokens.next()?.strip_prefix('%').context("expected a register or a label")?))
    }

    fn slot(&mut self, name: &str) -> Slot {
        let next = self.slots.len();
        *self.slots.entry(name.into()).or_insert(next)
    }
}

fn field(tokens: &mut Tokens<'_>) -> Result<usize> {
    tokens.expect(",")?;
    tokens.next()?.parse().ok().filter(|index| *index < 2).context("only pairs are supported")
}
