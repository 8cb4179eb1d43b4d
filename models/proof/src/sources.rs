//! Reads the library's source for what no execution of the harness can notice: code that it never calls, or never compiles.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use quote::ToTokens;
use syn::visit::{self, Visit};
use syn::{Attribute, Block, Expr, FnArg, ImplItem, Item, Signature, Visibility};

use crate::job::Job;
use crate::queue::is_replaced;
use crate::specs::read;

/// A proved machine. Its fields are private, so only the code in its folder can change it.
struct Machine {
    check: &'static str,
    name: &'static str,
    folder: &'static str,
    harness: &'static str,
    /// The functions that create or change the machine or its configuration. The harness calls each.
    entries: &'static str,
    /// The functions that look like those, but change or return something else.
    others: &'static str,
}

const MACHINES: [Machine; 5] = [
    Machine {
        check: "election/methods",
        name: "Election",
        folder: "src/raft/election",
        harness: "models/proof/harness/src/election.rs",
        entries: "Election::restart Election::step Election::start Election::handle_timer Election::tell_leader Election::resign \
              Election::set_credential_and_voters Election::from_parts Election::handle_message Election::heard_from_leader \
              Election::heard_from Election::start_election Election::become_candidate Election::config Config::new Config::composed \
              Config::with_credential Config::with_rules Config::with_pre_vote Config::with_check_quorum",
        others: "Elections::observe",
    },
    Machine {
        check: "leases/methods",
        name: "Leadership",
        folder: "src/raft/leadership",
        harness: "models/proof/harness/src/leases/harness.rs",
        entries: "Leadership::restart Leadership::step Config::new Config::with_terms_above Config::with_rules \
                  Config::with_generation Config::with_priority",
        // Apart from the first, only `step` and `restart` can call these.
        others: "Disk::apply Leadership::start_failover Leadership::note_grant Leadership::report_to \
                 Leadership::end_silence Leadership::count_vacancy Leadership::skip_wait Leadership::volunteer \
                 Leadership::note_volunteer Leadership::hand_over Leadership::hear_resignation Leadership::stand_in \
                 Leadership::announce_stop Leadership::announce_step_down Leadership::end_grace Leadership::help_recover \
                 Leadership::recover Preference::hear Preference::end_timeout",
    },
    Machine {
        check: "award/methods",
        name: "Ledger",
        folder: "src/contract_net/ledger",
        harness: "models/proof/harness/src/ledger.rs",
        entries: "Ledger::apply Ledger::write Ledger::amend Ledger::redefine Ledger::revoke Ledger::revive Ledger::of Ledger::part",
        // The entries and the tie call these. The last line is trusted: it loads ledgers, and drops unused accounts.
        others: "Ledger::apply Ledger::apply_by Ledger::cascade Cascade::ledger Cascade::dependency_done Cascade::dependency_failed \
             Task::reannounce Task::advance Task::amend Task::detach Books::new Books::join Books::leave Books::pay Books::link \
             Books::unlink Books::leave_phase Books::enter_phase Books::close_account Books::replace_winner Index::open Index::close \
             Index::hold Index::let_go Index::forget Index::join Index::leave Index::depends Index::name Index::unname \
             Ledger::try_from ::deserialize Ledger::arbitrary Ledger::add_part Ledger::forget_agents",
    },
    Machine {
        check: "one-worker/methods/contractor",
        name: "Contractor",
        folder: "src/contract_net/contractor",
        harness: "models/proof/harness/src/one_worker/contractor.rs",
        entries: "Contractor::restart Contractor::step Config::new Config::with_rules Contractor::config",
        // `step` and `restart` call these.
        others: "Contractor::start Contractor::receive Contractor::expire Contractor::handle Contractor::answer_announcement \
                 Contractor::send_bid Contractor::refuse_to_bid Contractor::drop_rejected_bid Contractor::bid_expires \
                 Contractor::forget_call Contractor::answer_award Contractor::resume_after_restart Contractor::send_claim \
                 Contractor::work_under_grant Contractor::lease_runs_out Contractor::finish_work Contractor::record_outcome \
                 Contractor::send_report Contractor::settle Contractor::raise_floor Contractor::store_gap",
    },
    Machine {
        check: "one-worker/methods/manager",
        name: "Manager",
        folder: "src/contract_net/manager",
        harness: "models/proof/harness/src/one_worker/manager.rs",
        entries: "Manager::restart Manager::step Manager::serve_queue Manager::award_or_wait \
                  Manager::close_without_award Config::new Config::with_award Config::with_windows \
                  Config::with_first_epoch Config::with_rules Manager::config",
        // `step` and `restart` call these.
        others: "Manager::start Manager::receive Manager::expire Manager::handle Manager::begin_round \
                 Manager::leave Manager::end_bidding Manager::end_backoff Manager::end_round \
                 Manager::review_round Manager::reject_bidders Manager::receive_answer \
                 Manager::award_best_bid Manager::award_choice Manager::send_award Manager::resend Manager::answer_claim \
                 Manager::begin_lease Manager::stop_timers Manager::answer_decline Manager::lease_ran_out \
                 Manager::answer_report Manager::clear Manager::cancel Manager::keep_things \
                 Manager::worker_has_stopped Manager::forget Manager::forget_if_unneeded Manager::raise_floor \
                 Manager::tell_of_forgotten Auction::ask Auction::end_backoff Auction::lapse \
                 Auction::ask_again Auction::remove Auction::answer",
    },
];

