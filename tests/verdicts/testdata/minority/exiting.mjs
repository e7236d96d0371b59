// Serves only while it reaches etcd, and exits otherwise. If DRIVER is "pinned", it tries only the first member.
import { setTimeout as sleep } from "node:timers/promises";

const members = process.env.ETCD.split(",").slice(0, process.env.DRIVER === "pinned" ? 1 : undefined);
const reach = () => Promise.any(members.map((url) => fetch(`${url}/version`).then((response) => response.text())));

await reach();
await import("./api.mjs");
for (;;) await sleep(100).then(reach);
