//! A path or glob in normal form, and whether two of them can match the same file.

use alloc::format;
use alloc::string::String;
use alloc::vec;
use alloc::vec::Vec;

use smallvec::SmallVec;

use crate::task_market::Text;
use crate::task_market::rules::Rules;
use crate::task_market::touches::{Effort, readings};

// A name beyond these limits is widened to the folder that contains it.
const MAX_SEGMENTS: usize = 32;
const MAX_EXPANSIONS: usize = 32;

/// Any number of segments.
const ANY: &str = "**";

/// A pattern covers what it matches, and everything below that.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(in crate::task_market) struct Pattern {
    /// In lower case, with `/` after each segment, and before the first one if the path is absolute. The only wildcards
    /// are `*` and the segment `**`.
    text: Text,
    /// Whether the last segment has an extension. Then wildcards of other patterns don't reach below it.
    is_file: bool,
    /// Whether it is a file, and none of its folders could be taken for one.
    is_anchored: bool,
}

impl Pattern {
    /// One pattern for each reading, and each alternative in braces.
    pub(in crate::task_market) fn parse<R: Rules>(name: &str, rules: R) -> Vec<Self> {
        if !rules.touches_are_paths() {
            return vec![Self::new(format!("{}/", name.replace(['/', '*'], "\0")), true)];
        }
        if let Some(plain) = Self::plain(name) {
            return vec![plain];
        }
        let name = name.trim().to_lowercase().replace('\\', "/");
        let patterns = |name: &str| {
            let is_bare = !name.trim_end_matches('/').contains('/');
            expand(name.into()).into_iter().map(move |path| Self::normalize(&path, is_bare))
        };
        [&*name].into_iter().chain(readings::others(&name)).flat_map(patterns).collect()
    }

    fn new(text: String, is_file: bool) -> Self {
        let is_folder = |folder: &[u8]| {
            matches!(folder, b"*" | b"**") || !folder.iter().any(|byte| matches!(byte, b'.' | b'*'))
        };
        let is_anchored = is_file && text.as_bytes().rsplit(|byte| *byte == b'/').skip(2).all(is_folder);
        Self { text: text.into(), is_file, is_anchored }
    }

    /// The fast path for the usual name, which only needs lower case and a final slash.
    fn plain(name: &str) -> Option<Self> {
        let is_literal = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-');
        let segments = name.strip_prefix('/').unwrap_or(name).as_bytes().split(|byte| *byte == b'/');
        let is_plain = segments.enumerate().all(|(place, segment)| {
            place < MAX_SEGMENTS && !matches!(segment, [] | [.., b'.']) && segment.iter().all(is_literal)
        });
        is_plain.then(|| {
            let mut text = [name, "/"].concat();
            text.make_ascii_lowercase();
            let is_file = text[..name.len()].rsplit('/').next().is_some_and(has_extension);
            Self::new(text, is_file)
        })
    }

    /// As in `.gitignore`, a glob without a slash matches in every folder.
    fn normalize(path: &str, is_bare: bool) -> Self {
        let (mut is_absolute, mut segments) = (path.starts_with('/'), Vec::<String>::new());
        for (place, segment) in path.split('/').enumerate() {
            match segment {
                "" | "." => {}
                ".." if segments.last().is_some_and(|last| last != ANY) => drop(segments.pop()),
                ".." => (is_absolute, segments) = (true, vec![ANY.into()]),
                "~" if place == 0 => (is_absolute, segments) = (true, vec![ANY.into()]),
                _ if place == 0 && matches!(segment.as_bytes(), [b'a'..=b'z', b':']) => is_absolute = true,
                ANY | "..." => segments.push(ANY.into()),
                _ => {
                    let deep = segment.rfind(ANY);
                    let glob = with_stars(&segment[deep.map_or(0, |at| at + 1)..]);
                    if deep.is_some() || is_bare && glob.contains('*') {
                        segments.push(ANY.into());
                    }
                    segments.push(glob);
                }
            }
        }
        let is_file = segments.len() <= MAX_SEGMENTS
            && !path.ends_with(['/', '.'])
            && segments.last().is_some_and(|last| has_extension(last));
        segments.truncate(MAX_SEGMENTS);
        while segments.pop_if(|last| last == ANY).is_some() {}
        let root = is_absolute.then_some("/").into_iter();
        let text: String = root.chain(segments.iter().flat_map(|segment| [segment, "/"])).collect();
        Self::new(text, is_file)
    }

