/** The fault against a single replica that watches its own writes, in other protocols than the gRPC of examples/library-bugs. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { defineSystem, defineWorkload, etcd, redis, runPlan } from "faultline";
import { afterAll, expect, it } from "vitest";

const runs = mkdtempSync(join(tmpdir(), "faultline-watch-outage-"));
afterAll(() => rmSync(runs, { recursive: true, force: true }));

const FILE = fileURLToPath(new URL("testdata/watcher.mjs", import.meta.url));
const keys = defineWorkload({
  name: "keys",
  operations: ({ write }) => ({
    add: write({ args: { key: ["a"] }, run: ({ http }, { key }) => http.post(`/${key}`) }),
  }),
  final: {
    read: ({ http }) => http.get("/"),
    check: { "the copy has the key": (copy) => copy.includes("b") },
    withinMs: 5_000,
  },
});

async function run(kind, form, value = {}) {
  const api = {
    ports: [8080],
    program: ({ services }) => ({ command: ["node", FILE, kind, services.store.url, form] }),
  };
  const store = kind === "etcd" ? etcd() : redis();
  const system = defineSystem({ name: "copies", services: { store, api }, workloads: [keys] });
  const add = (key) => [{ f: "add", value: { key } }, { wait: 1 }];
  // The first write opens the connection on which the second one arrives.
  const script = [...add("a"), { fault: "watch-outage", value }, ...add("b")];
  return (await runPlan({ system, script, seed: 1 }, { store: runs })).result;
}

it.each(["etcd", "redis"])("breaks a watch on %s again before it has caught up", async (kind) => {
  const right = await run(kind, "right");
  expect(right, right.summary).toMatchObject({ validity: "valid", faults: [{ hits: 2 }] });
  expect((await run(kind, "naive")).summary).toContain('"the copy has the key" does not hold');
});

it("takes no effect where nobody watches", async () => {
  expect(await run("etcd", "naive", { target: "api" })).toMatchObject({
    vacuous: true,
    faults: [{ hits: 0 }],
  });
});
