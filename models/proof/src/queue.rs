//! Reads the manager's source for what lets the harness replace its queue and its gaps: see `queue.rs` and `gaps.rs` in
//! `harness/src/one_worker`.

use std::path::Path;

use anyhow::{Context, bail};
use syn::visit::{self, Visit};
use syn::{Expr, FnArg, ImplItemFn, Signature, Stmt, Visibility};

use crate::job::Job;
use crate::sources::{files, text, words};
use crate::specs::read;

const MANAGER: &str = "src/contract_net/manager";
const QUEUE: &str = "src/contract_net/manager/queue";
const GAPS: &str = "src/contract_net/manager/gaps.rs";

/// With these, the queue could add methods to the manager, or write and send.
const FORBIDDEN: [&str; 4] = ["Manager", "Persistent", "Outbox", "Effects"];

/// The functions that end a step or a restart.
const HANDLERS: [&str; 4] = ["start", "receive", "expire", "handle"];

/// The functions that lead to a proposal, each with the only one that may call it. In addition, a handler may end with `serve_queue`.
const CALLERS: [(&str, Option<&str>); 6] = [
    ("propose", Some("next_proposal")),
    ("next_proposal", Some("serve_queue")),
    ("serve_queue", None),
    ("receive", Some("step")),
    ("expire", Some("step")),
    ("handle", Some("step")),
];

pub(crate) fn job<'a>() -> Job<'a> {
    Job::new("one-worker/methods/queue", "tested", || {
        for path in files(MANAGER)? {
            let file = syn::parse_file(&read(&path)?).context(path.clone())?;

            let problem = if is_replaced(&path) {
                let part = if path == GAPS { "the gaps" } else { "the queue" };
                let is_root = path == GAPS || path == format!("{QUEUE}/mod.rs");
                let mut access = Access { part, is_root, problem: None };
                access.visit_file(&file);
                access.problem
            } else {
                let mut proposals = Proposals { problem: None };
                proposals.visit_file(&file);
                proposals.problem
            };
            if let Some(problem) = problem {
                bail!("{path} {problem}");
            }
        }
        Ok("the queue and the gaps can change only themselves, and proposals come at the end of a step"
            .into())
    })
}

/// Whether the harness's manager has other code in place of this file.
pub(crate) fn is_replaced(path: &str) -> bool {
    path == GAPS || Path::new(path).starts_with(QUEUE)
}

/// Finds the ways in which one file of the queue, or that of the gaps, could change something else.
struct Access {
    part: &'static str,
    /// In the other files, `pub(super)` reaches only the queue.
    is_root: bool,
    problem: Option<String>,
}

impl Access {
    fn function(&mut self, visibility: &Visibility, signature: &Signature) {
        let is_internal = match text(visibility).as_str() {
            "" => true,
            "pub (super)" => !self.is_root,
            _ => false,
        };
        let changes_argument = signature
            .inputs
            .iter()
            .any(|input| matches!(input, FnArg::Typed(input) if is_mutable(&input.ty)));

        if changes_argument && !is_internal {
            self.problem = Some(format!("lets {} change an argument of `{}`", self.part, signature.ident));
        }
    }
}

impl Visit<'_> for Access {
    fn visit_ident(&mut self, name: &syn::Ident) {
        if FORBIDDEN.iter().any(|forbidden| name == forbidden) {
            self.problem = Some(format!("lets {} use `{name}`", self.part));
        }
    }

    fn visit_field(&mut self, field: &syn::Field) {
        if is_mutable(&field.ty) {
            self.problem = Some(format!("lets {} change something through `{}`", self.part, text(&field.ty)));
        }
        visit::visit_field(self, field);
    }

    fn visit_item_type(&mut self, alias: &syn::ItemType) {
        if is_mutable(&alias.ty) {
            self.problem = Some(format!("lets {} change something through `{}`", self.part, alias.ident));
        }
        visit::visit_item_type(self, alias);
    }

    fn visit_item_fn(&mut self, function: &syn::ItemFn) {
        self.function(&function.vis, &function.sig);
        visit::visit_item_fn(self, function);
    }

    fn visit_impl_item_fn(&mut self, function: &ImplItemFn) {
        self.function(&function.vis, &function.sig);
        visit::visit_impl_item_fn(self, function);
    }
}

fn is_mutable(kind: &syn::Type) -> bool {
    words(kind).contains("mut")
}

/// Finds a proposal that could come in the middle of a step, where the invariant need not hold.
struct Proposals {
    problem: Option<String>,
}

impl Proposals {
    fn function(&mut self, name: &str, mut body: &[Stmt]) {
        if HANDLERS.contains(&name) {
            // `start` returns its manager.
            if let [rest @ .., Stmt::Expr(Expr::Path(_), None)] = body {
                body = rest;
            }
            if let [rest @ .., Stmt::Expr(Expr::MethodCall(call), _)] = body
                && call.method == "serve_queue"
            {
                body = rest;
            }
        }

        for (callee, caller) in CALLERS {
            if caller != Some(name) && body.iter().any(|statement| words(statement).contains(callee)) {
                self.problem =
                    Some(format!("may serve the queue in the middle of a step: `{name}` calls `{callee}`"));
            }
        }
    }
}

impl Visit<'_> for Proposals {
    fn visit_item_fn(&mut self, function: &syn::ItemFn) {
        self.function(&function.sig.ident.to_string(), &function.block.stmts);
    }

    fn visit_impl_item_fn(&mut self, function: &ImplItemFn) {
        self.function(&function.sig.ident.to_string(), &function.block.stmts);
    }
}
