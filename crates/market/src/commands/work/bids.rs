//! The flag `--bid`, and the file in which a program can report what its attempt has cost.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use anyhow::{Context, Result, anyhow, bail, ensure};

use crate::wire::{Bid, whole_number};

/// The variable that tells a program the file's path.
pub(super) const VARIABLE: &str = "ALTHING_COST";
/// No number needs more bytes.
const MAX_BYTES: u64 = 100;

/// Reads `KIND=PRICE`, with `,match=PERCENT` and `,time=DURATION` if they follow.
pub(super) fn parse(text: &str) -> Result<(String, Bid)> {
    let (kind, values) = text.split_once('=').context("expected KIND=PRICE, such as review=20")?;
    let mut values = values.split(',');
    let cost = values.next().unwrap_or_default().parse().context("the price must be a whole number")?;
    let mut bid = Bid { cost: Some(cost), ..Bid::default() };
    for value in values {
        match value.split_once('=') {
            Some(("match", percent)) => {
                bid.capability_match = Some(percent.parse().context("`match` must be between 1 and 100")?);
            }
            Some(("time", time)) => {
                let time = humantime::parse_duration(time)?;
                ensure!(!time.is_zero(), "`time` must be above 0");
                bid.seconds = Some(time.as_secs_f64());
            }
            _ => bail!("`{value}` is neither match=PERCENT nor time=DURATION"),
        }
    }
    bid.checked(cost).map_err(|why| anyhow!(why))?;
    Ok((kind.into(), bid))
}

/// The whole number in the file, unless the program has left it empty.
pub(super) fn read_cost(file: &Path) -> Result<Option<u64>> {
    match fs::metadata(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        found => ensure!(found?.is_file(), "it is not a regular file"),
    }
    let text = io::read_to_string(File::open(file)?.take(MAX_BYTES))?;
    let number = Some(text.trim()).filter(|text| !text.is_empty());
    number.map(parse_cost).transpose()
}

/// Reads a whole number, which may be written as `12.0` or `1.2e1`.
pub(super) fn parse_cost(text: &str) -> Result<u64> {
    let cost = whole_number(text).and_then(|number| number.try_into().ok());
    cost.with_context(|| {
        format!(
            "`{text}` is not a whole number from 0 to {}. For fractions, use a smaller unit, such as cents",
            u64::MAX
        )
    })
}
