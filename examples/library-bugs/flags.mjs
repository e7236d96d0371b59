// node flags.mjs [repaired]: serves the flags in etcd from its memory, and leaves it to etcd3 to resume the watch.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Etcd3 } from "etcd3";
import { log, serve } from "./serve.mjs";

const store = new Etcd3({
  hosts: process.env.ETCD,
  defaultCallOptions: ({ isStream }) => (isStream ? {} : { deadline: Date.now() + 2_000 }),
  // Without pings, a watch on a member that has lost its power would stay silent for ever.
  grpcOptions: { "grpc.keepalive_time_ms": 6_000, "grpc.max_reconnect_backoff_ms": 2_000 },
}).namespace("flags/");
let flags;

async function follow() {
  const { header, kvs } = await store.getAll().exec();
  flags = new Set(kvs.map(({ key }) => String(key)));
  const next = String(Number(header.revision) + 1);
  const watcher = store.watch().prefix("").startRevision(next).watcher();
  // The library's own listener moves the watch's revision past the events that etcd has yet to send.
  if (process.argv[2] === "repaired") watcher.removeAllListeners("connected");
  watcher.on("put", ({ key }) => flags.add(String(key)));
  // This rejects if etcd has compacted the revision, and only a new read can then tell what was missed.
  await once(watcher, "end");
}

serve({
  set: async ({ flag }) => void (await store.put(flag).value("on")),
  flags: () => [...flags],
});
for (;;) {
  await follow().catch(log);
  await sleep(1_000);
}