/// What the machines are made of, apart from their folders.
const SHARED: [&str; 5] =
    ["src/raft/ballot.rs", "src/quorum.rs", "src/node.rs", "src/outbox.rs", "src/clock.rs"];

pub(crate) fn jobs<'a>() -> impl Iterator<Item = Job<'a>> {
    let methods =
        MACHINES.iter().map(|machine| Job::new(machine.check, "tested", || machine.check_methods()));
    methods.chain([Job::new("library/features", "tested", check_features)])
}

impl Machine {
    fn check_methods(&self) -> Result<String> {
        let mut found = Vec::new();
        for path in files("src")? {
            let source = read(&path)?;
            // The harness replaces the manager's queue and gaps, which have a check of their own.
            let is_inside = Path::new(&path).starts_with(self.folder) && !is_replaced(&path);
            let hiding = ["PartialEq for", "debug_assert", "#[path", "include!"]
                .into_iter()
                .find(|it| source.contains(it));
            if let Some(text) = hiding.filter(|_| is_inside || SHARED.contains(&&*path)) {
                bail!("{path} has `{text}`, which can hide state or code from the harness");
            }
            let mut scan = Entries { machine: self, is_inside, found: &mut found, problem: None };
            scan.visit_file(&syn::parse_file(&source).context(path.clone())?);
            if let Some(problem) = scan.problem {
                bail!("{path} {problem}");
            }
        }
        let harness = read(self.harness)?;
        for known in self.entries.split(' ').chain(self.others.split_whitespace()) {
            let place = found
                .iter()
                .position(|it| it == known)
                .with_context(|| format!("`{known}` no longer exists"))?;
            found.remove(place);
        }
        let is_called = |name| [".", "::"].iter().any(|it| harness.contains(&format!("{it}{name}(")));
        let uncalled = self.entries.split(' ').filter(|it| !it.rsplit(':').next().is_some_and(is_called));
        found.extend(uncalled.map(String::from));
        ensure!(
            found.is_empty(),
            "the harness never calls `{}`; call it, and list it in {}",
            found.join("`, `"),
            file!()
        );
        Ok(format!(
            "the harness calls all {} functions that create or change `{}`",
            self.entries.split(' ').count(),
            self.name
        ))
    }
}

