/** What a case of the tutorial's store costs, in counts that are the same on every machine. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { expect, it, onTestFinished } from "vitest";
import { defineSystem } from "../../../../systems/define.ts";
import { root } from "../../../../tests/docs/testing/pages.ts";
import { projectOf } from "../../../project/config.ts";
import { explorerOf } from "../source.ts";

const CASES = 20;
/** A tenth above the measured averages, which are 102 and 1,258. */
const MOST_PER_CASE = { requests: 112, events: 1_380 };

it("the likeliest cases stay within their counts of client requests and events", async () => {
  const home = mkdtempSync(join(tmpdir(), "faultline-counts-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const outfile = join(home, "server.mjs");
  const entryPoints = [join(root, "examples/own-store/src/server.ts")];
  buildSync({ entryPoints, outfile, bundle: true, format: "esm", platform: "node" });
  let requests = 0;
  const counted =
    (request) =>
    (...args) => {
      requests++;
      return request(...args);
    };
  const system = defineSystem({
    name: "kv",
    defaults: { place: "simulated", nodes: 3 },
    protocol: "raft",
    ports: [8080],
    program: ({ name, nodes }) => ({
      command: ["node", outfile],
      env: {
        NODE_ID: name,
        PEERS: nodes.flatMap((node) => (node.name === name ? [] : `${node.address}:8080`)).join(),
      },
    }),
    clients: {
      register: ({ http }) => {
        const [put, get] = [counted(http.put), counted(http.get)];
        return {
          write: (key, value) => put(`/kv/${key}`, { value }, { fail: [503] }),
          read: async (key) => (await get(`/kv/${key}`, { results: { 404: null } }))?.value ?? null,
        };
      },
    },
  });
  const project = projectOf({ systems: [system] }, "");
  const explorer = explorerOf({ seed: 1 }, project);
  const engine = {
    executor: { run: (kind, task) => kind.run(task, { project }) },
    spent: () => ({ seconds: 0, cpuSeconds: 0 }),
    record: (entry) => explorer.absorb(entry),
  };
  for (let i = 0; i < CASES; i++) await explorer.next(engine, []);
  const results = explorer.finished.map(({ result }) => result);
  expect(results.map(({ validity }) => validity)).toEqual(Array(CASES).fill("valid"));
  expect(requests / CASES).toBeLessThanOrEqual(MOST_PER_CASE.requests);
  expect(results.reduce((sum, { counts }) => sum + counts.events, 0) / CASES).toBeLessThanOrEqual(
    MOST_PER_CASE.events,
  );
});
