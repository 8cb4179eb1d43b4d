// The producer and the workers of BullMQ, for jobs.py. They take the same arguments as those in ../workers.
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { Queue, Worker } from "bullmq";

const PIPELINE = 100;
const SLOW_MILLIS = 50;
const PACE_MILLIS = 10;
/** @type {Record<string, number | undefined>} */
const WORK_MILLIS = { short: 10, long: 100 };

const [role, address, jobs, seconds, workers, workload, , held = "1"] = process.argv.slice(2);
const [host, port] = address.split(":");
const connection = { host, port: Number(port) };
const maxJobs = Number(jobs);
const maxMillis = Number(seconds) * 1000;

await (role === "producer" ? produce() : work());

async function produce() {
  const queue = new Queue("bench", { connection });
  await queue.waitUntilReady();
  if (process.argv.includes("--paced")) {
    await once(process.stdin, "data");
    for (;;) {
      await sleep(PACE_MILLIS);
      await queue.add("job", millisNow());
    }
  }
  const begin = performance.now();
  let submitted = 0;
  while (submitted < maxJobs && performance.now() - begin < maxMillis) {
    const length = Math.min(PIPELINE, maxJobs - submitted);
    await queue.addBulk(Array.from({ length }, (_, index) => ({ name: "job", data: submitted + index })));
    submitted += length;
  }
  report(submitted, performance.now() - begin);
  createInterface({ input: process.stdin }).on("line", async () => report(await queue.getCompletedCount(), 0));
}

async function work() {
  let begin = Infinity;
  let latest = 0;
  let finished = 0;
  /** @type {number[]} */
  const latencies = [];
  const team = Array.from({ length: Number(workers) }, (_, number) => {
    /** @param {import("bullmq").Job} job */
    const perform = async (job) => {
      begin = Math.min(begin, performance.now());
      if (workload === "paced") {
        latencies.push(millisNow() - job.data);
      }
      const millis = workload === "one-slow" && number === 0 ? SLOW_MILLIS : WORK_MILLIS[workload];
      if (millis) {
        await sleep(millis);
      }
      finished += 1;
      latest = performance.now();
      return job.data;
    };
    // The worker holds several jobs, but performs one after the other.
    let previous = Promise.resolve();
    /** @param {import("bullmq").Job} job */
    const enqueue = (job) => (previous = previous.then(() => perform(job)));
    return new Worker("bench", enqueue, { connection, autorun: false, concurrency: Number(held) });
  });
  await Promise.all(team.map((worker) => worker.waitUntilReady()));
  for (const worker of team) {
    void worker.run();
  }
  while (finished < maxJobs && performance.now() - begin < maxMillis) {
    await sleep(20);
  }
  latencies.sort((one, other) => one - other);
  report(finished, latencies[latencies.length >> 1] ?? latest - begin);
  process.exit();
}

/** All processes share this clock. */
function millisNow() {
  return Number(process.hrtime.bigint()) / 1e6;
}

/**
 * @param {number} count
 * @param {number} millis
 */
function report(count, millis) {
  console.log(count, millis / 1000);
}
