/** A study names what has really ruled a configuration out. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { request, serve } from "../../../../cluster/simulator/models/rpc.ts";
import { DefiniteError } from "../../../../core/client.ts";
import { storyOfHistory } from "../../../../reports/explain/story.ts";
import { defineSystem } from "../../../../systems/define.ts";
import { tune } from "../../../campaigns.ts";
import { projectOf } from "../../../project/config.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { summaryOfTuning } from "../output.ts";

const limited = defineSystem({
  name: "limited",
  /** It serves `room` requests, and then responds with `error`. */
  options: z.object({ room: z.number().default(0), error: z.string().default("") }),
  defaults: { nodes: 1, workload: "unique-ids", faults: [] },
  node(runtime, { options: { room, error } }) {
    let count = 0;
    serve(runtime, { generate: async () => (++count > room ? { error } : { id: count }) });
  },
  clients: {
    "unique-ids": (node) => ({
      async generate() {
        const { id, error } = await request(node, "generate");
        return id ?? Promise.reject(new DefiniteError(error));
      },
    }),
  },
});

async function outputOfStudy(base: object, vary: object): Promise<string> {
  const store = mkdtempSync(join(tmpdir(), "faultline-limits-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const study = { name: "s", question: "?", base, vary, metrics: ["latency"], seeds: 2 };
  const options = { store, config: { systems: [limited] }, onEvent() {} };
  return JSON.stringify(summaryOfTuning(await tune(study, options)));
}

function outputOf(room: number, error: string): Promise<string> {
  const base = { system: "limited", rate: 20, duration: 3, "limited.error": error };
  return outputOfStudy(base, { "limited.room": [room, 1e9] });
}

it("says that a store has reached its quota, and not that it broke a guarantee", async () => {
  const output = await outputOf(30, "RESOURCE_EXHAUSTED: database space exceeded");
  expect(output).toContain("1 of 2 configurations ran out of space.");
  expect(output).not.toMatch(/broke a guarantee|Liveness violation/);
});

it.each([
  ["RESOURCE_EXHAUSTED: database space exceeded", /^Storage quota reached: /],
  ["UNAVAILABLE: no leader", /^Liveness violation: /],
])("titles a single run that ends with %s", async (error, title) => {
  const plan = { system: "limited", rate: 20, duration: 3, limited: { room: 30, error } };
  const { history, result } = await runInMemory(plan, projectOf({ systems: [limited] }, "config"));
  expect(storyOfHistory(history, result.verdicts)?.headline).toMatch(title);
});

it("still says that a store which stops for another reason broke a guarantee", async () => {
  expect(await outputOf(30, "UNAVAILABLE: no leader")).toContain("1 of 2 configurations broke a guarantee.");
});

it("rules out writes that are too large for the server", async () => {
  const base = { system: "raftkv", workload: "register", nodes: 1, rate: 20, duration: 3, faults: [] };
  const output = await outputOfStudy(base, { valueSize: [100, "2MB"] });
  expect(output).toContain("1 of 2 configurations had too large requests.");
  expect(output).toContain("request is too large");
});
