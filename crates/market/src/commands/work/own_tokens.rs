//! Masks this worker's access tokens, and the other secrets in its environment. Its programs inherit them, and what those print
//! reaches every agent and the commit messages.

use std::env;
use std::sync::OnceLock;

use super::secret_variables;
use crate::client::{Client, TOKEN_VARIABLES};
use crate::tokens::{PREFIX, trimmed};

/// A shorter value would occur in ordinary output by chance.
const MIN_SECRET_BYTES: usize = 16;

/// The tokens without their common prefix. They belong to the whole process, like the environment from which they come.
static ACCESS_TOKENS: OnceLock<Vec<String>> = OnceLock::new();
/// The secrets of all variables, such as API keys.
static OTHER_SECRETS: OnceLock<Vec<String>> = OnceLock::new();

/// Masks a stream, whose chunks may end inside a secret.
#[derive(Default)]
pub(super) struct Masking {
    /// The end of the stream so far, if a secret may begin with it.
    original: Vec<u8>,
    /// The same bytes, with stars for the secrets that were found so far.
    masked: Vec<u8>,
}

/// Remembers the client's token, and the secrets in the environment. Call this before the first program starts.
pub(super) fn remember(client: &Client) {
    let inherited = TOKEN_VARIABLES.iter().filter_map(|name| env::var(name).ok());
    let secrets = inherited.chain(client.token().map(String::from)).filter_map(|token| {
        let token = trimmed(&token);
        let secret = token.strip_prefix(PREFIX).unwrap_or(token);
        // `althing-lead` puts its fencing token, which is a number, into one of the variables.
        let is_secret = secret.len() >= MIN_SECRET_BYTES && token.parse::<u64>().is_err();
        is_secret.then(|| secret.to_string())
    });
    ACCESS_TOKENS.get_or_init(|| secrets.collect());

    // An access token's prefix stays visible, and the rest is among the access tokens.
    let is_access_token = |secret: &String| {
        let rest = secret.strip_prefix(PREFIX).unwrap_or(secret);
        listed(&ACCESS_TOKENS).any(|token| token == rest.as_bytes())
    };
    let mut others = secret_variables::secrets();
    others.retain(|secret| !is_access_token(secret));
    OTHER_SECRETS.get_or_init(|| others);
}

pub(super) fn has_access_token() -> bool {
    listed(&ACCESS_TOKENS).next().is_some()
}

/// Only an access token keeps a file off the branch. Another variable may hold a test password that belongs in the file.
pub(super) fn contains_access_token(bytes: &[u8]) -> bool {
    listed(&ACCESS_TOKENS).any(|token| occurrences(bytes, token).next().is_some())
}

pub(super) fn has_secret() -> bool {
    secrets().next().is_some()
}

pub(super) fn contains_secret(bytes: &[u8]) -> bool {
    secrets().any(|secret| occurrences(bytes, secret).next().is_some())
}

/// Replaces each byte of each secret by a star.
pub(super) fn masked(text: &str) -> String {
    String::from_utf8_lossy(&Masking::default().pass(text.as_bytes(), true)).into_owned()
}

impl Masking {
    /// Returns the next bytes of the stream, as far as they cannot be the beginning of a secret.
    pub(super) fn pass(&mut self, chunk: &[u8], is_last: bool) -> Vec<u8> {
        self.original.extend_from_slice(chunk);
        self.masked.extend_from_slice(chunk);

        // One secret may contain or overlap another, so the search must not see the stars.
        for secret in secrets() {
            for start in occurrences(&self.original, secret) {
                self.masked[start..start + secret.len()].fill(b'*');
            }
        }

        let mut settled = self.original.len();
        if !is_last {
            let beginnings = secrets().flat_map(|secret| (1..secret.len()).map(|length| &secret[..length]));
            let doubtful = beginnings.filter(|beginning| self.original.ends_with(beginning));
            settled -= doubtful.map(<[u8]>::len).max().unwrap_or(0);
        }

        self.original.drain(..settled);
        let held_back = self.masked.split_off(settled);
        std::mem::replace(&mut self.masked, held_back)
    }
}

fn secrets() -> impl Iterator<Item = &'static [u8]> {
    listed(&ACCESS_TOKENS).chain(listed(&OTHER_SECRETS))
}

fn listed(secrets: &'static OnceLock<Vec<String>>) -> impl Iterator<Item = &'static [u8]> {
    secrets.get().into_iter().flatten().map(String::as_bytes)
}

/// The offsets at which the secret begins.
fn occurrences(bytes: &[u8], secret: &[u8]) -> impl Iterator<Item = usize> {
    let windows = bytes.windows(secret.len()).enumerate();
    windows.filter(move |(_, window)| window[0] == secret[0] && *window == secret).map(|(start, _)| start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_wherever_the_chunks_end_and_even_if_they_overlap() {
        let secret = "aabaabaac0123456789";
        ACCESS_TOKENS.set(vec![secret.into()]).expect("no other test sets them");
        OTHER_SECRETS.set(vec![format!("{secret}-more"), "789-overlap".into()]).expect("nor these");

        let text = format!("aab{secret}{secret} {secret}-more {secret}-overlap {secret}-mo aabaab");
        let stars = "*".repeat(secret.len());
        let expected = format!("aab{stars}{stars} {stars}***** {stars}******** {stars}-mo aabaab");

        for size in 1..=text.len() {
            let mut masking = Masking::default();
            let mut passed: Vec<_> =
                text.as_bytes().chunks(size).flat_map(|chunk| masking.pass(chunk, false)).collect();
            passed.extend(masking.pass(&[], true));
            assert_eq!(passed, expected.as_bytes(), "chunks of {size}");
        }
    }
}
