//! Rewords the errors of serde in the terms of someone who writes JSON by hand.

/// What is wrong with text that is not JSON. The position is that of the offending byte, from 1.
pub(super) fn of_syntax(message: &str, text: &str, (line, column): (usize, usize)) -> String {
    let line = text.split('\n').nth(line.saturating_sub(1)).unwrap_or_default();
    let (before, rest) = line.split_at(line.floor_char_boundary(column.saturating_sub(1)));
    let starts = |starts: &[&str]| starts.iter().any(|start| rest.starts_with(start));
    let word = &line[before.trim_end_matches(|it: char| it.is_ascii_alphabetic() || it == '-').len()..];
    let is_word = |words: &[&str]| words.iter().any(|it| word.starts_with(it));
    let follows_decimal_comma =
        before.strip_suffix(',').is_some_and(|it| it.ends_with(|it: char| it.is_ascii_digit()));
    let cause = match () {
        () if message.starts_with("control character") => {
            "a string contains a line break or a tab; write \\n or \\t"
        }
        () if message == "invalid escape" => "a backslash in a string must be written twice",
        () if starts(&["//", "/*", "#"]) => "JSON does not allow comments; remove the comment",
        () if starts(&["```", "~~~"]) => "a Markdown code fence is not JSON; remove the fence",
        () if starts(&["'"]) => "JSON needs double quotation marks, not the single ones",
        () if starts(&["\u{201c}", "\u{201d}", "\u{201e}", "\u{2018}", "\u{2019}"]) => {
            "JSON needs straight quotation marks, not the curly ones"
        }
        () if starts(&["\u{a0}", "\u{200b}", "\u{feff}"]) => {
            "JSON does not allow the invisible character (such as a no-break space)"
        }
        () if is_word(&["NaN", "nan", "Infinity", "-Infinity", "inf"]) => {
            "JSON has only finite numbers, not the NaN or infinity"
        }
        () if is_word(&["True", "False", "None"]) => {
            "JSON has true, false and null, not Python's True, False or None"
        }
        () if message == "trailing comma" => {
            "JSON does not allow a comma after the last item; remove the trailing comma"
        }
        () if follows_decimal_comma && rest.starts_with(|it: char| it.is_ascii_digit()) => {
            "a number needs a decimal point and no thousands separators, but there is a comma"
        }
        () if message == "key must be a string" => "the name of a field must be in double quotation marks",
        () if message.starts_with("expected `,` or") && starts(&["\"", "{", "["]) => {
            "a comma is missing before the item"
        }
        () if message == "expected ident" || message == "expected value" => {
            "expected a number, a list, an object, or text in double quotation marks"
        }
        () => message,
    };
    cause.to_owned()
}

/// What is wrong with a value, without the names of Rust's types.
pub(super) fn of_value(message: &str) -> String {
    let Some((found, expected)) = message.rsplit_once(", expected ") else { return message.to_owned() };
    let expected = match expected {
        "u32" => "a whole number from 0 to 4294967295",
        "a nonzero u32" => "a whole number from 1 to 4294967295",
        "u64" => "a whole number from 0 to 18446744073709551615",
        "a nonzero u64" => "a whole number from 1 to 18446744073709551615",
        "f64" => "a number",
        "a sequence" => "a list",
        "a tuple of size 2" => "a list of two",
        "string or map" | "variant identifier" => "a name in quotation marks, or an object",
        _ if expected.starts_with("struct ") || expected == "a map" => "an object",
        _ => expected,
    };
    let found = match found.strip_prefix("invalid type: ") {
        Some("sequence") => "invalid type: a list".into(),
        Some("map") => "invalid type: an object".into(),
        Some("unit variant") => "this name needs a value, as in {\"name\": value}".into(),
        Some(other) => other.strip_prefix("floating point ").map_or_else(|| found.into(), of_float),
        None if found.starts_with("unknown variant") => found.replacen("variant", "name", 1),
        None => found.into(),
    };
    format!("{found}, expected {expected}")
}

/// serde reads a number as a float if it has a fraction, or is too large for an integer.
fn of_float(quoted: &str) -> String {
    match quoted.trim_matches('`').parse::<f64>() {
        Ok(value) if value.fract() != 0.0 => format!("{quoted} is a fraction"),
        _ => format!("{quoted} is out of range"),
    }
}
