//! An agent that prints its environment gives away none of its secrets, and its other output stays as it is.

use serde_json::json;

use super::repository::Repository;

const SECRETS: [(&str, &str); 13] = [
    ("ANTHROPIC_API_KEY", "sk-ant-api03-Zm9vYmFy"),
    ("LONGER_API_KEY", "sk-ant-api03-Zm9vYmFy-cXV1eA"),
    ("GH_TOKEN", "ghp_0aB1cD2eF3gH"),
    ("AWS_SECRET_ACCESS_KEY", "/JalrXUtnFEMI/K7MDENG+bPxRfiCY"),
    ("SECRET_KEY_BASE", "6f1ed002ab5595x5y0z4"),
    ("PGPASSWORD", "correct horse battery"),
    ("SMTP_PASS", "Tr0ub4dor&3xyz"),
    ("npm_config__authToken", "npm_9zY8xW7vU6tS"),
    ("MYSQL_PWD", "open-sesame-4711"),
    ("GH_PAT", "github_pat_5rQ4pO3n"),
    ("QUOTED_SECRET", r#"ab"cd\efghijklmnop"#),
    ("API_KEYS2", "k1-aaaaaa,k2-bbbbbb"),
    ("DEPLOY_KEY", "MIIEvQIBADANBgkqhkiG\n9w0BAQEFAASCBKcwggSj"),
];

const ORDINARY: [(&str, &str); 11] = [
    ("POSTGRES_PASSWORD", "postgres"),
    ("EMPTY_TOKEN", ""),
    ("FENCING_TOKEN", "1800000000000000"),
    ("SSH_KEY", "/nowhere/.ssh/id_ed25519"),
    ("SIGNING_KEY", "/etc/signing/current"),
    ("TLS_KEY", "./certificates/server.key"),
    ("GOOGLE_APPLICATION_CREDENTIALS", "~/service-account.json"),
    ("TOKEN_FILE", "secrets/access-token"),
    ("SECRET_NAME", "production-database"),
    ("KEYBOARD_LAYOUT", "international-english"),
    ("TOKENIZER_MODEL", "bert-base-uncased"),
];

#[test]
fn secrets_reach_neither_the_list_nor_a_commit_message_and_other_values_stay() {
    let repository = Repository::start(&[]);
    repository.bench.post(&json!({ "title": "a" }));

    let names: Vec<_> = SECRETS.iter().chain(&ORDINARY).map(|(name, _)| *name).collect();
    let script = format!(
        r#"set -e; printenv QUOTED_SECRET | sed 's/["\\]/\\&/g'; printenv {names}; printenv {names} >&2; test $run = 2
        printenv GH_TOKEN >"$SHARED/seen"; echo "$PGPASSWORD" >settings; git add settings; git commit -qm "$GH_TOKEN""#,
        names = names.join(" ")
    );
    let mut work = repository.command(&["--until-idle"], &script);
    let log = work.envs(SECRETS).envs(ORDINARY).output().expect("it runs").stderr;

    let task = repository.bench.task(1);
    assert_eq!(task["state"], "done", "{task}");
    let messages = repository.git(&["log", "--format=%B", "althing"]);
    for stored in [task.to_string(), messages, String::from_utf8_lossy(&log).into()] {
        // The end of a secret would be left over if a shorter one were masked first.
        for line in SECRETS.iter().flat_map(|(_, value)| value.lines()) {
            assert!(!stored.contains(&line[line.len() - 6..]), "{line}: {stored}");
        }
    }

    let visible = ORDINARY.map(|(_, value)| value).join("\n");
    super::assert_contains(&task["history"][0]["stdout"], &visible);
    assert_eq!(repository.bench.read("seen").trim(), "ghp_0aB1cD2eF3gH", "the program has the real value");
    assert_eq!(repository.files(), ".gitignore settings", "a test password may belong in a file");
}
