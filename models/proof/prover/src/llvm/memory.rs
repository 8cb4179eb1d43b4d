//! Memory with concrete addresses and symbolic contents. Paths share an object until one of them writes to it.

use std::rc::Rc;

use anyhow::{Context, Result, ensure};

use super::UNDEFINED;
use super::module::{FIRST_GLOBAL, Module, OFFSET_BITS};
use crate::term::{Op, Term};

const MAX_OBJECT_BYTES: usize = 1 << 20;
const INVALID: &str = "the access is outside of any living object";

#[derive(Clone, Copy)]
pub(super) enum Byte {
    Constant(u8),
    /// A byte of a symbolic term.
    Part {
        id: u32,
        width: u8,
        index: u8,
    },
}

#[derive(Clone)]
pub(super) struct Memory<'a> {
    module: &'a Module<'a>,
    /// Numbers are never reused, and the null pointer has number 0.
    objects: Vec<Option<Rc<Vec<Byte>>>>,
}

impl<'a> Memory<'a> {
    pub(super) fn new(module: &'a Module<'a>) -> Self {
        Self { module, objects: vec![None] }
    }

    /// The address of a new object, which begins with these bytes.
    pub(super) fn allocate(&mut self, size: usize, mut bytes: Vec<Byte>) -> Result<usize> {
        ensure!(size <= MAX_OBJECT_BYTES, "an object of {size} bytes is too large");
        bytes.resize(size, Byte::Constant(UNDEFINED as u8));
        self.objects.push(Some(bytes.into()));
        Ok((self.objects.len() - 1) << OFFSET_BITS)
    }

    pub(super) fn free(&mut self, address: usize) -> Result<Rc<Vec<Byte>>> {
        let (object, offset) = split(address);
        self.objects.get_mut(object).filter(|_| offset == 0).and_then(Option::take).context(INVALID)
    }

    pub(super) fn read(&self, address: usize, size: usize) -> Result<Vec<Byte>> {
        let (object, offset) = split(address);
        let range = offset..offset.saturating_add(size);
        if size == 0 {
            return Ok(Vec::new());
        }
        if object >= FIRST_GLOBAL {
            let content = self.module.content(object)?;
            return Ok(content.get(range).context(INVALID)?.iter().copied().map(Byte::Constant).collect());
        }
        Ok(self.objects.get(object).and_then(|it| it.as_ref()?.get(range)).context(INVALID)?.to_vec())
    }

    pub(super) fn write(&mut self, address: usize, bytes: &[Byte]) -> Result<()> {
        if !bytes.is_empty() {
            self.place(address, bytes.len())?.copy_from_slice(bytes);
        }
        Ok(())
    }

    pub(super) fn load(&self, address: usize, width: u32) -> Result<Term> {
        let bytes = self.read(address, width.div_ceil(8) as usize)?;
        let runs = bytes.chunk_by(|low, high| match (low, high) {
            (Byte::Constant(_), Byte::Constant(_)) => true,
            (Byte::Part { id, index, .. }, Byte::Part { id: same, index: next, .. }) => {
                id == same && index + 1 == *next
            }
            _ => false,
        });
        let parts = runs.map(|run| match run[0] {
            Byte::Part { id, width, index } => {
                Term::Symbolic { id, width: width.into() }.extract(8 * u32::from(index), 8 * run.len() as u32)
            }
            Byte::Constant(_) => {
                let value =
                    run.iter().filter_map(Byte::value).rfold(0, |high, low| high << 8 | u128::from(low));
                Term::constant(8 * run.len() as u32, value)
            }
        });
        Ok(parts.reduce(|low, high| high.apply(Op::Concat, low)).context(INVALID)?.resize(width))
    }

    pub(super) fn store(&mut self, address: usize, value: Term) -> Result<()> {
        let value = value.resize(value.width().next_multiple_of(8));
        for (index, byte) in (0..).zip(self.place(address, value.width() as usize / 8)?) {
            *byte = match value {
                Term::Constant { value, .. } => Byte::Constant((value >> (8 * index)) as u8),
                Term::Symbolic { id, width } => Byte::Part { id, width: width as u8, index },
            };
        }
        Ok(())
    }

    pub(super) fn text(&self, address: usize, size: usize) -> Result<String> {
        let bytes = self.read(address, size)?.iter().map(Byte::value).collect::<Option<_>>();
        Ok(String::from_utf8(bytes.context("a name is symbolic")?)?)
    }

    fn place(&mut self, address: usize, size: usize) -> Result<&mut [Byte]> {
        let (object, offset) = split(address);
        ensure!(object < FIRST_GLOBAL, "a write to a global is not supported");
        let object = self.objects.get_mut(object).and_then(Option::as_mut).context(INVALID)?;
        Rc::make_mut(object).get_mut(offset..offset + size).context(INVALID)
    }
}

impl Byte {
    fn value(&self) -> Option<u8> {
        if let Self::Constant(value) = self { Some(*value) } else { None }
    }
}

fn split(address: usize) -> (usize, usize) {
    (address >> OFFSET_BITS, address % (1 << OFFSET_BITS))
}
