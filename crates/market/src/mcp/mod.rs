//! `/mcp`: the task list for LLM agents, over the [Model Context Protocol](https://modelcontextprotocol.io).
//!
//! | file | tools |
//! |---|---|
//! | `work` | for agents that work on tasks |
//! | `list` | for whoever wants something done |
//!
//! `tool` describes them to models.

mod list;
mod tool;
mod work;

use std::sync::{Arc, LazyLock};

use axum::Router;
use axum::http::request::Parts;
use rmcp::model::{
    CallToolRequestParams, CallToolResponse, Implementation, ListToolsResult, PaginatedRequestParams,
    ServerCapabilities, ServerConfig,
};
use rmcp::service::RequestContext;
use rmcp::transport::streamable_http_server::session::never::NeverSessionManager;
use rmcp::transport::{StreamableHttpServerConfig, StreamableHttpService};
use rmcp::{ErrorData, RoleServer, ServerHandler};
use serde::Deserialize;

use crate::service::{Caller, Service};
use tool::Tool;

pub(crate) const PATH: &str = "/mcp";

/// What every agent is told at the beginning.
const INSTRUCTIONS: &str = "\
A list of tasks that several agents work on. Each task belongs to one agent at a time.
To work: call ask_for_work, do the task, then call deliver_result. Repeat this until all tasks have ended.
To have something done by others: call post_tasks, then read_task to wait for the results.
Choose a name that no other agent has, such as your role and a random number, and keep it.
If you change files, use a git worktree of your own for each task, so that agents don't edit each other's files.";

static TOOLS: LazyLock<[Tool; 7]> = LazyLock::new(|| {
    [
        Tool::new::<work::AskForWork>("ask_for_work"),
        Tool::new::<work::StillWorking>("still_working"),
        Tool::new::<work::DeliverResult>("deliver_result"),
        Tool::new::<work::GiveTaskBack>("give_task_back"),
        Tool::new::<list::PostTasks>("post_tasks"),
        Tool::new::<list::ListTasks>("list_tasks").that_only_reads(),
        Tool::new::<list::ReadTask>("read_task").that_only_reads(),
    ]
});

fn find(name: &str) -> Option<&'static Tool> {
    TOOLS.iter().find(|tool| tool.description.name == name)
}

/// Whether a message calls a tool that renews or ends a task in progress. The arguments are not kept.
pub(crate) fn is_finishing(message: &[u8]) -> bool {
    #[derive(Deserialize)]
    struct Message {
        method: String,
        params: Parameters,
    }
    #[derive(Deserialize)]
    struct Parameters {
        name: String,
    }
    serde_json::from_slice(message).is_ok_and(|Message { method, params }| {
        method == "tools/call"
            && matches!(&*params.name, "still_working" | "deliver_result" | "give_task_back")
    })
}

/// Answers agents. There are no sessions, so an agent notices nothing if the server restarts.
pub(crate) fn router(service: Service) -> Router {
    // `http::access` has checked `Host` and `Origin` already, because it knows the names of this server.
    let config =
        StreamableHttpServerConfig::default().with_legacy_session_mode(false).disable_allowed_hosts();
    let agents = move || Ok(Agents(service.clone()));
    let service = StreamableHttpService::new(agents, Arc::new(NeverSessionManager::default()), config);
    Router::new().route_service(PATH, service)
}

/// Whoever calls tools.
struct Agents(Service);

impl ServerHandler for Agents {
    fn get_info(&self) -> ServerConfig {
        ServerConfig::new(ServerCapabilities::builder().enable_tools().build())
            .with_server_info(Implementation::new(env!("CARGO_PKG_NAME"), env!("CARGO_PKG_VERSION")))
            .with_instructions(INSTRUCTIONS)
    }

    async fn list_tools(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListToolsResult, ErrorData> {
        Ok(ListToolsResult::with_all_items(TOOLS.iter().map(|tool| tool.description.clone()).collect()))
    }

    fn get_tool(&self, name: &str) -> Option<rmcp::model::Tool> {
        find(name).map(|tool| tool.description.clone())
    }

    async fn call_tool(
        &self,
        request: CallToolRequestParams,
        context: RequestContext<RoleServer>,
    ) -> Result<CallToolResponse, ErrorData> {
        let name = request.name;
        let tool = find(&name)
            .ok_or_else(|| ErrorData::invalid_params(format!("there is no tool called `{name}`"), None))?;
        let caller = context.extensions.get::<Parts>().and_then(|parts| parts.extensions.get::<Caller>());
        let caller = caller.ok_or_else(|| ErrorData::internal_error("it is unknown who is calling", None))?;
        tokio::select! {
            result = (tool.call)(&self.0, caller, request.arguments.unwrap_or_default()) => Ok(result.into()),
            // An agent that has gone must not get a task.
            () = context.ct.cancelled() => Err(ErrorData::internal_error("the client has gone", None)),
        }
    }
}