/// Finds the functions of one file through which other code can create or change a machine.
struct Entries<'a> {
    machine: &'a Machine,
    is_inside: bool,
    found: &'a mut Vec<String>,
    problem: Option<String>,
}

impl Entries<'_> {
    fn function(&mut self, owner: &str, is_reachable: bool, signature: &Signature, body: &Block) {
        let is_guarded = |word: &str| [self.machine.name, "Config"].contains(&word);
        let changes = signature.inputs.iter().any(|input| {
            let words = if let FnArg::Typed(input) = input { words(&input.ty) } else { words(input) };
            words.contains("mut") && !words.contains("Formatter")
        });
        let creates = words(&signature.output)
            .iter()
            .any(|word| is_guarded(word) || word == "Self" && is_guarded(owner));
        if is_reachable && (changes || creates) {
            self.found.push(format!("{owner}::{}", signature.ident));
        }
        for input in &signature.inputs {
            if let FnArg::Typed(input) = input
                && text(&input.ty).starts_with("& mut Outbox")
            {
                let mut uses = OutboxUses { name: text(&input.pat), is_read: false };
                uses.visit_block(body);
                if uses.is_read {
                    self.problem =
                        Some(format!("does more than append to the outbox in `{}`", signature.ident));
                }
            }
        }
    }
}

impl Visit<'_> for Entries<'_> {
    fn visit_item(&mut self, item: &Item) {
        let name = self.machine.name;
        let is_public = |visibility: &Visibility| !matches!(visibility, Visibility::Inherited);
        match item {
            Item::Mod(module) if is_test(&module.attrs) => return,
            Item::Fn(it) if self.is_inside => self.function("", is_public(&it.vis), &it.sig, &it.block),
            Item::Impl(block) => {
                let path = text(&block.self_ty);
                let owner =
                    path.split(" <").next().and_then(|path| path.rsplit(' ').next()).unwrap_or_default();
                for item in &block.items {
                    if let ImplItem::Fn(it) = item
                        && (self.is_inside || owner == name)
                    {
                        let is_reachable = is_public(&it.vis) || block.trait_.is_some() || !self.is_inside;
                        self.function(owner, is_reachable, &it.sig, &it.block);
                    }
                }
            }
            Item::Trait(it) if self.is_inside && words(it).contains(name) && words(it).contains("mut") => {
                self.problem = Some(format!("can change `{name}` in the trait `{}`", it.ident));
            }
            Item::Struct(it)
                if it.ident == name
                    && self.is_inside
                    && it.fields.iter().any(|field| is_public(&field.vis)) =>
            {
                self.problem = Some(format!("lets other modules write to a field of `{name}`"));
            }
            Item::Macro(_) if self.is_inside => {
                self.problem = Some("has a macro, which can hide a method".into())
            }
            _ => {}
        }
        visit::visit_item(self, item);
    }

    fn visit_path(&mut self, path: &syn::Path) {
        let has = |name: &str| path.segments.iter().any(|it| it.ident == name);
        if has(self.machine.name) && has("from_parts") {
            self.problem = Some("calls `from_parts`, which can make any state".into());
        }
        visit::visit_path(self, path);
    }
}

/// A machine that only appends to its outbox, or passes it on to a method, does the same whatever it contains.
struct OutboxUses {
    name: String,
    is_read: bool,
}

impl Visit<'_> for OutboxUses {
    fn visit_expr(&mut self, expression: &Expr) {
        let arguments = match expression {
            Expr::MethodCall(call) => {
                let appends = ["send", "arm", "disarm", "output"].iter().any(|it| call.method == it);
                if !appends || text(&call.receiver) != self.name {
                    self.visit_expr(&call.receiver);
                }
                &call.args
            }
            Expr::Call(call) if text(&call.func).starts_with("Self ::") => &call.args,
            Expr::Path(_) | Expr::Macro(_) => return self.is_read |= words(expression).contains(&self.name),
            _ => return visit::visit_expr(self, expression),
        };
        for argument in arguments {
            if text(argument) != self.name {
                self.visit_expr(argument);
            }
        }
    }
}

