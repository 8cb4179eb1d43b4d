"""How to point each client at the scripted model, and how that model uses its tools. No setting grants a permission."""

import json
from collections.abc import Callable
from dataclasses import dataclass

from apis import Anthropic, Api, Call, Google, Json, OpenAi
from model import URL


@dataclass
class Client:
    api: Api
    environment: dict[str, str]
    # The files in its home.
    settings: dict[str, str]
    # Whether it prints when a usage limit ends, if it has an API key.
    names_reset: bool
    # The calls with which its model learns about the server's tools.
    discover: list[Call]
    mcp: Callable[[str, Json], Call]
    write: Callable[[str, str], Call]
    shell: Callable[[str], Call]


def javascript(tool: str, argument: Json | str) -> Call:
    """Codex's model calls all tools from scripts."""
    return Call("exec", {"input": f"text(await tools.{tool}({json.dumps(argument)}))"})


def patch(path: str, text: str) -> Call:
    lines = "".join(f"+{line}\n" for line in text.splitlines())
    return javascript("apply_patch", f"*** Begin Patch\n*** Add File: {path}\n{lines}*** End Patch")


CODEX_SETTINGS = f"""model_provider = "scripted"
check_for_update_on_startup = false
analytics.enabled = false
feedback.enabled = false
[model_providers.scripted]
name = "scripted"
base_url = "{URL}/v1"
env_key = "SCRIPTED_KEY"
wire_api = "responses"
"""
GEMINI_SETTINGS = {
    "security": {"auth": {"selectedType": "gemini-api-key"}},
    "model": {"name": "gemini-2.5-pro"},
    "general": {"enableAutoUpdate": False, "enableAutoUpdateNotification": False},
    "privacy": {"usageStatisticsEnabled": False},
}
CLIENTS = {
    "claude": Client(
        api=Anthropic(),
        environment={
            "ANTHROPIC_BASE_URL": URL,
            "ANTHROPIC_API_KEY": "dummy",
            "CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC": "1",
        },
        settings={},
        names_reset=False,
        discover=[Call("ToolSearch", {"query": "select:mcp__althing__ask_for_work,mcp__althing__deliver_result"})],
        mcp=lambda tool, arguments: Call(f"mcp__althing__{tool}", arguments),
        write=lambda path, text: Call("Write", {"file_path": path, "content": text}),
        shell=lambda command: Call("Bash", {"command": command}),
    ),
    "codex": Client(
        api=OpenAi(),
        environment={"SCRIPTED_KEY": "dummy"},
        settings={".codex/config.toml": CODEX_SETTINGS},
        names_reset=True,
        discover=[Call("exec", {"input": "text(ALL_TOOLS.filter(it => it.name.includes('althing')))"})],
        mcp=lambda tool, arguments: javascript(f"mcp__althing__{tool}", arguments),
        write=patch,
        shell=lambda command: javascript("exec_command", {"cmd": command, "login": False}),
    ),
    "gemini": Client(
        api=Google(),
        environment={"GOOGLE_GEMINI_BASE_URL": URL, "GEMINI_API_KEY": "dummy"},
        settings={".gemini/settings.json": json.dumps(GEMINI_SETTINGS)},
        names_reset=True,
        discover=[],
        mcp=lambda tool, arguments: Call(f"mcp_althing_{tool}", arguments),
        write=lambda path, text: Call("write_file", {"file_path": path, "content": text}),
        shell=lambda command: Call("run_shell_command", {"command": command}),
    ),
}
