import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { systemTest } from "../core/testing/thorough.ts";
import { summaryOfHunt } from "./campaign/hunt/output.ts";
import { tiny } from "./campaign/hunt/testing/tiny.ts";
import { type CampaignEvent, hunt, merge, suite, sweep, tune, zoo } from "./campaigns.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-hunt-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));
const brief = { system: tiny, seed: 1, duration: 5 };
const options = (name: string) => ({ store: join(home, name), shrinkBudget: 0 });

describe("a hunt", () => {
  it("passes a correct system, and says what it has not covered", async () => {
    const summary = await hunt(brief, { ...options("clean"), trials: 10 });
    expect(summary).toMatchObject({ validity: "valid", findings: [] });
    expect(summary.coverage.workloads).toEqual({ covered: ["set", "counter"], missed: [] });
    expect(summary.coverage.faults).toEqual({ covered: ["kill", "pause", "power"], missed: [] });
    expect(summary.coverage.assertions.unmet).toEqual(['sometimes("the log is huge") was never true']);
    expect(summary.scope.checked).toContainEqual({
      kind: "fault",
      what: "kill",
      count: expect.any(Number),
      unit: "injections",
    });
    expect(summary.scope.notTried).toContainEqual({
      what: 'sometimes("the log is huge")',
      why: "this assertion was never true",
    });
    expect(readdirSync(join(home, "clean"))).toEqual(["hunts"]);
  });

  systemTest(
    "tells two bugs apart, stores few runs of each, and meets them first in the next hunt",
    async () => {
      const request = { ...brief, options: { miscounts: true, hasty: true } };
      const { findings } = await hunt(request, { ...options("two"), trials: 25, keepGoing: true });
      const workloads = findings.map((finding) => finding.workloads.join());
      expect(new Set(workloads)).toEqual(new Set(["counter", "set"]));
      const lost = findings.find((finding) => finding.workloads.includes("set"));
      const file = join(lost?.stored?.directory ?? "", "plan.json");
      expect(JSON.parse(readFileSync(file, "utf8"))).toMatchObject({
        faults: expect.arrayContaining(["power"]),
        tiny: { buffered: true },
      });
      expect(existsSync(lost?.stored?.report ?? "")).toBe(true);
      // The first failing run has a power loss, so a run without one is stored too, as the bug's example.
      expect(readdirSync(join(home, "two", "counter"))).toHaveLength(2);

      const again = await hunt({ ...request, seed: 2, workload: "set" }, { ...options("two"), trials: 25 });
      expect(again.findings[0]).toMatchObject({ firstTrial: 1, workloads: ["set"] });
      expect(again.trials).toMatchObject({ valid: 0, invalid: 1 });
    },
  );

  it("is unknown if no operation ever succeeds", async () => {
    const refuse = () => Promise.reject(new Error("no"));
    const system = {
      ...tiny,
      ready: async () => {},
      clients: { set: () => ({ add: refuse, read: refuse }) },
    };
    const summary = await hunt({ ...brief, system, faults: [] }, { ...options("mute"), trials: 1 });
    expect(summary).toMatchObject({ validity: "unknown", coverage: { workloads: { missed: ["set"] } } });
    expect(summaryOfHunt(summary).exitCode).toBe(2);
  });

  it.each([
    [{ workload: "queue" }, {}, /workload queue needs the client/],
    [{ faults: ["partition"] }, {}, /fault partition needs at least 2 nodes/],
    [{ workloadOptions: { nothing: 1 } }, {}, /there is no "nothing"/],
    [{ script: [] }, {}, /a hunt draws its own operations/],
    [{}, { budget: 0 }, /budget: 0 is not a number above 0/],
  ])("refuses %j %j", async (request, limits, message) => {
    await expect(hunt({ ...brief, ...request }, { ...options("refused"), ...limits })).rejects.toThrow(
      message,
    );
    expect(existsSync(join(home, "refused"))).toBe(false);
  });
});

/** A user's system with two planted bugs, of which one says what exposes it. */
const planted = {
  ...tiny,
  defaults: { ...tiny.defaults, duration: 3 },
  bugs: [
    { name: "miscounts", summary: "reads too much", workload: "counter", plan: { faults: [] } },
    { name: "unhinted", summary: "the same" },
  ],
  node: (runtime, context) =>
    tiny.node?.(runtime, { ...context, options: { ...context.options, miscounts: context.plan.bug !== "" } }),
};
const config = { systems: [planted] };
const counter = { workload: "counter", faults: [] };
const NEVER = { what: 'sometimes("the log is huge")', why: "this assertion was never true" };

