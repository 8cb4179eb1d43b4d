// Uses a server through node-redis and ioredis with their default options, and prints what they return as JSON.
// Usage: node transcript.js PORT
import { createHash } from "node:crypto";
import process from "node:process";

import Redis from "ioredis";
import { createClient } from "redis";

const port = Number(process.argv[2]);
const transcript = [];

/** Records a result as text, or a long one as its hash. Of an error, only the code counts. */
async function note(name, promise) {
  const result = await promise.catch((error) => `failed: ${error.message.split(" ")[0]}`);
  const text = JSON.stringify(result, (_, value) => (value instanceof Error ? "failed" : value));
  transcript.push([name, text.length > 200 ? createHash("sha256").update(text).digest("hex") : text]);
}

/** What both clients spell the same way. */
async function common(client) {
  await client.del(["a", "n", "big"]);
  await note("ping", client.ping());
  await note("echo", client.echo("König"));
  await note("info", client.info().then((text) => text.includes("role:")));
  await note("set", client.set("a", "word"));
  await note("get", client.get("a"));
  await note("exists", client.exists(["a", "n"]));
  await note("incr", client.incr("n"));
  await note("decr", client.decr("n"));
  await note("incr of a word", client.incr("a"));
  await note("transaction", client.multi().incr("n").get("a").exec());
  await client.set("big", "x".repeat(100_000));
  await note("large replies", Promise.all(Array.from({ length: 200 }, () => client.get("big"))));
  const pair = (_, key) => [client.set(`k${key}`, `${key}`.padEnd(1000)), client.get(`k${key}`)];
  await note("long pipeline", Promise.all(Array.from({ length: 2000 }, pair).flat()));
}

const node = await createClient({ url: `redis://127.0.0.1:${port}`, name: "test" }).connect();
await common(node);
await note("incrBy", node.incrBy("n", 7));
await note("decrBy", node.decrBy("n", 3));
await note("set NX", node.set("a", "1", { condition: "NX" }));
await note("set XX GET", node.set("a", "2", { condition: "XX", GET: true }));
await note("aborted", node.multi().incr("n").addCommand(["NOTHING"]).exec());
await note("mGet", node.mGet(["a", "n", "missing"]));
await note("quit", node.quit());

const io = new Redis(port, "127.0.0.1", { connectionName: "test" });
await common(io);
await note("incrby", io.incrby("n", 7));
await note("decrby", io.decrby("n", 3));
await note("set NX", io.set("a", "1", "NX"));
await note("set XX GET", io.set("a", "2", "XX", "GET"));
await note("aborted", io.multi().incr("n").call("NOTHING").exec());
await note("pipeline", io.pipeline().incr("n").get("n").exec());
await note("mget", io.mget("a", "n", "missing"));
await note("quit", io.quit());

process.stdout.write(JSON.stringify(transcript));
