use std::path::PathBuf;

use althing_table::text::escaped;
use anyhow::Result;
use clap::{Args, Subcommand};

use super::print;
use crate::tokens::Tokens;

/// Changes who may use a server.
#[derive(Args)]
pub(crate) struct Token {
    #[command(subcommand)]
    change: Change,
    /// The file with the tokens. It only contains their hashes. A server notices every change at once
    #[arg(
        long,
        global = true,
        env = "ALTHING_TOKENS",
        default_value = "althing-tokens",
        value_name = "FILE"
    )]
    tokens: PathBuf,
}

#[derive(Subcommand)]
enum Change {
    /// Create a token, and print it. This is the only time that you can see it
    Add {
        /// Whose token it is. An agent with a token always acts under this name
        name: String,
        /// Let its owner cancel tasks, take backups and change the members, too
        #[arg(long)]
        manager: bool,
    },
    /// List those who have tokens
    List,
    /// Remove a token. It is refused from now on
    Remove {
        /// Whose token it is
        name: String,
    },
}

impl Token {
    /// Makes the change.
    ///
    /// # Errors
    /// If the file cannot be read or changed, or the name is wrong.
    pub(crate) fn run(&self) -> Result<()> {
        let tokens = Tokens::new(self.tokens.clone());
        match &self.change {
            Change::Add { name, manager } => {
                print(&tokens.add(name, *manager)?)?;
                let (name, file) = (escaped(name), escaped(&self.tokens.to_string_lossy()));
                eprintln!("Give this to `{name}` as ALTHING_MARKET_TOKEN. The server needs --tokens {file}");
            }
            Change::List => {
                for owner in tokens.owners()? {
                    print(&format!("{}{}", owner.name, if owner.is_manager { " (manager)" } else { "" }))?;
                }
            }
            Change::Remove { name } => tokens.remove(name)?,
        }
        Ok(())
    }
}