describe("a sweep", () => {
  it("stops at the first failure, stores it, and reports as data", async () => {
    const events: CampaignEvent["kind"][] = [];
    const onEvent = ({ kind }: CampaignEvent) => kind !== "progress" && events.push(kind);
    const request = { ...counter, bug: "miscounts", seed: 5 };
    const { run, ...summary } = await sweep(request, { ...options("sweep"), config, onEvent });
    expect(summary).toMatchObject({ validity: "invalid", findings: [{ seeds: [5] }] });
    expect(existsSync(run?.report ?? "")).toBe(true);
    expect(events).toEqual(["started", "sighted", "stopped", "swept", "kept"]);
  });

  systemTest("is interrupted, resumed and merged to the verdict of one piece", async () => {
    const common = { ...options("shards"), config };
    const stopped = await sweep(counter, {
      ...common,
      seeds: 3,
      shard: "1/2",
      signal: AbortSignal.abort(),
    }).catch((error) => error);
    await sweep(counter, { ...common, seeds: 3, shard: "2/2" });
    await expect(merge([common.store], common)).rejects.toThrow("shard 1/2 did not finish");
    await sweep({}, { ...common, resume: stopped.resume.split(" ").at(-1) });
    const { scope } = await sweep(counter, { ...options("piece"), config, seeds: 3 });
    expect(scope.checked).not.toEqual([]);
    expect(await merge([common.store], common)).toMatchObject({
      command: "sweep",
      outcome: { validity: "valid", seeds: { valid: 3, invalid: 0 }, scope },
    });
  });

  it("is unknown if its budget allows no seed", async () => {
    const onEvent = ({ kind }: CampaignEvent) => {
      for (const end = Date.now() + 5; kind === "started" && Date.now() < end;);
    };
    const summary = await sweep(counter, { ...options("late"), config, budget: 0.001, onEvent });
    expect(summary).toMatchObject({ validity: "unknown", seeds: { valid: 0 } });
  });
});

it("runs a suite", async () => {
  const matrices = [{ name: "m", vary: { bug: ["", "miscounts"] } }];
  const outcome = await suite({ name: "s", base: counter, matrices }, { ...options("suite"), config });
  expect(outcome.cells.map(({ state }) => state)).toEqual(["valid", "invalid"]);
  expect(outcome.scope.notTried).toContainEqual(NEVER);
  expect(existsSync(outcome.page ?? "")).toBe(true);
});

it("refuses beforehand a goal that no run could measure", async () => {
  const base = { ...counter, faults: [] };
  const study = {
    name: "t",
    question: "?",
    base,
    vary: { rate: [5, 10] },
    metrics: ["latency"],
    goal: "outage",
  };
  await expect(tune(study, { ...options("no-data"), config })).rejects.toThrow("there are none");
  expect(existsSync(join(home, "no-data"))).toBe(false);
});

systemTest("runs a study, and merges its shards to the same figures", async () => {
  const study = { name: "t", question: "?", base: counter, vary: { rate: [5, 10] }, metrics: ["latency"] };
  const { rated, scope, page = "" } = await tune(study, { ...options("tune"), config, seeds: 2, first: 7 });
  const junit = readFileSync(join(page, "../junit.xml"), "utf8");
  expect(junit.match(/classname="[^"]*configurations" time="(?!0\.000)/g)).toHaveLength(rated.length);
  expect(scope.notTried).toContainEqual(NEVER);
  expect(rated.map(({ readings }) => readings.map(({ seed }) => seed))).toEqual([
    [7, 8],
    [7, 8],
  ]);
  const common = { ...options("tune-shards"), config };
  for (const shard of ["1/2", "2/2"])
    await expect(tune(study, { ...common, seeds: 2, first: 7, shard })).rejects.toThrow("merge the shards");
  const figures = rated.map(({ figures, curves }) => ({ figures, curves }));
  expect(await merge([common.store], common)).toMatchObject({ command: "tune", outcome: { rated: figures } });
});

it("warns of a study with too few seeds before it starts, and stores its page", async () => {
  const study = { name: "t", question: "?", base: counter, vary: { rate: [5, 10] }, metrics: ["latency"] };
  const kinds: string[] = [];
  const own = { config, seeds: 2, onEvent: ({ kind }: CampaignEvent) => kinds.push(kind) };
  const { page = "" } = await tune({ ...study, goal: "throughput" }, { ...options("few"), ...own });
  expect(kinds.slice(0, 2)).toEqual(["warning", "started"]);
  expect(readdirSync(join(page, ".."))).toEqual(["index.html", "junit.xml", "summary.md", "tuning.json"]);
});

it("scores the planted bugs of a user's system, aimed where they say how", async () => {
  const { system, rows, score } = await zoo({ ...options("zoo"), config, starts: 1, control: 0 });
  expect([system, score.mostly]).toEqual(["tiny", 2]);
  expect(rows.map(({ bug, workload }) => `${bug} ${workload}`)).toEqual([
    "miscounts counter",
    "unhinted counter",
  ]);
  await expect(zoo({ config: { systems: [tiny] }, system: "tiny" })).rejects.toThrow("has no planted bugs");
});
