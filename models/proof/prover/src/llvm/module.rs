//! Finds the functions and constants of a module, and decodes each when it is first needed.

use std::cell::RefCell;
use std::rc::Rc;

use anyhow::{Context, Result, bail, ensure};
use rustc_hash::FxHashMap;

use super::UNDEFINED;
use super::instruction::Function;
use super::tokens::{Tokens, Type};
use crate::term::Term;

/// An address is the number of an object, and then an offset of this many bits.
pub(super) const OFFSET_BITS: u32 = 32;
/// The objects from this number on are the module's globals.
pub(super) const FIRST_GLOBAL: usize = 1 << 24;

pub(crate) struct Module<'a> {
    /// The text of each function.
    bodies: FxHashMap<&'a str, &'a str>,
    /// The definitions of globals and of named types.
    definitions: FxHashMap<&'a str, &'a str>,
    functions: RefCell<FxHashMap<&'a str, Rc<Function<'a>>>>,
    /// The globals whose addresses were taken.
    globals: RefCell<Vec<&'a str>>,
    contents: RefCell<FxHashMap<usize, Rc<[u8]>>>,
}

impl<'a> Module<'a> {
    pub(crate) fn new(text: &'a str) -> Result<Self> {
        let layout = text.lines().find_map(|line| line.strip_prefix("target datalayout = \""));
        let is_known =
            |it: &str| it.starts_with("e-") && it.contains("i64:64-i128:128") && !it.contains("-p:");
        ensure!(layout.is_none_or(is_known), "only little-endian targets of 64 bits are supported");
        let mut bodies = FxHashMap::default();
        for part in text.split("\ndefine ").skip(1) {
            let (body, _) = part.split_once("\n}").context("a function has no end")?;
            let body = &body[body.find('@').context("a function has no name")?..];
            bodies.insert(Tokens::new(body.lines().next().unwrap_or_default()).peek(), body);
        }
        let definitions = text.lines().filter(|line| line.starts_with(['@', '%']));
        let definitions = definitions.filter_map(|line| line.split_once(" = ")).collect();
        Ok(Self {
            bodies,
            definitions,
            functions: RefCell::default(),
            globals: RefCell::default(),
            contents: RefCell::default(),
        })
    }

    /// The only function whose mangled name contains this.
    pub(super) fn find(&self, part: &str) -> Result<Rc<Function<'a>>> {
        match self.bodies.keys().filter(|name| name.contains(part)).collect::<Vec<_>>()[..] {
            [name] => self.function(name),
            ref names => bail!("{} functions are called {part}", names.len()),
        }
    }

    pub(super) fn function(&self, name: &'a str) -> Result<Rc<Function<'a>>> {
        if let Some(known) = self.functions.borrow().get(name) {
            return Ok(known.clone());
        }
        let body = self.bodies.get(name).with_context(|| format!("the function {name} is not supported"))?;
        let function =
            Rc::new(Function::decode(self, body).with_context(|| format!("in the head of {name}"))?);
        self.functions.borrow_mut().insert(name, function.clone());
        Ok(function)
    }

    pub(super) fn read_type(&self, tokens: &mut Tokens<'a>) -> Result<Type> {
        tokens.read_type(&|name| self.definition(name))
    }

    /// Reads a constant integer or pointer.
    pub(super) fn constant(&self, width: u32, tokens: &mut Tokens<'a>) -> Result<Term> {
        Ok(Term::constant(width, self.number(tokens)?))
    }

    fn number(&self, tokens: &mut Tokens<'a>) -> Result<u128> {
        Ok(match tokens.next()? {
            "true" => 1,
            "false" | "null" | "zeroinitializer" => 0,
            "undef" | "poison" => UNDEFINED,
            "inttoptr" => {
                ["(", "i64"].into_iter().try_for_each(|it| tokens.expect(it))?;
                let address = self.number(tokens)?;
                tokens.close()?;
                address
            }
            name if name.starts_with('@') => {
                let mut globals = self.globals.borrow_mut();
                let index = globals.iter().position(|it| *it == name).unwrap_or(globals.len());
                if index == globals.len() {
                    globals.push(name);
                }
                ((FIRST_GLOBAL + index) as u128) << OFFSET_BITS
            }
            digits => digits.parse::<i128>().with_context(|| format!("`{digits}` is not supported"))? as u128,
        })
    }

    /// The bytes of a global. One that can change would be state that no harness sees.
    pub(super) fn content(&self, object: usize) -> Result<Rc<[u8]>> {
        if let Some(known) = self.contents.borrow().get(&object) {
            return Ok(known.clone());
        }
        let name = *self.globals.borrow().get(object - FIRST_GLOBAL).context("the address is invalid")?;
        let mut tokens = Tokens::new(self.definition(name)?);
        while ["private", "internal", "unnamed_addr"].iter().any(|it| tokens.eat(it)) {}
        ensure!(tokens.eat("constant"), "{name} is not a constant");
        let bytes = Rc::<[u8]>::from(self.bytes(&mut tokens)?);
        self.contents.borrow_mut().insert(object, bytes.clone());
        Ok(bytes)
    }

    fn bytes(&self, tokens: &mut Tokens<'a>) -> Result<Vec<u8>> {
        let kind = self.read_type(tokens)?;
        let size = kind.layout().0;
        let bytes = match kind {
            Type::Integer(_) => self.number(tokens)?.to_le_bytes()[..size].to_vec(),
            _ if tokens.eat("[") => tokens.list("]", |it| self.bytes(it))?.concat(),
            _ if tokens.eat("<") && tokens.eat("{") => {
                let fields = tokens.list("}", |it| self.bytes(it))?;
                tokens.expect(">")?;
                fields.concat()
            }
            _ if tokens.peek().starts_with("c\"") => unescape(tokens.next()?[1..].trim_matches('"'))?,
            _ => vec![self.number(tokens)? as u8; size],
        };
        ensure!(bytes.len() == size, "a constant has the wrong size");
        Ok(bytes)
    }

    fn definition(&self, name: &str) -> Result<&'a str> {
        self.definitions.get(name).copied().with_context(|| format!("{name} is not defined"))
    }
}

fn unescape(text: &str) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    for (index, part) in text.replace(r"\\", r"\5C").split('\\').enumerate() {
        let (digits, plain) =
            part.split_at_checked(if index == 0 { 0 } else { 2 }).context("an escape is cut off")?;
        if index > 0 {
            bytes.push(u8::from_str_radix(digits, 16)?);
        }
        bytes.extend(plain.bytes());
    }
    Ok(bytes)
}
