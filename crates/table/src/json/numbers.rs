//! JSON has one kind of number, so `5.0` and `5e0` are as whole as `5`. serde would refuse them as integers.

/// The most digits of a `u64`.
const MAX_DIGITS: i64 = 20;

/// Rewrites numbers such as `5.0` as integers, except in strings. Pads them with spaces to preserve error positions.
pub(super) fn with_plain_integers(json: &str) -> String {
    let (bytes, mut plain) = (json.as_bytes(), String::with_capacity(json.len()));
    let (mut at, mut copied, mut is_in_string) = (0, 0, false);
    while at < bytes.len() {
        match bytes[at] {
            b'"' => is_in_string = !is_in_string,
            b'\\' if is_in_string => at += 1,
            b'0'..=b'9' if !is_in_string => {
                let length = bytes[at..]
                    .iter()
                    .take_while(|it| matches!(it, b'0'..=b'9' | b'.' | b'e' | b'E' | b'+' | b'-'))
                    .count();
                if let Some(digits) = integer(&json[at..at + length]) {
                    plain.push_str(&json[copied..at]);
                    plain.push_str(&digits);
                    plain.push_str(&" ".repeat(length.saturating_sub(digits.len())));
                    copied = at + length;
                }
                at += length - 1;
            }
            _ => {}
        }
        at += 1;
    }
    plain + &json[copied..]
}

/// The digits of a number with a point or an exponent, if it is whole and fits a `u64`. This works on the
/// text, because an `f64` would round large numbers and small fractions.
fn integer(number: &str) -> Option<String> {
    if number.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let (whole, decimals) = mantissa.split_once('.').unwrap_or((mantissa, "0"));
    let digits = [whole, decimals].concat();
    let is_json = !decimals.is_empty() && (whole == "0" || !whole.starts_with('0'));
    if !is_json || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let significant = digits.trim_end_matches('0');
    let zeros = i64::from(exponent.parse::<i32>().ok()?) + whole.len() as i64 - significant.len() as i64;
    if significant.is_empty() {
        return Some("0".into());
    }
    let zeros = (0..MAX_DIGITS).contains(&zeros).then(|| "0".repeat(zeros as usize))?;
    Some([significant, &zeros].concat().parse::<u64>().ok()?.to_string())
}

#[cfg(test)]
mod tests {
    use super::with_plain_integers;

    #[test]
    fn only_whole_numbers_outside_of_strings_change() {
        assert_eq!(
            with_plain_integers("[5.0, -2.00, 1e3, 0.25E+2, 0.0, 120e-1]"),
            "[5  , -2   , 1000, 25     , 0  , 12    ]"
        );
        assert_eq!(with_plain_integers("9007199254740993.0"), "9007199254740993  ");
        for same in [
            "2.5",
            "1e-3",
            "1e20",
            "5.",
            "05.0",
            "1.0.0",
            "1e",
            "1.0000000000000000001",
            r#""\" 5.0""#,
            "\"\\é\"",
        ] {
            assert_eq!(with_plain_integers(same), same);
        }
    }
}
