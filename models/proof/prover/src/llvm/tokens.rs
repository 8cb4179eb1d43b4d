//! Reads the tokens and the types in a line of LLVM IR.

use anyhow::{Context, Result, bail, ensure};

use super::POINTER_BITS;

const PUNCTUATION: &str = "()[]{}<>,=";
/// These flags never change a defined result.
const FLAGS: [&str; 10] =
    ["nuw", "nsw", "exact", "disjoint", "samesign", "nneg", "inbounds", "nusw", "tail", "notail"];

pub(super) struct Tokens<'a> {
    /// The next one is the last.
    reversed: Vec<&'a str>,
}

#[derive(Clone)]
pub(super) enum Type {
    /// Pointers are integers, too.
    Integer(u32),
    Array(usize, Box<Type>),
    Struct {
        fields: Vec<Type>,
        is_packed: bool,
    },
}

impl<'a> Tokens<'a> {
    pub(super) fn new(line: &'a str) -> Self {
        let mut reversed = Vec::new();
        let mut rest = line.trim_start();
        while !rest.is_empty() && !rest.starts_with(';') {
            let mut is_quoted = false;
            let ends = |it: char| {
                is_quoted ^= it == '"';
                !is_quoted && (it.is_whitespace() || PUNCTUATION.contains(it))
            };
            let (token, after) = rest.split_at(rest.find(ends).unwrap_or(rest.len()).max(1));
            reversed.extend(Some(token).filter(|it| !FLAGS.contains(it)));
            rest = after.trim_start();
        }
        reversed.reverse();
        Self { reversed }
    }

    /// The next token, or nothing at the end.
    pub(super) fn peek(&self) -> &'a str {
        self.reversed.last().copied().unwrap_or_default()
    }

    pub(super) fn next(&mut self) -> Result<&'a str> {
        self.reversed.pop().context("the line ends early")
    }

    pub(super) fn eat(&mut self, token: &str) -> bool {
        self.reversed.pop_if(|it| *it == token).is_some()
    }

    pub(super) fn expect(&mut self, token: &str) -> Result<()> {
        ensure!(self.eat(token), "expected `{token}`, not `{}`", self.peek());
        Ok(())
    }

    /// Takes a comma if another operand follows it, and not an alignment or metadata.
    pub(super) fn has_more(&mut self) -> bool {
        matches!(self.reversed[..], [.., next, ","] if next != "align" && !next.starts_with('!'))
            && self.eat(",")
    }

    /// Fails if an operand is left.
    pub(super) fn finish(&mut self) -> Result<()> {
        while self.peek().starts_with('#') {
            self.next()?;
        }
        ensure!(!self.has_more() && matches!(self.peek(), "" | ","), "`{}` is unexpected", self.peek());
        Ok(())
    }

    /// Skips the attributes of a parameter. An unknown one, such as `byval`, stays and causes an error.
    pub(super) fn skip_attributes(&mut self) -> Result<()> {
        loop {
            match self.peek() {
                "noundef" | "nonnull" | "noalias" | "readonly" | "readnone" | "writeonly" | "writable"
                | "zeroext" | "signext" | "returned" | "dead_on_unwind" | "dead_on_return" | "allocptr"
                | "allocalign" | "nofree" => {
                    self.next()?;
                }
                "align" => self.reversed.truncate(self.reversed.len().saturating_sub(2)),
                "dereferenceable"
                | "dereferenceable_or_null"
                | "captures"
                | "range"
                | "sret"
                | "initializes" => {
                    self.next()?;
                    self.expect("(")?;
                    self.close()?;
                }
                _ => return Ok(()),
            }
        }
    }

    /// Skips to the end of the open parenthesis.
    pub(super) fn close(&mut self) -> Result<()> {
        while !self.eat(")") {
            if self.next()? == "(" {
                self.close()?;
            }
        }
        Ok(())
    }

    /// Reads items with commas between them, and the closing token.
    pub(super) fn list<T>(
        &mut self,
        end: &str,
        mut item: impl FnMut(&mut Self) -> Result<T>,
    ) -> Result<Vec<T>> {
        let mut items = Vec::new();
        while !self.eat(end) {
            if !items.is_empty() {
                self.expect(",")?;
            }
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// `named` gives the definitions of named types.
    pub(super) fn read_type(&mut self, named: &dyn Fn(&str) -> Result<&'a str>) -> Result<Type> {
        Ok(match self.next()? {
            "ptr" => Type::Integer(POINTER_BITS),
            "[" => {
                let count = self.next()?.parse()?;
                self.expect("x")?;
                let item = self.read_type(named)?;
                self.expect("]")?;
                Type::Array(count, item.into())
            }
            "{" => Type::Struct { fields: self.list("}", |it| it.read_type(named))?, is_packed: false },
            "<" if self.eat("{") => {
                let fields = self.list("}", |it| it.read_type(named))?;
                self.expect(">")?;
                Type::Struct { fields, is_packed: true }
            }
            name if name.starts_with('%') => {
                let mut definition = Self::new(named(name)?);
                definition.expect("type")?;
                definition.read_type(named)?
            }
            name if let Some(Ok(width @ 1..=128)) = name.strip_prefix('i').map(str::parse) => {
                Type::Integer(width)
            }
            name => bail!("the type `{name}` is not supported"),
        })
    }
}

impl Type {
    pub(super) fn width(&self) -> Result<u32> {
        let Self::Integer(width) = self else { bail!("an aggregate is not supported here") };
        Ok(*width)
    }

    /// Its size and its alignment in bytes.
    pub(super) fn layout(&self) -> (usize, usize) {
        match self {
            Self::Integer(width) => {
                let size = width.div_ceil(8).next_power_of_two() as usize;
                (size, size)
            }
            Self::Array(count, item) => (count * item.layout().0, item.layout().1),
            Self::Struct { fields, is_packed } => {
                let mut end = 0_usize;
                let mut largest = 1;
                for (size, alignment) in fields.iter().map(Self::layout) {
                    let alignment = if *is_packed { 1 } else { alignment };
                    end = end.next_multiple_of(alignment) + size;
                    largest = largest.max(alignment);
                }
                (end.next_multiple_of(largest), largest)
            }
        }
    }
}
