import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it } from "vitest";
import { defineSystem, defineWorkload, explore, runPlan, uniqueId } from "../../index.ts";
import { builtins } from "../../registry.ts";
import { spaceOf } from "../space/space.ts";
import { Explorer } from "./explorer.ts";

const FILE = fileURLToPath(new URL("testdata/outside.mjs", import.meta.url));
const root = mkdtempSync(join(tmpdir(), "faultline-outside-"));
afterAll(() => rmSync(root, { recursive: true }));
const options = () => ({ store: mkdtempSync(join(root, "store-")), budget: 3_600 });
const faults = ["kill", "lost-request"];

function systemOf(form: string) {
  return defineSystem({
    name: form,
    services: {
      store: { ports: [8080], program: () => ({ command: ["node", FILE, "store"] }) },
      api: {
        ports: [8080],
        program: ({ services }) => ({ command: ["node", FILE, form], env: { STORE: services.store.url } }),
      },
    },
    entry: "api",
    workloads: [
      defineWorkload({
        name: "notes",
        operations: ({ read, write }) => ({
          add: write({ args: { id: uniqueId }, run: ({ http }, { id }) => http.post(`/add?${id}`) }),
          all: read({ run: ({ http }) => http.get("/all") }),
        }),
      }),
    ],
  });
}

it.each([
  ["swallowed-at-start", "a restart"],
  ["dropped-first", "background work"],
  ["timer-gives-up", "background work"],
])("finds %s in %s, and its plan alone gives the same verdict", async (form, step) => {
  const system = systemOf(form);
  const { findings } = await explore({ system, faults }, options());
  expect(findings.map(({ summary }) => summary)).toEqual([expect.stringContaining(`${step} left a state`)]);
  const plan = JSON.parse(readFileSync(join(findings[0].stored.directory, "plan.json"), "utf8"));
  expect((await runPlan({ ...plan, system }, options())).result.summary).toBe(findings[0].summary);
});

it("passes a service that exits at a failed start, and tries again in the next turn of its timer", async () => {
  const { validity, findings, reason, scope } = await explore(
    { system: systemOf("right"), faults },
    options(),
  );
  expect(validity, reason ?? findings[0]?.explanation.join("\n")).toBe("valid");
  expect(scope.checked.map(({ what }) => what)).toEqual(
    expect.arrayContaining(["events in a restart", "events in background work"]),
  );
  expect(scope.notTried.map(({ what }) => what).join()).toMatch(/timers and expiries beyond \d{4,} s/);
});

/** The gaps of the cases that follow from all runs without faults. */
async function gapsOf(form: string): Promise<number[]> {
  const project = { ...builtins, systems: [systemOf(form)] };
  const explorer = new Explorer(spaceOf({ system: form, faults }, project), 0);
  const engine = {
    spent: () => ({ seconds: 0, cpuSeconds: 0 }),
    record: (entry) => explorer.absorb(entry),
    executor: { run: (kind, task) => kind.run(task, { project }) },
  };
  const cases = [];
  while (explorer.open.size > 0) {
    await explorer.next(engine, [], { seconds: 0, cases: 0 });
    for (const [number, job] of explorer.open) if (job.event && explorer.open.delete(number)) cases.push(job);
  }
  return [...new Set(cases.filter(({ f }) => f === "add").map((job) => job.build().gapMs))];
}

it.each([
  ["polls-for-reads", 35_000],
  ["polls-for-writes", 35_000],
  ["polls-for-statistics", 100],
  ["polls-and-sweeps", 100],
])("the cases of a service that %s wait %i ms for the work of a write", async (form, gapMs) => {
  expect(await gapsOf(form)).toEqual([gapMs]);
});
