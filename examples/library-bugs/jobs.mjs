// node jobs.mjs PACKAGE: queues jobs with that version of BullMQ, and runs them. A job notes in Redis that it ran.
import Redis from "ioredis";
import { log, serve } from "./serve.mjs";

const { Queue, Worker } = await import(process.argv[2]);
const url = process.env.REDIS_URL;
const redis = new Redis(url, { maxRetriesPerRequest: null }).on("error", log);
const queue = new Queue("jobs", { connection: { url } }).on("error", log);
// A job may stall as often as its worker is killed.
const settings = { connection: { url }, concurrency: 5, maxStalledCount: 100 };
new Worker("jobs", ({ data }) => redis.sadd("done", data.id), settings).on("error", log);

serve({
  add: async ({ id }) => (await queue.add("job", { id }, { attempts: 100 })).id,
  done: () => redis.smembers("done"),
});
