/**
 * Law: the outage that the probes show is the true outage, whatever the workload does. The truth is the simulator's own
 * record of when the next leader first committed. The stored run gives the same figures, and so does the manual's line.
 */
import { execSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { withStudyLoad } from "../../src/campaign/study-load.ts";
import { MeasuredRun } from "../../src/metrics/measured-run.ts";
import { metrics } from "../../src/metrics/table.ts";
import { projectOf } from "../../src/project/config.ts";
import { builtins, systemOf, workloadsFor } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { RunDirectory } from "../../src/store/run-directory.ts";
import { defineSystem } from "../../systems/define.ts";
import { faultline } from "../testing/command-line.ts";

const FAULTS = [
  ["kill", "leader"],
  ["pause", "leader"],
  ["partition", "isolate-leader"],
];
/** The first has no client, and the second does not run in the simulator. */
const UNFIT = ["none", "lapse"];
const workloads = workloadsFor(systemOf({ system: "raftkv" }, builtins), builtins)
  .map(({ name }) => name)
  .filter((name) => !UNFIT.includes(name));

/** A user's own store, which forgets one element. */
const bagWithout = (lost?: number) =>
  defineSystem({
    name: "bag",
    node(runtime) {
      const elements: number[] = [];
      serve(runtime, {
        add: (element: number) => void (element === lost || elements.push(element)),
        read: () => elements,
      });
    },
    clients: {
      set: (node) => ({ read: () => request(node, "read"), add: (element) => request(node, "add", element) }),
    },
  });
const bag = bagWithout();

describe.each(workloads)("with the workload %s", (workload) => {
  it.each(FAULTS)(
    "the outage under a %s of the leader is within 0.1 s of the truth",
    async (fault, target) => {
      const faultSchedule = [{ at: 1, fault, target, duration: 5 }];
      const seed = workloads.indexOf(workload);
      const plan = { workload, nodes: 3, rate: 10, duration: 7, faultSchedule, probeInterval: 0.1, seed };
      const run = await runInMemory(plan, builtins);
      const measured = new MeasuredRun(run);
      const [{ from }] = measured.faults;
      const commit = run.trace.find(({ kind, time }) => kind === "first-commit-of-term" && time > from);
      const { figures } = measured.figures(["outage", "failover", "longest-outage"]);
      expect(run.result.validity, run.result.summary).toBe("valid");
      expect(Object.keys(figures)).toHaveLength(3);
      for (const { value, isUnfinished } of Object.values(figures)) {
        expect(Math.abs(value - (commit.time - from) / SECOND)).toBeLessThan(0.1);
        expect(isUnfinished).toBeUndefined();
      }
    },
  );
});

it("the probes outlast a load that ends during the failover", async () => {
  const faultSchedule = [{ at: 2, fault: "kill", target: "leader" }];
  const plan = { nodes: 3, duration: 2.1, faultSchedule, raftkv: { electionTicks: 70 }, seed: 1 };
  const run = await runInMemory({ ...plan, availability: { outage: 60 } }, builtins);
  const measured = new MeasuredRun(run);
  const [{ from }] = measured.faults;
  const commit = run.trace.find(({ kind, time }) => kind === "first-commit-of-term" && time > from);
  const truth = (commit.time - from) / SECOND;
  expect(truth).toBeGreaterThan(3);
  expect(measured.sample("outage")).toEqual({ value: expect.closeTo(truth, 0.7) });
  expect(measured.evidence("availability").longestOutageMs / 1_000).toBeCloseTo(truth, 0.7);
});

describe("a stored run", () => {
  const folder = mkdtempSync(join(tmpdir(), "faultline-probes-"));
  const latest = join(folder, "store/latest");
  const faultSchedule = [{ at: 1, fault: "kill", target: "leader", duration: 3 }];
  const load = { workload: "set", nodes: 3, rate: 20, duration: 6, faultSchedule, seed: 1 };
  const plan = withStudyLoad(load, ["recovery", "latency"], builtins);
  let stdout: string;

  beforeAll(async () => {
    writeFileSync(join(folder, "plan.json"), JSON.stringify(plan));
    ({ stdout } = await faultline(["run", "--plan", "plan.json"], folder));
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  it("has the figures of the fresh run", async () => {
    const names = metrics.map(({ name }) => name);
    const fresh = new MeasuredRun(await runInMemory(plan, builtins)).figures(names);
    expect(Object.keys(fresh.figures)).toEqual(expect.arrayContaining(["failover", "recovery", "latency"]));
    expect(new MeasuredRun(RunDirectory.open(latest).read() as never).figures(names)).toEqual(fresh);
  });

  it("gives the printed outage to the manual's line of jq", () => {
    const manual = readFileSync(new URL("../../docs/reference/statistics.md", import.meta.url), "utf8");
    const [line] = manual.match(/^jq .*probes\.jsonl$/m);
    const seconds = Number(execSync(line, { cwd: folder, encoding: "utf8" }));
    expect(seconds).toBeGreaterThan(1);
    expect(stdout).toContain(`the longest outage was ${seconds.toFixed(1)} s`);
  });

  it("is checked again with its probes, and is not checked without them", async () => {
    const recheck = async () => (await faultline(["check", "store/latest"], folder)).stdout;
    const limited = ["run", "--plan", "plan.json", "--set", "availability.outage=0.5"];
    expect(await faultline(limited, folder)).toMatchObject({ status: 1 });
    expect(await recheck()).toMatch(/^INVALID/m);
    rmSync(join(latest, "probes.jsonl"));
    expect(await recheck()).toMatch(/^UNKNOWN.*had no probes/ms);
  });
});

it.each([
  [{ workload: "unprobed", availability: { outage: 1 } }, "workload unprobed declares none"],
  [{ availability: { outage: 0.05 } }, "lower probeInterval"],
])("refuses %j", async (plan, remedy) => {
  const set = builtins.workloads.find(({ name, client }) => name === "set" && client === "set");
  const create = (run) => ({ ...set.create(run), probes: undefined, singleCalls: undefined });
  const project = { systems: [bag], workloads: [{ ...set, name: "unprobed", create }] };
  await expect(
    runInMemory({ system: "bag", workload: "set", ...plan }, projectOf(project, "test")),
  ).rejects.toThrow(
    expect.objectContaining({ name: "UsageError", message: expect.stringContaining(remedy) }),
  );
});

it("the checkers know the writes of probes, and find one that is lost", async () => {
  const plan = { system: "bag", workload: "set", nodes: 1, faults: [], duration: 2, probeInterval: 0.1 };
  const run = (system) => runInMemory(plan, projectOf({ systems: [system] }, "test"));
  const { history, result } = await run(bag);
  const writes = history.columns.probes.filter(({ index }) => index !== undefined);
  expect([result.validity, writes.length > 15]).toEqual(["valid", true]);
  const lost = history.events[writes[5].index].value;
  expect((await run(bagWithout(lost))).result.validity).toBe("invalid");
});