    pub(super) fn is_absolute(&self) -> bool {
        self.text.starts_with('/')
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    /// The relative paths that it may stand for. An absolute folder may be the root itself.
    pub(super) fn tails(&self) -> impl Iterator<Item = &str> {
        let whole = (!self.is_absolute()).then_some(self.text());
        let slashes = if self.is_absolute() { self.text() } else { "" }.match_indices('/');
        let tails = slashes.map(|(slash, _)| &self.text[slash + 1..]);
        tails.filter(|tail| !tail.is_empty() || !self.is_file).chain(whole)
    }

    /// Whether it has [trailing](Self::trailing) segments.
    pub(super) fn is_anchored(&self) -> bool {
        self.is_anchored
    }

    /// The segments at a known distance from the root, each with its slash. If two patterns overlap, so do these, pair
    /// by pair.
    pub(super) fn leading(&self) -> impl Iterator<Item = &[u8]> {
        with_slashes(if self.is_absolute() { "" } else { self.text() }).take_while(|it| it != b"**/")
    }

    /// The same for the segments at a known distance from a file's name, beginning with that name.
    pub(super) fn trailing(&self) -> impl Iterator<Item = &[u8]> {
        let text = if self.is_anchored { self.text() } else { "" };
        with_slashes(text).rev().take_while(|it| !matches!(*it, b"**/" | b"/"))
    }

    /// Whether it probably overlaps more patterns than the other one, which it overlaps.
    pub(in crate::task_market) fn is_wider_than(&self, other: &Self) -> bool {
        match (self.is_absolute(), other.is_absolute()) {
            (true, false) => !self.is_file || self.text.contains('*'),
            (false, true) | (true, true) | (false, false) => self.stem().len() < other.stem().len(),
        }
    }

    /// The effort of parsing it.
    pub(super) fn effort(&self) -> usize {
        (4 + self.text.len() / 16) * if self.text.contains('*') { 4 } else { 1 }
    }

    /// The segments before the first wildcard.
    fn stem(&self) -> &str {
        let Some(star) = self.text.find('*') else { return &self.text };
        &self.text[..self.text[..star].rfind('/').map_or(0, |slash| slash + 1)]
    }

    pub(super) fn overlaps(&self, other: &Self, effort: &mut Effort) -> bool {
        let is_mixed = self.is_absolute() != other.is_absolute();
        if !is_mixed && !self.text.contains('*') && !other.text.contains('*') {
            return self.text.starts_with(&*other.text) || other.text.starts_with(&*self.text);
        }
        effort.add(1 + self.text.len().min(other.text.len()) / 64);
        let mut pairs = self.trailing().zip(other.trailing()).chain(self.leading().zip(other.leading()));
        !pairs.any(|(one, other)| begin_differently(one, other)) && self.intersects(other, is_mixed, effort)
    }

    /// Searches for a path that matches both.
    fn intersects(&self, other: &Self, is_mixed: bool, effort: &mut Effort) -> bool {
        let (ours, theirs) = (self.segments(is_mixed), other.segments(is_mixed));
        effort.add(2 + (ours.len() * other.text.len() + theirs.len() * self.text.len()) / 64);
        // Bit `j` of row `i` is set if some path matches both our first `i` segments and their first `j`.
        let mut reached = [0_u64; MAX_SEGMENTS + 2];
        reached[0] = 1;
        for (i, j) in (0..=ours.len()).flat_map(|i| (0..=theirs.len()).map(move |j| (i, j))) {
            if reached[i] & 1 << j == 0 {
                continue;
            }
            let (Some(&one), Some(&another)) = (ours.get(i), theirs.get(j)) else { return true };
            effort.add(1);
            let (is_last, is_their_last) = (i + 1 == ours.len(), j + 1 == theirs.len());
            let (is_file, is_their_file) = (self.is_file && is_last, other.is_file && is_their_last);
            if one == ANY || another == ANY && !is_file {
                reached[i + 1] |= 1 << j;
            }
            if another == ANY || one == ANY && !is_their_file {
                reached[i] |= 1 << (j + 1);
            }
            let is_file_as_folder =
                is_file && another == "*" && !is_their_last || is_their_file && one == "*" && !is_last;
            if one != ANY && another != ANY && !is_file_as_folder && segments_overlap(one, another) {
                reached[i + 1] |= 1 << (j + 1);
            }
        }
        false
    }

    /// Compared with an absolute path, a relative one may begin anywhere.
    fn segments(&self, is_mixed: bool) -> SmallVec<&str, 12> {
        let root = (is_mixed && !self.is_absolute()).then_some(ANY);
        root.into_iter().chain(self.text.split('/').filter(|segment| !segment.is_empty())).collect()
    }
}

fn with_slashes(text: &str) -> impl DoubleEndedIterator<Item = &[u8]> {
    text.as_bytes().split_inclusive(|byte| *byte == b'/')
}

/// Whether two segments differ before either has a wildcard.
fn begin_differently(one: &[u8], other: &[u8]) -> bool {
    one.iter()
        .zip(other)
        .take_while(|(one, other)| **one != b'*' && **other != b'*')
        .any(|(one, other)| one != other)
}

/// Replaces `{a,b}` with each alternative. Braces without a comma are part of the name.
fn expand(name: String) -> Vec<String> {
    let Some(first) = name.find('{') else { return vec![name] };
    let (mut pending, mut expanded, mut count) = (vec![name.clone()], Vec::new(), 0);
    while let Some(path) = pending.pop() {
        let groups = path.rmatch_indices('{').filter_map(|(open, _)| {
            let (inside, rest) = path[open + 1..].split_once('}')?;
            inside.contains(',').then_some((&path[..open], inside, rest))
        });
        let Some((before, inside, rest)) = groups.into_iter().next() else {
            expanded.push(path);
            continue;
        };
        count += inside.split(',').count();
        if count > MAX_EXPANSIONS {
            return vec![name[..name[..first].rfind('/').map_or(0, |slash| slash + 1)].into()];
        }
        pending.extend(inside.split(',').map(|choice| format!("{before}{choice}{rest}")));
    }
    expanded
}

/// Replaces `?` and `[…]` with `*`, which also matches a name with real brackets, such as `[id].tsx`.
fn with_stars(segment: &str) -> String {
    let class = segment.find('[').zip(segment.rfind(']')).filter(|(open, close)| open < close);
    let glob = class.map(|(open, close)| format!("{}*{}", &segment[..open], &segment[close + 1..]));
    let mut starred = String::with_capacity(segment.len());
    for character in glob.as_deref().unwrap_or(segment).chars().map(|it| if it == '?' { '*' } else { it }) {
        if character != '*' || !starred.ends_with('*') {
            starred.push(character);
        }
    }
    starred
}

/// `v1.2`, `conf.d` and `.github` are usually folders.
pub(super) fn has_extension(segment: &str) -> bool {
    segment.rsplit_once('.').is_some_and(|(name, extension)| {
        !name.is_empty()
            && extension != "d"
            && extension.starts_with(|first: char| first.is_ascii_alphabetic())
            && !extension.contains('*')
    })
}

fn segments_overlap(one: &str, other: &str) -> bool {
    match (ends(one), ends(other)) {
        (None, None) => one == other,
        (Some(_), None) => matches(one, other),
        (None, Some(_)) => matches(other, one),
        (Some((start, end)), Some((other_start, other_end))) => {
            (start.starts_with(other_start) || other_start.starts_with(start))
                && (end.ends_with(other_end) || other_end.ends_with(end))
        }
    }
}

/// The text before the first `*` of a glob, and after the last one.
fn ends(glob: &str) -> Option<(&str, &str)> {
    Some((glob.split_once('*')?.0, glob.rsplit_once('*')?.1))
}

fn matches(glob: &str, name: &str) -> bool {
    let mut parts = glob.split('*');
    let (start, end) = (parts.next().unwrap_or_default(), parts.next_back().unwrap_or_default());
    let middle = name.strip_prefix(start).and_then(|rest| rest.strip_suffix(end));
    middle.and_then(|middle| parts.try_fold(middle, |rest, part| Some(rest.split_once(part)?.1))).is_some()
}

#[cfg(test)]
mod tests {
    use super::{Effort, Pattern, Vec, format};
    use crate::contract_net::Published;

    #[test]
    fn the_shortcuts_agree_with_the_search() {
        const FOLDERS: [&str; 7] = ["", "a/", "ab/", "*/", "**/", "a*/", "a.rs/"];
        let mut names = Vec::from(["a.rs", "b.rs", "*.rs", "a", "*"].map(alloc::string::String::from));
        for starts in [&FOLDERS[..], &FOLDERS, &["", "/", "a/", "**/"]] {
            names = starts
                .iter()
                .flat_map(|start| names.iter().map(move |name| format!("{start}{name}")))
                .collect();
        }
        let patterns: Vec<_> = names.iter().flat_map(|name| Pattern::parse(name, Published)).collect();
        let effort = &mut Effort::default();
        for (one, other) in patterns.iter().flat_map(|one| patterns.iter().map(move |other| (one, other))) {
            let expected = one.intersects(other, one.is_absolute() != other.is_absolute(), effort);
            assert_eq!(one.overlaps(other, effort), expected, "{one:?} and {other:?}");
        }
    }
}