/// The harness has the default features, and a feature only adds items. So other features cannot change what was proved.
fn check_features() -> Result<String> {
    let defaults = |path| {
        Ok::<_, anyhow::Error>(read(path)?.lines().find(|it| it.starts_with("default = ")).map(String::from))
    };
    let library = defaults("Cargo.toml")?.context("the library has no default features")?;
    ensure!(
        defaults("models/proof/harness/Cargo.toml")?.as_ref() == Some(&library),
        "the harness needs the library's `{library}`"
    );
    let files = files("src")?;
    for path in &files {
        let source = read(path)?;
        let mut conditions = Conditions::default();
        conditions.visit_file(&syn::parse_file(&source).context(path.clone())?);
        let in_macro = ["cfg!", "cfg_select!"].into_iter().find(|it| source.contains(it));
        if let Some(condition) = in_macro.or(conditions.changing.as_deref()) {
            bail!("{path} has `{condition}`, so another build can behave differently");
        }
    }
    Ok(format!(
        "the harness has the default features, and in all {} files, features only add items",
        files.len()
    ))
}

#[derive(Default)]
struct Conditions {
    /// Within a function, a type or the implementation of a trait, a condition changes something that exists anyway.
    is_within_item: bool,
    changing: Option<String>,
}

impl Conditions {
    fn within(&mut self, visit: impl FnOnce(&mut Self)) {
        let outer = std::mem::replace(&mut self.is_within_item, true);
        visit(self);
        self.is_within_item = outer;
    }
}

impl Visit<'_> for Conditions {
    fn visit_item(&mut self, item: &Item) {
        match item {
            Item::Mod(module) if is_test(&module.attrs) => return,
            Item::Impl(block) if block.trait_.is_some() => {
                self.within(|this| block.items.iter().for_each(|it| this.visit_impl_item(it)))
            }
            _ => {}
        }
        visit::visit_item(self, item);
    }

    fn visit_block(&mut self, block: &Block) {
        self.within(|this| visit::visit_block(this, block));
    }

    fn visit_field(&mut self, field: &syn::Field) {
        self.within(|this| visit::visit_field(this, field));
    }

    fn visit_attribute(&mut self, attribute: &Attribute) {
        let only_adds = || {
            words(attribute)
                .iter()
                .all(|word| ["cfg", "all", "any", "feature", "doc", "test"].contains(&&**word))
        };
        if attribute.path().is_ident("cfg") && (self.is_within_item || !only_adds()) {
            self.changing = Some(text(attribute).replace(' ', ""));
        }
    }
}

fn is_test(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|it| text(&it.meta) == "cfg (test)")
}

/// The tokens, with spaces between them.
pub(crate) fn text(code: &impl ToTokens) -> String {
    code.to_token_stream().to_string()
}

/// The names and keywords outside of strings.
pub(crate) fn words(code: &impl ToTokens) -> BTreeSet<String> {
    let text = text(code);
    let words = text
        .split('"')
        .step_by(2)
        .flat_map(|it| it.split(|letter: char| !letter.is_alphanumeric() && letter != '_'));
    words.filter(|word| !word.is_empty()).map(String::from).collect()
}

/// The Rust files in a folder and below it.
pub(crate) fn files(folder: &str) -> Result<BTreeSet<String>> {
    let mut all = BTreeSet::new();
    for entry in
        fs::read_dir(folder).with_context(|| format!("cannot read {folder} in the current directory"))?
    {
        let path = entry?.path().to_string_lossy().into_owned();
        if Path::new(&path).is_dir() {
            all.extend(files(&path)?);
        } else if path.ends_with(".rs") {
            all.insert(path);
        }
    }
    Ok(all)
}
