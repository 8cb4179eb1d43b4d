//! Compares two `Debug` texts field by field.

use std::collections::BTreeMap;

/// A collection of at most this many bytes is easier to read as a whole.
const SHORT: usize = 40;

/// Traces come from files, so the depth of the recursion needs a limit.
const MAX_DEPTH: usize = 16;

/// A line such as `lease.token: None -> Some(1)` for each field that differs. `None` unless both texts are of the same struct.
pub(crate) fn changed_fields(before: &str, after: &str) -> Option<Vec<String>> {
    let ((old_view, old_disk), (view, disk)) = (split_disk(before), split_disk(after));
    if old_disk.or(disk).is_none() {
        return compare("", before, after, 0);
    }
    let mut lines = Vec::new();
    if old_view != view {
        lines.extend(compare("", old_view, view, 0).unwrap_or_else(|| vec![format!("{old_view} -> {view}")]));
    }
    if old_disk != disk {
        let [old, new] = [old_disk, disk].map(|it| it.unwrap_or("empty"));
        lines.extend(compare("disk", old, new, 0).unwrap_or_else(|| vec![format!("disk: {old} -> {new}")]));
    }
    (!lines.is_empty()).then_some(lines)
}

/// A foreign node prints as its view, followed by its disk unless that is empty.
fn split_disk(text: &str) -> (&str, Option<&str>) {
    const DISK: &str = ", disk ";
    match top_level(text, DISK).as_deref() {
        Some([.., place]) => (&text[..*place], Some(&text[place + DISK.len()..])),
        Some([]) | None => (text, None),
    }
}

/// `None` if the two values can only be shown as a whole.
fn compare(path: &str, before: &str, after: &str, depth: usize) -> Option<Vec<String>> {
    let old = Compound::parse(before).filter(|_| depth < MAX_DEPTH)?;
    let new = Compound::parse(after).filter(|new| (new.name, new.bracket) == (old.name, old.bracket))?;
    if let ('(', [(None, before)], [(None, after)]) = (old.bracket, &old.items[..], &new.items[..]) {
        // A wrapper, such as a role or `Some`, is left out.
        let whole = || (!path.is_empty()).then(|| vec![format!("{path}: {before} -> {after}")]);
        return compare(path, before, after, depth + 1).or_else(whole);
    }
    let is_struct = old.bracket == '{' && !old.name.is_empty();
    if !is_struct && before.len().max(after.len()) <= SHORT {
        return None;
    }
    let [old_fields, new_fields] = [&old, &new].map(|it| it.fields(path));
    let [old_values, new_values] =
        [&old_fields, &new_fields].map(|it| it.iter().cloned().collect::<BTreeMap<_, _>>());
    if old_values.len() < old_fields.len() || new_values.len() < new_fields.len() {
        return None;
    }
    let removed = old_fields.iter().filter(|(path, _)| !new_values.contains_key(path));
    let mut lines: Vec<_> = removed.map(|(path, value)| format!("{path}: removed {value}")).collect();
    for (path, after) in &new_fields {
        match old_values.get(path) {
            None => lines.push(format!("{path}: added {after}")),
            Some(before) if before == after => {}
            Some(before) => {
                let whole = || vec![format!("{path}: {before} -> {after}")];
                lines.extend(compare(path, before, after, depth + 1).unwrap_or_else(whole));
            }
        }
    }
    lines.iter_mut().for_each(|line| line.truncate(line.trim_end().len()));
    (!lines.is_empty()).then_some(lines)
}

/// A struct, tuple, list, set or map.
struct Compound<'a> {
    name: &'a str,
    bracket: char,
    /// Each value, with its field name or key if it has one.
    items: Vec<(Option<&'a str>, &'a str)>,
}

