// With the argument "server", grants one lease at a time. Otherwise a worker that has effects while it holds the lease.
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

const { BUG, LISTEN, LEASES, MAIL } = process.env;
const LEASE_MS = 600;

if (process.argv[2] === "server") {
  // A lease from before a restart may still be held.
  let until = performance.now() + LEASE_MS;
  createServer((_, response) => {
    const isFree = performance.now() > until;
    if (isFree) until = performance.now() + LEASE_MS;
    response.end(JSON.stringify(isFree));
  }).listen(8081, LISTEN);
} else {
  const post = async (url, body) =>
    (
      await fetch(url, { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(3000) })
    ).json();
  for (;;) {
    const until = performance.now() + 0.8 * LEASE_MS;
    if (await post(LEASES, null).catch(() => false)) {
      const term = randomUUID();
      let after;
      // The planted mistake counts its calls, as if none could take long.
      for (let call = 0; BUG === "outlived" ? call < 4 : performance.now() < until; call++) {
        after = (await post(`${MAIL}/tick`, { term, after }).catch(() => undefined))?.id;
        await sleep(40);
      }
    }
    await sleep(100 + 100 * Math.random());
  }
}
