#!/usr/bin/env python3
"""Three agents work through ten tasks, and one of them is killed. Then unusual JSON, and a cancelled call.

Usage: agents.py PATH/TO/althing-market

This needs the Python package `mcp`. With version 2, the agents speak the latest revision of the Model Context
Protocol, and with version 1 an older one.
"""

import asyncio
import itertools
import json
import sys
import tempfile
import time
from contextlib import asynccontextmanager

import mcp

# In seconds. The server waits for about a second more. On a busy machine, one call can take most of a second.
LEASE = 5
RENEWAL_INTERVAL = 0.5
COST = 3


@asynccontextmanager
async def connect(url):
    """Yields the revision of the protocol, and a function that calls tools."""
    if hasattr(mcp, "Client"):
        async with mcp.Client(url) as client:
            yield client.protocol_version, caller(client)
    else:
        from mcp.client.streamable_http import streamable_http_client

        async with streamable_http_client(url) as (read, write, _), mcp.ClientSession(read, write) as client:
            yield (await client.initialize()).protocolVersion, caller(client)


def caller(client):
    async def call(tool, **arguments):
        """Returns the output of the tool, or a text if something was wrong."""
        result = (await client.call_tool(tool, arguments)).model_dump(by_alias=True)
        text = result["content"][0]["text"]
        if result["isError"]:
            return text
        assert json.loads(text) == result["structuredContent"], text
        return result["structuredContent"]

    return call


async def work(url, name):
    """An agent. It prints which tasks it begins, and which ones it has done."""
    async with connect(url) as (_, call):
        while True:
            answer = await call("ask_for_work", agent=name, cost=COST, wait=5)
            if "task" in answer:
                holding = {"agent": name, "task": answer["task"], "token": answer["token"]}
                print(json.dumps(holding), flush=True)
                for _ in itertools.count() if name == "cleo" else range(3):  # Cleo never finishes.
                    await asyncio.sleep(RENEWAL_INTERVAL)
                    assert "deadline" in await call("still_working", **holding)
                done = await call("deliver_result", **holding, result=answer["input"] ** 2)
                print(json.dumps({**holding, "paid": done["paid"]}), flush=True)
            elif answer["unfinished"] == 0:
                return


async def start(url, name):
    """Starts an agent as a process of its own."""
    command = [sys.executable, __file__, "--agent", url, name]
    return await asyncio.create_subprocess_exec(*command, stdout=asyncio.subprocess.PIPE)


async def read(agent):
    """Yields what an agent says, and shows it."""
    async for line in agent.stdout:
        line = json.loads(line)
        print(f"  {line['agent']} {'has done' if 'paid' in line else 'begins'} task {line['task']}")
        yield line


async def demonstrate(url):
    async with connect(url) as (revision, call):
        print(f"Three agents, ten tasks, and revision {revision} of the protocol:")
        numbers = list(range(1, 11))
        tasks = [{"title": f"Square the number {number}", "input": number} for number in numbers]
        assert (await call("post_tasks", tasks=tasks))["tasks"] == numbers

        cleo = await start(url, "cleo")
        lost = await anext(read(cleo))
        begin = time.monotonic()
        others = [await start(url, "ada"), await start(url, "bob")]
        done = []

        async def follow(agent):
            async for line in read(agent):
                if "paid" in line:
                    done.append(line)
            assert await agent.wait() == 0

        following = asyncio.gather(*map(follow, others))
        # Without her signs of life, Cleo would have lost her task by then.
        while len(done) < 5 or time.monotonic() < begin + 2 * LEASE:
            await asyncio.sleep(0.05)
        task = await call("read_task", task=lost["task"])
        assert (task["state"], task["agent"], task["attempt"]) == ("in_progress", "cleo", 1), task
        cleo.kill()
        print("  cleo is killed")
        await following

        # Each task was done once, and paid once.
        assert sorted(line["task"] for line in done) == numbers, done
        for line in done:
            task = await call("read_task", task=line["task"])
            assert (task["state"], task["agent"], task["result"]) == ("done", line["agent"], line["task"] ** 2), task
            assert task["attempt"] == (2 if task["task"] == lost["task"] else 1), task
            assert task["price"] == line["paid"] == COST, task

        # If Cleo came back, she would be too late.
        answer = await call("deliver_result", **lost, result=0)
        assert "no longer belongs to `cleo`" in answer, answer
        assert (await call("read_task", task=lost["task"]))["result"] == lost["task"] ** 2
        print(f"All ten tasks are done, and each was paid once. If cleo came back, she would hear:\n  {answer}")


async def read_back(url):
    """Whatever the server accepts, this client gets back unchanged."""
    deep = []
    for _ in range(99):
        deep = [deep]
    inputs = [{"z": 10**30 + 1, "a": 0.1}, 10**300, deep, "a\u2028b\x85c\r\n\0", "\0[1]", "1", None]
    async with connect(url) as (_, call):
        tasks = [{"title": "unusual", "input": it, "needs": ["nobody"]} for it in inputs]
        for task, sent in zip((await call("post_tasks", tasks=tasks))["tasks"], inputs, strict=True):
            received = (await call("read_task", task=task))["input"]
            assert json.dumps(received) == json.dumps(sent), received
    print("Long integers, the order of fields and deep nesting are preserved.")


async def cancel(url):
    """A cancelled call wins no task. Version 1 of the package doesn't tell the server when it cancels one."""
    async with connect(url) as (_, call), connect(url) as (_, manager):
        # Dora is too expensive for this task, whose `why` shows whether she is asking.
        cheap = {"title": "probe", "needs": ["dora"], "price_limit": 0}
        [probe] = (await manager("post_tasks", tasks=[cheap]))["tasks"]

        async def why():
            return (await manager("read_task", task=probe))["why"]

        before = await why()
        asking = asyncio.create_task(call("ask_for_work", agent="dora", can=["dora"], cost=1, wait=45))
        while await why() == before:
            await asyncio.sleep(0.02)
        waiting = await why()
        asking.cancel()
        while await why() == waiting:
            await asyncio.sleep(0.02)
        [task] = (await manager("post_tasks", tasks=[{"title": "a", "needs": ["dora"]}]))["tasks"]
        work = await manager("ask_for_work", agent="eve", can=["dora"], cost=2)
        assert work["task"] == task and "previous" not in work, work
    print("A cancelled call wins no task.")


async def main():
    if sys.argv[1] == "--agent":
        return await work(*sys.argv[2:])
    with tempfile.TemporaryDirectory() as folder:
        command = [sys.argv[1], "serve", "--listen", "127.0.0.1:0", "--data", folder, "--lease", f"{LEASE}s"]
        server = await asyncio.create_subprocess_exec(*command, stdout=asyncio.subprocess.PIPE)
        try:
            greeting = (await server.stdout.readline()).decode()
            url = greeting.split()[-1] + "/mcp"
            await asyncio.wait_for(demonstrate(url), 120)
            await asyncio.wait_for(read_back(url), 60)
            if hasattr(mcp, "Client"):
                await asyncio.wait_for(cancel(url), 40)
        finally:
            server.terminate()
            await server.wait()


asyncio.run(main())
