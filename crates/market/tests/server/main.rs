//! The real server, with real clients.

mod attacks;
mod audit;
#[cfg(target_os = "linux")]
mod beats;
mod bids;
#[cfg(target_os = "linux")]
mod clients;
mod commands;
mod common;
mod data;
#[cfg(target_os = "linux")]
mod default_folder;
#[cfg(target_os = "linux")]
mod defaults;
#[cfg(target_os = "linux")]
mod deleted_folder;
mod description;
mod failures;
mod founders;
mod life;
mod limits;
mod mcp;
#[cfg(target_os = "linux")]
mod memory_limit;
mod migration;
mod naming;
#[cfg(target_os = "linux")]
mod operating;
#[cfg(target_os = "linux")]
mod orchestrator;
mod page;
mod plans;
mod promises;
mod report;
mod schema;
mod setbacks;
mod terms;
mod tokens;
#[cfg(target_os = "linux")]
mod torture;
#[cfg(target_os = "linux")]
mod unknown_callers;
mod upgrade;
mod version;
#[cfg(target_os = "linux")]
mod watched;
#[cfg(target_os = "linux")]
mod work;
#[cfg(target_os = "linux")]
mod working;
