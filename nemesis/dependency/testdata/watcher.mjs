// node watcher.mjs etcd|redis URL [naive]: keeps a copy of some keys, through etcd's JSON gateway or a subscription.
import { once } from "node:events";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";

const [, , kind, url, form] = process.argv;
const copy = new Set();
let follow;
let add;

if (kind === "etcd") {
  const post = (path, body) => fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
  let seen = 1;
  add = (key) => post("kv/put", { key: btoa(`k${key}`) });
  follow = async () => {
    const { body } = await post("watch", { create_request: { key: btoa("k"), range_end: btoa("l"), start_revision: seen + 1 } });
    for await (const line of createInterface({ input: Readable.fromWeb(body) })) {
      const { header, events = [] } = JSON.parse(line).result;
      for (const { kv } of events) copy.add(atob(kv.key).slice(1));
      // The mistake: a confirmation has the store's revision too.
      if (events.length > 0 || form === "naive") seen = Number(header.revision);
    }
  };
} else {
  const connect = (options) => new Redis(url, options).on("error", () => {});
  const writer = connect();
  let isStale = true;
  add = (key) => writer.multi().sadd("keys", key).publish("keys", key).exec();
  follow = async () => {
    const link = connect({ protocol: 3, retryStrategy: null }).on("message", (_, key) => copy.add(key));
    const ended = once(link, "end");
    ended.catch(() => {});
    await link.subscribe("keys");
    const reads = isStale;
    // The mistake: a read that fails is not made up for.
    if (form === "naive") isStale = false;
    if (reads) for (const key of await link.smembers("keys")) copy.add(key);
    await ended.finally(() => (isStale = true));
  };
}

createServer(({ url }, response) => {
  if (url === "/") return response.setHeader("content-type", "application/json").end(JSON.stringify([...copy].sort()));
  add(url.slice(1)).catch(() => {});
  response.end();
}).listen(8080);
for (;;) {
  await follow().catch(() => {});
  await sleep(300);
}
