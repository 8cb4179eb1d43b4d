//! Named limits on the size of a model, such as `nodes=3,terms=2,crashes=1`.
//!
//! A model declares its bounds with [`bounds!`](crate::bounds!). In code they are the fields of a
//! struct, so a wrong name does not compile. On the command line they are written as `KEY=N`.
//!
//! ```
//! use althing_check::bounds::{Key, NamedBounds as _};
//!
//! althing_check::bounds! {
//!     /// How large the model is.
//!     pub struct Bounds {
//!         nodes: u8 = Key::new("servers", 1, 9, 3),
//!         pre_vote: bool = Key::new("1: pre-vote is on", 0, 1, 0),
//!     }
//! }
//!
//! let five = Bounds { nodes: 5, ..Bounds::DEFAULT };
//! assert_eq!(five.text(), "nodes=5,pre_vote=0");
//! assert_eq!(Bounds::DEFAULT.parse("nodes=5"), Ok(five));
//! ```

/// The name, meaning and range of a bound.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Key {
    /// Its name on the command line.
    pub name: &'static str,
    /// What it limits, in a few words.
    pub about: &'static str,
    /// The smallest value that is allowed.
    pub min: u64,
    /// The largest value that is allowed.
    pub max: u64,
    /// The default value.
    pub default: u64,
}

impl Key {
    /// A key with this meaning, range and default. It gets the name of its field.
    pub const fn new(about: &'static str, min: u64, max: u64, default: u64) -> Self {
        Self { name: "", about, min, max, default }
    }

    /// The same key with this name.
    #[must_use]
    pub const fn named(self, name: &'static str) -> Self {
        Self { name, ..self }
    }
}

/// The bounds of a model. [`bounds!`](crate::bounds!) implements this.
pub trait NamedBounds: Copy + Default + Send + Sync + 'static {
    /// The keys, in the order of the fields.
    fn keys() -> &'static [Key];

    /// The values, in the order of the keys.
    fn numbers(&self) -> Vec<u64>;

    /// Sets the bound with this name. The value must be in its range.
    fn set(&mut self, name: &str, value: u64);

    /// All bounds as text, such as `nodes=3,terms=2`.
    fn text(&self) -> String {
        format_bounds(Self::keys(), &self.numbers())
    }

    /// Changes the bounds that are named in a text such as `nodes=5,terms=1`.
    ///
    /// # Errors
    /// [`BoundsError`] if a bound does not exist, or its value is not allowed.
    fn parse(mut self, text: &str) -> Result<Self, BoundsError> {
        for pair in text.split(',').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let known = || Self::keys().iter().map(|key| key.name).collect();
            let key = Self::keys().iter().find(|key| key.name == name);
            let key = key.ok_or_else(|| BoundsError::Unknown { key: name.to_owned(), known: known() })?;
            let number = value.parse();
            let number = number
                .map_err(|_| BoundsError::NotANumber { key: name.to_owned(), value: value.to_owned() })?;
            if !(key.min..=key.max).contains(&number) {
                return Err(BoundsError::OutOfRange { key, value: number });
            }
            self.set(name, number);
        }
        Ok(self)
    }
}

/// A program formats the bounds of all its profiles and mutants whenever it starts. This function is not generic, so that
/// it is optimised with the kit.
fn format_bounds(keys: &[Key], values: &[u64]) -> String {
    let mut text = String::new();
    for (key, value) in keys.iter().zip(values) {
        let separator = if text.is_empty() { "" } else { "," };
        text.extend([separator, key.name, "=", &value.to_string()]);
    }
    text
}

/// A type that a bound can have.
pub trait Number {
    /// Converts a number that is in range.
    fn of(number: u64) -> Self;
}

impl Number for bool {
    fn of(number: u64) -> Self {
        number != 0
    }
}

impl Number for u8 {
    fn of(number: u64) -> Self {
        Self::try_from(number).unwrap_or(Self::MAX)
    }
}

