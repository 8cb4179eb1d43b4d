//! What `work` knows about coding clients. It only reads their output, and never adds to their arguments.
//!
//! `.ci/clients` tests this table against the real programs.

mod printed;
mod reset;

use std::path::Path;

use althing_table::text::shortened;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use jiff::ZonedDateTime;

use super::attempt::Later;
use super::program::Ended;
use printed::{Printed, Sum};

const MAX_ERROR_CHARS: usize = 1_000;

static CLIENTS: [CodingClient; 3] = [
    CodingClient {
        name: "claude",
        error: |it| it.json_error("/result", "/api_error_status").or_else(|| it.last_text_line()),
        limit_words: &[
            "(429)",
            "api error: 429",
            "ve hit your",
            "usage limit reached",
            "ve reached your",
            "re out of",
        ],
        reset_words: &["resets "],
        tokens: |it| {
            it.sum(Sum::Each("/modelUsage"), &["/inputTokens", "/cacheCreationInputTokens", "/outputTokens"])
        },
    },
    CodingClient {
        name: "codex",
        error: |it| {
            it.json_error("/error/message", "/error/code")
                .or_else(|| Some(it.log_after("ERROR: ")?.lines().next()?.into()))
        },
        limit_words: &["hit your usage limit", "429 too many requests", "rate limit reached"],
        reset_words: &["try again at ", "try again in "],
        tokens: |it| match it.sum(Sum::Only("/usage"), &["/input_tokens", "/output_tokens"]) {
            Some(all) => all.checked_sub(it.sum(Sum::Only("/usage"), &["/cached_input_tokens"])?),
            None => it.logged_number("tokens used\n"),
        },
    },
    CodingClient {
        name: "gemini",
        error: |it| {
            it.json_error("/error/message", "/error/code")
                .or_else(|| Some(it.log_after("An unexpected critical error occurred:")?.into()))
        },
        limit_words: &["(429)", "(status: 429)", "you have exhausted your"],
        reset_words: &["reset after ", "retry after ", "retry in "],
        tokens: |it| {
            it.sum(Sum::Each("/stats/models"), &["/tokens/input", "/tokens/candidates", "/tokens/thoughts"])
        },
    },
];

pub(super) struct CodingClient {
    /// The name of its program.
    name: &'static str,
    /// Finds its final error. The rest of its output may quote the task, an earlier attempt or a test's output.
    error: fn(&Printed) -> Option<String>,
    /// Phrases in lower case, each of which makes that error a usage limit.
    limit_words: &'static [&'static str],
    /// Phrases in lower case that come before the time of the reset.
    reset_words: &'static [&'static str],
    /// Counts input and output tokens, excluding cache reads. Codex prints only this total, so all clients use it.
    tokens: fn(&Printed) -> Option<u64>,
}

impl CodingClient {
    pub(super) fn of_program(program: &str) -> Option<&'static Self> {
        let name = Path::new(program).file_name()?;
        CLIENTS.iter().find(|client| name == client.name)
    }

    /// Reads the flag `--client`.
    pub(super) fn parser() -> impl TypedValueParser<Value = &'static Self> {
        PossibleValuesParser::new(CLIENTS.iter().map(|client| client.name))
            .try_map(|name| Self::of_program(&name).ok_or("unknown client"))
    }

    /// The error of a client that has failed, on one line.
    pub(super) fn error(&self, ended: &Ended) -> Option<String> {
        let error = (self.error)(&Printed::of(ended))?;
        Some(shortened(&error.split_whitespace().collect::<Vec<_>>().join(" "), MAX_ERROR_CHARS).into())
    }

    /// `Some` if this error is a usage limit.
    pub(super) fn usage_limit(&self, error: &str) -> Option<Later> {
        let lowercase = error.to_ascii_lowercase();
        let wait =
            |words: &&str| reset::wait(&error[lowercase.find(words)? + words.len()..], &ZonedDateTime::now());
        self.limit_words.iter().any(|words| lowercase.contains(words)).then(|| Later {
            why: format!("{} is at a usage limit: {error}", self.name),
            reset: self.reset_words.iter().find_map(wait),
        })
    }

    /// The token count, or `None` if it is zero. So a run that never reached the model doesn't lower the cost estimate.
    pub(super) fn tokens(&self, ended: &Ended) -> Option<u64> {
        (self.tokens)(&Printed::of(ended)).filter(|tokens| *tokens > 0)
    }
}
