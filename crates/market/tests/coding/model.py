"""A scripted model on a loopback port."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from apis import Api, Call, Json

PORT = 7301
URL = f"http://127.0.0.1:{PORT}"
ANSWER = "I have done it."


@dataclass
class Refusal:
    status: int
    headers: dict[str, str]
    error: Json


class Model(ThreadingHTTPServer):
    """Its script gets the conversation as text, and returns all calls of that conversation or a refusal."""

    def __init__(self, api: Api) -> None:
        super().__init__(("127.0.0.1", PORT), Handler)
        self.api = api
        self.script: Callable[[str], list[Call] | Refusal] = lambda _: []
        self.last_request: Json = {}
        self.answers = 0

    def step(self, request: Json) -> Call | Refusal | str:
        if not self.api.tools(request):
            return "A side question, such as a title for the conversation."
        self.last_request = request
        calls = self.script(json.dumps(request))
        if isinstance(calls, Refusal):
            return calls
        made = len(self.api.results(request))
        return calls[made] if made < len(calls) else ANSWER


class Handler(BaseHTTPRequestHandler):
    server: Model

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if not self.path.partition("?")[0].endswith(("/messages", "/responses", ":streamGenerateContent")):
            self.send_error(404)
            return
        step = self.server.step(request)
        if isinstance(step, Refusal):
            headers = step.headers | {"Content-Type": "application/json"}
            self.answer(step.status, headers, json.dumps({"type": "error", "error": step.error}))
            return
        self.server.answers += 1
        stream = ""
        for event in self.server.api.events(request, step):
            stream += f"event: {event['type']}\n" if "type" in event else ""
            stream += f"data: {json.dumps(event)}\n\n"
        self.answer(200, {"Content-Type": "text/event-stream"}, stream)

    def answer(self, status: int, headers: dict[str, str], body: str) -> None:
        self.send_response(status)
        for name, value in (headers | {"Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, format: str, *args: object) -> None:
        """Keeps requests out of the log."""
