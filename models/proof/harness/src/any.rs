//! Inputs that can have any value.

use althing::{NodeId, NodeSet};

use crate::ties::Recorder;

/// Stores the input with this name and this many bits.
pub(crate) type Input = fn(&str, u32, &mut u128);
pub(crate) type Record = fn(&str, &str, &[u128]);

/// An input with this name is a new one each time that it is read. Any other may be read only once.
pub(crate) const ANSWER: &str = "answer";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[allow(
    unpredictable_function_pointer_comparisons,
    reason = "a machine must be comparable, but none is compared"
)]
pub(crate) struct Any {
    pub(crate) input: Input,
    pub(crate) record: Record,
}

/// The value at an index, or the last one. The values are also the patterns of a `match`, so a variant or a field that
/// is missing does not compile.
macro_rules! one_of {
    ($index:expr, [$($case:tt),+ $(,)?]) => {{
        let cases = [$($case),+];
        let chosen = cases[usize::min($index, cases.len() - 1)].clone();
        #[allow(unused, reason = "only the exhaustiveness matters")]
        match &chosen {
            $($case => {})+
        }
        chosen
    }};
}
pub(crate) use one_of;

/// Like `one_of`, but lets the compiler select the value without a branch, so that paths split only where the code looks.
/// The highest set bit of the index chooses, because the compiler would turn comparisons into a jump table. For a large
/// value, use it in a function that is never inlined.
macro_rules! any_of {
    ($index:expr, [$($case:tt),+ $(,)?]) => {{
        let index = $index;
        let cases = [$($case),+];
        let chosen = (0..).zip(cases).fold(cases[0], |chosen, (place, case)| if index >> place & 1 == 1 { case } else { chosen });
        #[allow(unused, reason = "only the exhaustiveness matters")]
        match chosen {
            $($case => {})+
        }
        chosen
    }};
}
pub(crate) use any_of;

impl Any {
    fn bits(&self, name: &str, width: u32) -> u128 {
        let mut value = 0;
        (self.input)(name, width, &mut value);
        value
    }

    pub(crate) fn flag(&self, name: &str) -> bool {
        self.bits(name, 1) == 1
    }

    pub(crate) fn choice(&self, name: &str) -> usize {
        self.byte(name).into()
    }

    pub(crate) fn byte(&self, name: &str) -> u8 {
        self.bits(name, u8::BITS) as u8
    }

    pub(crate) fn small_number(&self, name: &str) -> u32 {
        self.bits(name, u32::BITS) as u32
    }

    pub(crate) fn number(&self, name: &str) -> u64 {
        self.bits(name, u64::BITS) as u64
    }

    pub(crate) fn node(&self, name: &str) -> NodeId {
        NodeId::outside(self.small_number(name))
    }

    pub(crate) fn nodes(&self, name: &str) -> NodeSet {
        NodeSet::from_bits(self.bits(name, u128::BITS))
    }
}

impl Recorder for Any {
    fn record(&mut self, verb: &'static str, name: &'static str, values: &[u128]) {
        (self.record)(verb, name, values);
    }
}

/// The inputs whose names have this prefix.
pub(crate) struct Part<'a>(pub(crate) &'a Any, pub(crate) &'a str);

impl Part<'_> {
    pub(crate) fn get<T>(&self, read: fn(&Any, &str) -> T, name: &str) -> T {
        read(self.0, &(String::from(self.1) + name))
    }

    pub(crate) fn number(&self, name: &str) -> u64 {
        self.get(Any::number, name)
    }

    pub(crate) fn small_number(&self, name: &str) -> u32 {
        self.get(Any::small_number, name)
    }

    pub(crate) fn flag(&self, name: &str) -> bool {
        self.get(Any::flag, name)
    }
}
