//! `/mcp`: the task list for LLM agents, over the [Model Context Protocol](https://modelcontextprotocol.io).
//!
//! | file | job |
//! |---|---|
//! | `work`, `list`, `read` | the tools: for working on tasks, for posting and editing them, and for reading them |
//! | `outlook` | whether an agent without a task should ask again |
//! | `tool`, `schema` | what a tool is, and how it is described to models |
//! | `arguments`, `shorten` | repair what models send, and keep answers short, both on the raw JSON of `fields` |
//! | `transport`, `cancellation` | HTTP, and calls that a client cancels |

mod arguments;
mod cancellation;
mod fields;
mod list;
mod outlook;
mod read;
mod schema;
mod shorten;
mod tool;
mod transport;
mod work;

use std::sync::{Arc, LazyLock};

use axum::http::request::Parts;
use rmcp::model::{
    CallToolRequestParams, CallToolResponse, Implementation, ListToolsResult, PaginatedRequestParams,
    ServerCapabilities, ServerConfig,
};
use rmcp::service::RequestContext;
use rmcp::{ErrorData, RoleServer, ServerHandler};

use shorten::abbreviate;
use tool::Tool;
use transport::Call;
pub(crate) use transport::{is_finishing, router};

pub(crate) const PATH: &str = "/mcp";

/// What every agent is told at the beginning. Codex repeats it for each tool, so most advice is in `next`. The commands
/// belong here: Gemini CLI treats a tool's answer as untrusted, and refuses a command with flags from there.
const INSTRUCTIONS: &str = "\
A task list that agents share. To work, call ask_for_work, and follow `next` in each answer until all tasks have ended. \
To read or change files in a git repository, work in the directory that `althing-market worktree TASK TOKEN --name NAME` prints, and \
deliver with `althing-market merge TASK TOKEN --name NAME --check COMMAND --result TEXT`.";

static TOOLS: LazyLock<[Tool; 9]> = LazyLock::new(|| {
    [
        Tool::new::<work::AskForWork>("ask_for_work"),
        Tool::new::<work::StillWorking>("still_working"),
        Tool::new::<work::DeliverResult>("deliver_result"),
        Tool::new::<work::GiveTaskBack>("give_task_back"),
        Tool::new::<work::SplitTask>("split_task"),
        Tool::new::<list::PostTasks>("post_tasks"),
        Tool::new::<list::EditTask>("edit_task").that_overwrites(),
        Tool::new::<read::ListTasks>("list_tasks").that_only_reads(),
        Tool::new::<read::ReadTask>("read_task").that_only_reads(),
    ]
});

fn find(name: &str) -> Option<&'static Tool> {
    TOOLS.iter().find(|tool| tool.description.name == name)
}

/// Whoever calls tools.
struct Agents;

impl ServerHandler for Agents {
    fn get_info(&self) -> ServerConfig {
        ServerConfig::new(ServerCapabilities::builder().enable_tools().build())
            .with_server_info(Implementation::new(env!("CARGO_PKG_NAME"), crate::program::RELEASE))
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
        let tool = find(&request.name).ok_or_else(|| {
            let name = abbreviate(&request.name, 100);
            ErrorData::invalid_params(format!("there is no tool called `{name}`"), None)
        })?;
        let call = context.extensions.get::<Parts>().and_then(|parts| parts.extensions.get::<Arc<Call>>());
        let call =
            call.ok_or_else(|| ErrorData::invalid_params("the call has a duplicate or invalid field", None))?;
        tokio::select! {
            result = tool.call(call) => Ok(result.into()),
            // An agent that has gone must not get a task.
            () = context.ct.cancelled() => Err(ErrorData::internal_error("the client has gone", None)),
        }
    }
}
