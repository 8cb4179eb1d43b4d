//! The seeds to walk.

/// Seeds in ascending order, with the same distance from one to the next.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Seeds {
    first: u64,
    end: u64,
}

/// One part of several, such as `2/5`. The first part is 1.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Shard {
    part: u64,
    of: u64,
}

impl Seeds {
    /// Reads `A..B`, which ends before `B`, or a single seed.
    pub(crate) fn parse(text: &str) -> Result<Self, &'static str> {
        let error = "expected a range such as 0..100, which ends with 99, or a single seed";
        let number = |text: &str| text.parse::<u64>().map_err(|_| error);
        let (first, end) = match text.split_once("..") {
            Some((first, end)) => (number(first)?, number(end)?),
            None => (number(text)?, number(text)?.checked_add(1).ok_or(error)?),
        };
        if first < end { Ok(Self { first, end }) } else { Err("the range is empty") }
    }

    pub(crate) fn first(self) -> u64 {
        self.first
    }

    /// How many of them belong to this part.
    pub(crate) fn count(self, shard: Shard) -> u64 {
        (self.end - self.first).saturating_sub(shard.part - 1).div_ceil(shard.of)
    }

    /// The seed with this index in this part.
    pub(crate) fn get(self, shard: Shard, index: u64) -> u64 {
        self.first + shard.part - 1 + index * shard.of
    }
}

impl Shard {
    /// Reads `I/N`.
    pub(crate) fn parse(text: &str) -> Result<Self, &'static str> {
        let parts = text.split_once('/').and_then(|(part, of)| Some((part.parse().ok()?, of.parse().ok()?)));
        let shard = parts.map(|(part, of)| Self { part, of });
        shard
            .filter(|it| (1..=it.of).contains(&it.part))
            .ok_or("expected a part such as 2/5, from 1/5 to 5/5")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seeds(seeds: &str, shard: &str) -> Vec<u64> {
        let (seeds, shard) = (Seeds::parse(seeds).expect("seeds"), Shard::parse(shard).expect("a shard"));
        (0..seeds.count(shard)).map(|index| seeds.get(shard, index)).collect()
    }

    #[test]
    fn each_seed_belongs_to_exactly_one_shard() {
        assert_eq!(seeds("17", "1/1"), [17]);
        assert_eq!(seeds("3..6", "1/1"), [3, 4, 5]);
        assert_eq!(seeds("10..22", "2/5"), [11, 16, 21]);
        assert!(seeds("10..12", "3/5").is_empty());
        let mut all: Vec<_> = (1..=5).flat_map(|part| seeds("7..30", &format!("{part}/5"))).collect();
        all.sort_unstable();
        assert_eq!(all, (7..30).collect::<Vec<_>>());
    }

    #[test]
    fn malformed_seeds_and_shards_are_refused() {
        for text in ["", "x", "-1", "1..", "..2", "5..5", "6..5", "1..2..3", "18446744073709551615"] {
            assert!(Seeds::parse(text).is_err(), "{text}");
        }
        for text in ["", "2", "0/5", "6/5", "1/0", "1/2/3", "a/b"] {
            assert!(Shard::parse(text).is_err(), "{text}");
        }
    }
}