impl Number for u64 {
    fn of(number: u64) -> Self {
        number
    }
}

/// Declares the bounds of a model: see [`bounds`](mod@crate::bounds).
#[macro_export]
macro_rules! bounds {
    (
        $(#[$about:meta])*
        $vis:vis struct $Bounds:ident { $($field:ident: $type:ident = $key:expr,)* }
    ) => {
        $(#[$about])*
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        $vis struct $Bounds {
            $(
                #[doc = concat!("The bound `", stringify!($field), "`: see [`Self::KEYS`].")]
                $vis $field: $type,
            )*
        }

        impl $Bounds {
            /// The name, meaning and range of each bound.
            $vis const KEYS: &'static [$crate::bounds::Key] = &[$($key.named(stringify!($field))),*];

            /// The default of each bound.
            $vis const DEFAULT: Self = Self { $($field: $crate::bounds!(@default $type, $key)),* };
        }

        impl Default for $Bounds {
            fn default() -> Self {
                Self::DEFAULT
            }
        }

        impl $crate::bounds::NamedBounds for $Bounds {
            fn keys() -> &'static [$crate::bounds::Key] {
                Self::KEYS
            }

            fn numbers(&self) -> Vec<u64> {
                vec![$(u64::from(self.$field)),*]
            }

            fn set(&mut self, name: &str, value: u64) {
                match name {
                    $(stringify!($field) => self.$field = $crate::bounds::Number::of(value),)*
                    _ => {}
                }
            }
        }
    };
    (@default bool, $key:expr) => { $key.default == 1 };
    (@default $type:ident, $key:expr) => { $key.default as $type };
}

/// Why bounds are invalid.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum BoundsError {
    /// There is no bound with this name.
    #[error("unknown bound `{key}`; this model has {}", names(.known))]
    Unknown {
        /// The name that was given.
        key: String,
        /// The bounds that exist.
        known: Vec<&'static str>,
    },
    /// The value is not a number.
    #[error("bound `{key}` needs a number, as in `{key}=N`, not `{value}`")]
    NotANumber {
        /// The bound.
        key: String,
        /// The value that was given.
        value: String,
    },
    /// The value is too small or too large.
    #[error("bound `{}={value}` is out of range: it can be {} to {} ({})", .key.name, .key.min, .key.max, .key.about)]
    OutOfRange {
        /// The bound.
        key: &'static Key,
        /// The value that was given.
        value: u64,
    },
    /// The values cannot be combined.
    #[error("{0}")]
    Contradiction(&'static str),
    /// The model would be too large.
    #[error("{0}")]
    TooLarge(String),
}

pub(crate) fn names(known: &[&str]) -> String {
    if known.is_empty() { "none".into() } else { known.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    crate::bounds! {
        struct Bounds {
            nodes: u8 = Key::new("servers", 1, 9, 3),
            terms: u64 = Key::new("terms", 0, 5, 2),
        }
    }

    #[test]
    fn printed_bounds_can_be_parsed() {
        let bounds = Bounds::DEFAULT.parse("terms=4").expect("in range");
        assert_eq!(bounds.text(), "nodes=3,terms=4");
        assert_eq!(Bounds::DEFAULT.parse(&bounds.text()), Ok(bounds));
    }

    #[test]
    fn errors_name_the_bound_and_the_choices() {
        let refused = |text| Bounds::DEFAULT.parse(text).expect_err("refused").to_string();
        assert_eq!(refused("node=3"), "unknown bound `node`; this model has nodes, terms");
        assert_eq!(refused("nodes"), "bound `nodes` needs a number, as in `nodes=N`, not ``");
        assert_eq!(refused("nodes=x"), "bound `nodes` needs a number, as in `nodes=N`, not `x`");
        assert_eq!(refused("nodes=10"), "bound `nodes=10` is out of range: it can be 1 to 9 (servers)");
    }
}
