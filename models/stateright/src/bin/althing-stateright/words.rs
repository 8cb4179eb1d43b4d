//! Sizes and numbers, as the program prints them.

use althing_stateright::election::Servers;
use althing_stateright::system::System;

pub(crate) fn describe_servers<R>(servers: &Servers<R>) -> String {
    let count = counted(servers.count, "server", "servers");
    let terms = counted(servers.last_term.get(), "term", "terms");
    let settings = if servers.is_basic { "no pre-vote or check-quorum" } else { "with the default settings" };
    format!("{count} and {terms}, {settings}")
}

pub(crate) fn describe_market(contractors: u8, rounds: u32) -> String {
    format!("{contractors} contractors, 1 task and {rounds} rounds of bids")
}

pub(crate) fn describe_faults<S>(system: &System<S>) -> String {
    let mut faults = vec![counted(system.max_crashes, "crash", "crashes")];
    if let Some(timeouts) = system.max_timeouts {
        faults.push(counted(timeouts, "timeout", "timeouts"));
    }

    let messages = if system.duplicates { "lost, reordered or repeated" } else { "lost or reordered" };
    format!("{}, and {messages} messages", faults.join(", "))
}

fn counted(count: impl Into<u64>, singular: &str, plural: &str) -> String {
    match count.into() {
        1 => format!("1 {singular}"),
        count => format!("{count} {plural}"),
    }
}

pub(crate) fn with_commas(number: usize) -> String {
    if number < 1_000 {
        return number.to_string();
    }
    format!("{},{:03}", with_commas(number / 1_000), number % 1_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commas_separate_thousands() {
        assert_eq!([999, 1_000, 1_002_003].map(with_commas), ["999", "1,000", "1,002,003"]);
    }
}
