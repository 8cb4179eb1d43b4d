//! A set of times that can be measured quickly.

use std::ops::Range;

#[derive(Default)]
pub(super) struct Spans {
    /// Disjoint and in order, each with the total length of those before it.
    spans: Vec<(Range<u64>, u64)>,
}

impl Spans {
    pub(super) fn union(&self, more: impl IntoIterator<Item = Range<u64>>) -> Self {
        let mut ranges: Vec<_> = self.ranges().chain(more).filter(|range| !range.is_empty()).collect();
        ranges.sort_by_key(|range| range.start);
        let mut spans: Vec<(Range<u64>, u64)> = Vec::new();
        for range in ranges {
            match spans.last_mut() {
                Some((last, _)) if range.start <= last.end => last.end = last.end.max(range.end),
                last => {
                    let before = last.map_or(0, |(last, before)| *before + (last.end - last.start));
                    spans.push((range, before));
                }
            }
        }
        Self { spans }
    }

    pub(super) fn ranges(&self) -> impl ExactSizeIterator<Item = Range<u64>> {
        self.spans.iter().map(|(range, _)| range.clone())
    }

    /// How much of the set lies before this time.
    pub(super) fn before(&self, time: u64) -> u64 {
        let begun = &self.spans[..self.spans.partition_point(|(range, _)| range.start < time)];
        begun.last().map_or(0, |(range, before)| before + (range.end.min(time) - range.start))
    }

    /// How much of the set lies within this range.
    pub(super) fn within(&self, range: Range<u64>) -> u64 {
        self.before(range.end) - self.before(range.start)
    }
}
