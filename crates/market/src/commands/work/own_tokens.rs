//! Masks this worker's access tokens. Its programs inherit them, and what those print reaches every agent and the commit messages.

use std::env;
use std::sync::OnceLock;

use crate::client::{Client, TOKEN_VARIABLES};
use crate::tokens::{PREFIX, trimmed};

/// A shorter value would occur in ordinary output by chance.
const MIN_SECRET_BYTES: usize = 16;

/// The tokens without their common prefix. They belong to the whole process, like the environment from which they come.
static SECRETS: OnceLock<Vec<String>> = OnceLock::new();

/// Masks a stream, whose chunks may end inside a token.
#[derive(Default)]
pub(super) struct Masking {
    /// The end of the stream so far, if a token may begin with it.
    held_back: Vec<u8>,
}

/// Remembers the client's token, and those in the environment. Call this before the first program starts.
pub(super) fn remember(client: &Client) {
    let inherited = TOKEN_VARIABLES.iter().filter_map(|name| env::var(name).ok());
    let secrets = inherited.chain(client.token().map(String::from)).filter_map(|token| {
        let token = trimmed(&token);
        let secret = token.strip_prefix(PREFIX).unwrap_or(token);
        // `althing-lead` puts its fencing token, which is a number, into one of the variables.
        let is_secret = secret.len() >= MIN_SECRET_BYTES && token.parse::<u64>().is_err();
        is_secret.then(|| secret.to_string())
    });
    SECRETS.get_or_init(|| secrets.collect());
}

pub(super) fn exist() -> bool {
    secrets().next().is_some()
}

pub(super) fn occur_in(bytes: &[u8]) -> bool {
    secrets().any(|secret| find(bytes, secret).is_some())
}

/// Replaces each character of each token by a star.
pub(super) fn masked(text: &str) -> String {
    String::from_utf8_lossy(&Masking::default().pass(text.as_bytes(), true)).into_owned()
}

impl Masking {
    /// Returns the next bytes of the stream, as far as they cannot be the beginning of a token.
    pub(super) fn pass(&mut self, chunk: &[u8], is_last: bool) -> Vec<u8> {
        let mut bytes = std::mem::take(&mut self.held_back);
        bytes.extend_from_slice(chunk);

        for secret in secrets() {
            let mut from = 0;
            while let Some(found) = find(&bytes[from..], secret) {
                from += found + secret.len();
                bytes[from - secret.len()..from].fill(b'*');
            }
        }

        if !is_last {
            let beginnings = secrets().flat_map(|secret| (1..secret.len()).map(|length| &secret[..length]));
            let doubtful = beginnings.filter(|beginning| bytes.ends_with(beginning)).map(<[u8]>::len).max();
            self.held_back = bytes.split_off(bytes.len() - doubtful.unwrap_or(0));
        }
        bytes
    }
}

fn secrets() -> impl Iterator<Item = &'static [u8]> {
    SECRETS.get().into_iter().flatten().map(String::as_bytes)
}

fn find(bytes: &[u8], secret: &[u8]) -> Option<usize> {
    bytes.windows(secret.len()).position(|window| window[0] == secret[0] && window == secret)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_masked_wherever_the_chunks_end() {
        let secret = "aabaabaac0123456789";
        SECRETS.set(vec![secret.into()]).expect("no other test sets them");
        let text = format!("aab{secret}{secret} aabaab");
        let expected = format!("aab{} aabaab", "*".repeat(2 * secret.len()));

        for size in 1..=text.len() {
            let mut masking = Masking::default();
            let mut passed: Vec<_> =
                text.as_bytes().chunks(size).flat_map(|chunk| masking.pass(chunk, false)).collect();
            passed.extend(masking.pass(&[], true));
            assert_eq!(passed, expected.as_bytes(), "chunks of {size}");
        }
    }
}
