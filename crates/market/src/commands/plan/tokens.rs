//! Cuts the text of a plan into words and punctuation, so that emphasis, case and spacing don't hide a phrase.

use althing_table::text::{is_among, normalised};

/// Ends each line.
pub(super) const NEWLINE: &str = "\n";
/// Words that announce the number of a task.
pub(super) const LABELS: &str = "task tasks step steps t";

/// A task's number, however it is written: `T002`, `Task 2` and `2.` all have the value `2`.
pub(super) struct Number<'a> {
    pub(super) value: String,
    /// Whether a label shows that it is no ordinary number.
    pub(super) is_labelled: bool,
    /// The tokens after it.
    pub(super) rest: &'a [String],
}

/// Words in lower case, and single punctuation marks. Marks of emphasis are left out, and `1.2` is one word.
pub(super) fn of(lines: &[&str]) -> Vec<String> {
    let mut tokens = Vec::new();
    for line in lines {
        let chars: Vec<_> = normalised(line).to_lowercase().chars().collect();
        let is_in_word = |at: usize| {
            let is_digit = |at: usize| chars.get(at).is_some_and(char::is_ascii_digit);
            chars[at].is_alphanumeric() || chars[at] == '.' && at > 0 && is_digit(at - 1) && is_digit(at + 1)
        };
        let indexes: Vec<_> = (0..chars.len()).collect();
        for token in indexes.chunk_by(|one, next| is_in_word(*one) && is_in_word(*next)) {
            if !" *_`".contains(chars[token[0]]) {
                tokens.push(token.iter().map(|at| chars[*at]).collect());
            }
        }
        tokens.push(NEWLINE.into());
    }
    tokens
}

pub(super) fn is_word(token: &str) -> bool {
    token.starts_with(char::is_alphanumeric)
}

/// The tokens after this phrase, if they begin with it.
pub(super) fn after<'a>(tokens: &'a [String], phrase: &str) -> Option<&'a [String]> {
    phrase.split(' ').try_fold(tokens, |tokens, word| {
        let (first, rest) = tokens.split_first()?;
        (first == word).then_some(rest)
    })
}

/// The tokens from the first word on, without a bullet, a checkbox or a mark such as `[P]`.
pub(super) fn without_marks(mut tokens: &[String]) -> &[String] {
    loop {
        tokens = match tokens {
            [open, mark, close, rest @ ..] if open == "[" && close == "]" && is_mark(mark) => rest,
            [first, rest @ ..] if !is_word(first) => rest,
            _ => return tokens,
        };
    }
}

fn is_mark(word: &str) -> bool {
    is_among(word.trim_end_matches(char::is_numeric), "x p us")
}

/// The number with which the tokens begin.
pub(super) fn number(tokens: &[String]) -> Option<Number<'_>> {
    let (first, rest) = tokens.split_first()?;
    let (label, digits) = first.split_at(first.find(char::is_numeric).unwrap_or(first.len()));
    let is_labelled = is_among(label, LABELS) || label == "#";
    if !is_labelled && !label.is_empty() {
        return None;
    }

    let (value, rest) = match rest {
        _ if !digits.is_empty() => (digits, rest),
        [separator, value, rest @ ..] if is_among(separator, "- #") => (value.as_str(), rest),
        [value, rest @ ..] => (value.as_str(), rest),
        [] => return None,
    };
    let is_letter = label == "task" && value.len() == 1 && is_word(value);
    let is_number = is_letter || value.starts_with(char::is_numeric);
    is_number.then(|| Number { value: value.trim_start_matches('0').into(), is_labelled, rest })
}
