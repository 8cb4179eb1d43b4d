// The producer and the workers of BullMQ, for jobs.py. They take the same arguments as those in ../workers.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { Queue, Worker } from "bullmq";

const PIPELINE = 100;
const SLOW_MILLIS = 50;

const [role, address, jobs, seconds, workers, workload] = process.argv.slice(2);
const [host, port] = address.split(":");
const connection = { host, port: Number(port) };
const maxJobs = Number(jobs);
const maxMillis = Number(seconds) * 1000;

await (role === "producer" ? produce() : work());

async function produce() {
  const queue = new Queue("bench", { connection });
  await queue.waitUntilReady();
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
  const team = Array.from({ length: Number(workers) }, (_, number) => {
    /** @param {import("bullmq").Job} job */
    const perform = async (job) => {
      begin = Math.min(begin, performance.now());
      if (workload === "one-slow" && number === 0) {
        await sleep(SLOW_MILLIS);
      }
      finished += 1;
      latest = performance.now();
      return job.data;
    };
    return new Worker("bench", perform, { connection, autorun: false });
  });
  await Promise.all(team.map((worker) => worker.waitUntilReady()));
  for (const worker of team) {
    void worker.run();
  }
  while (finished < maxJobs && performance.now() - begin < maxMillis) {
    await sleep(20);
  }
  report(finished, latest - begin);
  process.exit();
}

/**
 * @param {number} count
 * @param {number} millis
 */
function report(count, millis) {
  console.log(count, millis / 1000);
}
