//! The file of tokens, as editors save it, and where the commands find their token.

use std::fs;

use althing_market::tokens::Tokens;
use tempfile::TempDir;

use crate::common::Server;

#[test]
fn the_way_a_file_is_saved_locks_nobody_out() {
    let folder = TempDir::new().expect("there is room");
    let file = folder.path().join("tokens");
    let tokens = Tokens::new(file.clone());
    let owners = [("Ada Lovelace", true), ("björn", false)];
    let secrets = owners.map(|(name, is_manager)| tokens.add(name, is_manager).expect("it is new"));
    let text = fs::read_to_string(&file).expect("it exists");
    for start in ["", "\u{feff}", "\n", "\u{feff}# The team\n  "] {
        for end in ["\n", "\r\n", "\r", " \t\n\n \n", "\n\u{feff}"] {
            let saved = format!("{start}{}", text.replace('\n', end).replace(" agent ", "\tagent  "));
            let utf16 = format!("\u{feff}{saved}").encode_utf16().flat_map(u16::to_le_bytes).collect();
            for bytes in [saved.clone().into_bytes(), utf16] {
                fs::write(&file, bytes).expect("the folder exists");
                for (secret, expected) in secrets.iter().zip(owners) {
                    let owner = tokens.find(secret).expect(&saved).expect(&saved);
                    assert_eq!((&*owner.name, owner.is_manager), expected, "{saved:?}");
                }
            }
        }
    }
    fs::write(&file, format!("# {text}")).expect("the folder exists");
    tokens.remove("björn").expect("he has a token");
    assert_eq!(secrets.map(|secret| tokens.find(&secret).expect("it is valid")), [None, None]);
    assert!(fs::read_to_string(&file).expect("it exists").ends_with(" Ada Lovelace\n"), "comments are kept");
    fs::write(&file, "\nnonsense").expect("the folder exists");
    assert!(tokens.owners().is_err_and(|error| error.to_string().starts_with("line 2 of")));
}

/// The law: the flag comes first, then `ALTHING_MARKET_TOKEN` unless it is empty, then `ALTHING_TOKEN`.
#[test]
fn a_command_uses_the_first_token_that_is_set_and_prints_none() {
    let folder = TempDir::new().expect("there is room");
    let file = folder.path().join("tokens");
    let secret = Tokens::new(file.clone()).add("ada", false).expect("it is new");
    let server = Server::start(&["--tokens", &file.to_string_lossy()]);
    let right = Some(secret.as_str());
    let values = [None, Some(""), Some("7"), right];
    let pairs = values.into_iter().flat_map(|preferred| values.map(|fallback| (preferred, fallback)));
    for (case, (preferred, fallback)) in pairs.enumerate() {
        let succeeds = |arguments: &[&str]| {
            let mut command = server.command(arguments);
            for (name, value) in [("ALTHING_MARKET_TOKEN", preferred), ("ALTHING_TOKEN", fallback)] {
                command.env_remove(name).envs(value.map(|value| (name, value)));
            }
            let output = command.output().expect("it runs");
            assert!(!format!("{output:?}").contains(&secret), "case {case} prints the secret");
            output.status.success()
        };
        let expected = preferred.filter(|token| !token.is_empty()).or(fallback);
        assert_eq!(succeeds(&["tasks"]), expected == right, "case {case}");
        assert!(succeeds(&["tasks", "--token", &secret]), "case {case}");
        assert!(succeeds(&["tasks", "--help"]), "case {case}");
    }
}

/// `althing-lead` gives its program such a token.
#[test]
fn a_fencing_token_is_no_access_token() {
    let folder = TempDir::new().expect("there is room");
    let file = folder.path().join("tokens");
    Tokens::new(file.clone()).add("ada", false).expect("it is new");
    let server = Server::start(&["--tokens", &file.to_string_lossy()]);

    let unsent = "the server demands a token";
    for (value, expected) in
        [("1", unsent), ("1799515471000001", unsent), ("althing_1", "this token is unknown")]
    {
        let mut command = server.command(&["tasks"]);
        let output = command.env_remove("ALTHING_MARKET_TOKEN").env("ALTHING_TOKEN", value).output();
        let error = String::from_utf8_lossy(&output.expect("it runs").stderr).into_owned();
        assert!(error.contains(expected), "{value}: {error}");
    }
}
