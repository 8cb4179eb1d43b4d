"""The three model APIs that coding clients speak, as far as a scripted model needs them."""

import json
import time
import uuid
from dataclasses import dataclass
from typing import Any, Protocol

Json = dict[str, Any]
# What each answer claims to have used.
FRESH_TOKENS = 5_000
CACHED_TOKENS = 15_000
OUTPUT_TOKENS = 1_000


@dataclass
class Call:
    tool: str
    arguments: Json


class Api(Protocol):
    def tools(self, request: Json) -> list[Json]:
        """The tools that the client offers."""

    def results(self, request: Json) -> list[Any]:
        """What the tools have answered so far."""

    def events(self, request: Json, step: Call | str) -> list[Json]:
        """The stream with which the model calls a tool or ends its turn."""

    def limit(self, seconds: int) -> tuple[dict[str, str], Json]:
        """The headers and the error for a usage limit that ends after this time."""


class Anthropic:
    def tools(self, request: Json) -> list[Json]:
        return list(request.get("tools", []))

    def results(self, request: Json) -> list[Any]:
        blocks = [block for it in request["messages"] if isinstance(it["content"], list) for block in it["content"]]
        return [it.get("content") for it in blocks if it["type"] == "tool_result"]

    def events(self, request: Json, step: Call | str) -> list[Json]:
        if isinstance(step, str):
            block: Json = {"type": "text", "text": ""}
            delta = {"type": "text_delta", "text": step}
            reason = "end_turn"
        else:
            block = {"type": "tool_use", "id": new_id(), "name": step.tool, "input": {}}
            delta = {"type": "input_json_delta", "partial_json": json.dumps(step.arguments)}
            reason = "tool_use"
        usage = {"input_tokens": FRESH_TOKENS, "cache_read_input_tokens": CACHED_TOKENS, "output_tokens": 0}
        message = {"id": new_id(), "type": "message", "role": "assistant", "model": request["model"], "content": []}
        return [
            {"type": "message_start", "message": message | {"usage": usage}},
            {"type": "content_block_start", "index": 0, "content_block": block},
            {"type": "content_block_delta", "index": 0, "delta": delta},
            {"type": "content_block_stop", "index": 0},
            {"type": "message_delta", "delta": {"stop_reason": reason}, "usage": {"output_tokens": OUTPUT_TOKENS}},
            {"type": "message_stop"},
        ]

    def limit(self, seconds: int) -> tuple[dict[str, str], Json]:
        # With a shorter delay, the client would retry by itself.
        return {"retry-after": str(max(seconds, 3600))}, {"type": "rate_limit_error", "message": "Not now."}


class OpenAi:
    def tools(self, request: Json) -> list[Json]:
        return [tool for it in [request, *request["input"]] for tool in it.get("tools", [])]

    def results(self, request: Json) -> list[Any]:
        return [it["output"] for it in request["input"] if it.get("type", "").endswith("_call_output")]

    def events(self, request: Json, step: Call | str) -> list[Json]:
        if isinstance(step, str):
            item: Json = {"type": "message", "role": "assistant", "content": [{"type": "output_text", "text": step}]}
        else:
            item = {"type": "custom_tool_call", "call_id": new_id(), "name": step.tool} | step.arguments
            for group in self.tools(request):
                if any(tool["name"] == step.tool for tool in group.get("tools", [])):
                    item["namespace"] = group["name"]
        usage = {
            "input_tokens": FRESH_TOKENS + CACHED_TOKENS,
            "input_tokens_details": {"cached_tokens": CACHED_TOKENS},
            "output_tokens": OUTPUT_TOKENS,
            "total_tokens": FRESH_TOKENS + CACHED_TOKENS + OUTPUT_TOKENS,
        }
        response: Json = {"id": new_id()}
        return [
            {"type": "response.created", "response": response},
            {"type": "response.output_item.done", "item": item | {"id": new_id()}},
            {"type": "response.completed", "response": response | {"usage": usage}},
        ]

    def limit(self, seconds: int) -> tuple[dict[str, str], Json]:
        return {}, {"type": "usage_limit_reached", "message": "Not now.", "resets_at": int(time.time()) + seconds}


class Google:
    def tools(self, request: Json) -> list[Json]:
        return [it for group in request.get("tools", []) for it in group.get("functionDeclarations", [])]

    def results(self, request: Json) -> list[Any]:
        parts = [part for it in request["contents"] for part in it["parts"]]
        return [part["functionResponse"]["response"] for part in parts if "functionResponse" in part]

    def events(self, request: Json, step: Call | str) -> list[Json]:
        part = (
            {"text": step} if isinstance(step, str) else {"functionCall": {"name": step.tool, "args": step.arguments}}
        )
        usage = {
            "promptTokenCount": FRESH_TOKENS + CACHED_TOKENS,
            "cachedContentTokenCount": CACHED_TOKENS,
            "candidatesTokenCount": OUTPUT_TOKENS,
            "totalTokenCount": FRESH_TOKENS + CACHED_TOKENS + OUTPUT_TOKENS,
        }
        candidate = {"content": {"role": "model", "parts": [part]}, "finishReason": "STOP"}
        return [{"candidates": [candidate], "usageMetadata": usage}]

    def limit(self, seconds: int) -> tuple[dict[str, str], Json]:
        cause = {
            "@type": "type.googleapis.com/google.rpc.ErrorInfo",
            "reason": "QUOTA_EXHAUSTED",
            "domain": "cloudcode-pa.googleapis.com",
        }
        message = f"You have exhausted your capacity on this model. Your quota will reset after {seconds}s."
        return {}, {"code": 429, "status": "RESOURCE_EXHAUSTED", "message": message, "details": [cause]}


def new_id() -> str:
    return f"id_{uuid.uuid4().hex}"
