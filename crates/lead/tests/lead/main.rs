//! Runs `althing-lead` in real processes, with shell scripts as its programs.
#![cfg(target_os = "linux")]

mod commands;
mod defaults;
mod group;
mod signals;
mod stopping;
mod torture;