impl<'a> Compound<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let open = text.find(['(', '[', '{'])?;
        let name = text[..open].trim_end();
        let inner = text[open + 1..].strip_suffix([')', ']', '}'])?;
        if !name.chars().all(|char| char.is_alphanumeric() || char == '_') {
            return None;
        }
        let mut items = Vec::new();
        let mut start = 0;
        for end in top_level(inner, ",")?.into_iter().chain([inner.len()]) {
            let item = inner[start..end].trim();
            match top_level(item, ": ")?.first() {
                Some(colon) => items.push((Some(&item[..*colon]), &item[colon + 2..])),
                None if item.is_empty() => {}
                None => items.push((None, item)),
            }
            start = end + 1;
        }
        Some(Self { name, bracket: text[open..].chars().next()?, items })
    }

    /// The path and the value of each item. The elements of a set are keys without a value.
    fn fields(&self, path: &str) -> Vec<(String, &'a str)> {
        let dot = if path.is_empty() { "" } else { "." };
        let field = |(index, (key, value)): (usize, &(Option<&str>, &'a str))| match (self.bracket, key) {
            (_, Some(key)) if self.name.is_empty() => (format!("{path}[{key}]"), *value),
            (_, Some(field)) => (format!("{path}{dot}{field}"), *value),
            ('{', None) => (format!("{path}[{value}]"), ""),
            ('(', None) => (format!("{path}{dot}{index}"), *value),
            (_, None) => (format!("{path}[{index}]"), *value),
        };
        self.items.iter().enumerate().map(field).collect()
    }
}

/// Where a separator occurs outside of brackets and quotes. `None` if these don't balance.
fn top_level(text: &str, separator: &str) -> Option<Vec<usize>> {
    let mut places = Vec::new();
    let mut depth = 0_usize;
    let mut quote = None;
    let mut chars = text.char_indices();
    while let Some((place, char)) = chars.next() {
        match (quote, char) {
            (Some(_), '\\') => _ = chars.next(),
            (Some(_), _) => quote = quote.filter(|quote| *quote != char),
            (None, '"' | '\'') => quote = Some(char),
            (None, '(' | '[' | '{') => depth += 1,
            (None, ')' | ']' | '}') => depth = depth.checked_sub(1)?,
            (None, _) if depth == 0 && text[place..].starts_with(separator) => places.push(place),
            (None, _) => {}
        }
    }
    (depth == 0 && quote.is_none()).then_some(places)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(before: &str, after: &str) -> Option<String> {
        changed_fields(before, after).map(|lines| lines.join("\n"))
    }

    #[test]
    fn only_the_fields_that_differ_are_named() {
        let before =
            r#"Role(Worker { name: "a, b: }\"", disk: Disk(Inner { token: None, c: '{' }), peers: {n1} })"#;
        let after = before.replace("None", "Some(1)").replace("{n1}", "{n1, n2}");
        assert_eq!(
            told(before, &after).as_deref(),
            Some("disk.token: None -> Some(1)\npeers: {n1} -> {n1, n2}")
        );
    }

    #[test]
    fn long_collections_are_compared_by_key_or_index() {
        let long = "x".repeat(SHORT);
        let before = format!("Node {{ map: {{1: {long}, 2: b, 3: c}}, log: [{long}], set: {{{long}, 7}} }}");
        let after = format!("Node {{ map: {{1: {long}, 3: d}}, log: [{long}, y], set: {{8, {long}}} }}");
        let expected = "map[2]: removed b\nmap[3]: c -> d\nlog[1]: added y\nset[7]: removed\nset[8]: added";
        assert_eq!(told(&before, &after).as_deref(), Some(expected));
    }

    #[test]
    fn other_texts_have_no_fields() {
        for (before, after) in [
            ("idle", "waiting"),
            ("Idle { x: 1 }", "Busy { x: 1 }"),
            ("term 1 (a: 1)", "term 2 (a: 2)"),
            ("A { x: 1 } or { y: 1 }", "A { x: 1 } or { y: 2 }"),
            ("A { x: 1, y: 2 }", "A { y: 2, x: 1 }"),
            ("A { x: 1, x: 2 }", "A { x: 3, x: 2 }"),
            ("A { x: \"é }", "A { x: ü }"),
            ("(", "["),
        ] {
            assert_eq!(told(before, after), None, "{before}");
        }
        let nested = |value| format!("{}{value}{}", "(".repeat(50_000), ")".repeat(50_000));
        assert_eq!(told(&nested(1), &nested(2)), None);
    }
}
