//! Sequences of choices, from which states are built.

/// A sequence of choices. The same sequence always builds the same state. Sequences can be random, or
/// enumerated one after another.
#[derive(Debug)]
pub(crate) struct Choices {
    digits: Vec<u16>,
    /// `bounds[i]` is the number of values that `digits[i]` can take, for the choices made so far.
    bounds: Vec<u16>,
}

impl Choices {
    /// These choices, each taken modulo its bound. Further choices are 0.
    pub(crate) fn given(digits: Vec<u16>) -> Self {
        Self { digits, bounds: Vec::new() }
    }

    /// The first sequence of the enumeration.
    pub(crate) fn first() -> Self {
        Self::given(Vec::new())
    }

    /// The next choice among `bound` values.
    pub(crate) fn below(&mut self, bound: usize) -> usize {
        let place = self.bounds.len();
        let bound = u16::try_from(bound).expect("the bound fits into 16 bits");
        self.bounds.push(bound);
        if place == self.digits.len() {
            self.digits.push(0);
        }
        self.digits[place] %= bound;
        usize::from(self.digits[place])
    }

    pub(crate) fn flip(&mut self) -> bool {
        self.below(2) == 1
    }

    pub(crate) fn pick<T: Copy>(&mut self, options: &[T]) -> T {
        options[self.below(options.len())]
    }

    /// Moves on to the next sequence, like an odometer: raises the last digit that can be raised, and
    /// drops the digits after it. Returns false after the last sequence.
    pub(crate) fn turn(&mut self) -> bool {
        self.digits.truncate(self.bounds.len());
        while let (Some(digit), Some(bound)) = (self.digits.pop(), self.bounds.pop()) {
            if digit + 1 < bound {
                self.digits.push(digit + 1);
                self.bounds.clear();
                return true;
            }
        }
        false
    }
}

/// A tree of choices is enumerated completely, and each sequence once.
#[test]
fn every_sequence_is_enumerated_once() {
    let mut choices = Choices::first();
    let mut leaves = Vec::new();
    loop {
        let first = choices.below(3);
        let second = if first == 1 { choices.below(4) } else { 0 };
        leaves.push((first, second, choices.flip()));
        if !choices.turn() {
            break;
        }
    }
    let mut expected = Vec::new();
    for (first, seconds) in [(0, 1), (1, 4), (2, 1)] {
        for second in 0..seconds {
            expected.extend([(first, second, false), (first, second, true)]);
        }
    }
    assert_eq!(leaves, expected);
}
