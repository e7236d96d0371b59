import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { systemTest } from "../../../core/testing/thorough.ts";
import { guaranteesOf } from "../../../reports/scope/guarantees.ts";
import { type CampaignEvent, merge, tune } from "../../campaigns.ts";
import { tiny } from "../hunt/testing/tiny.ts";
import { plain } from "../output/table.ts";
import type { Conclusion } from "./conclusion.ts";
import { summaryOfTuning } from "./output.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-tune-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));
const options = (name: string) => ({ store: join(home, name), config: { systems: [tiny] }, onEvent() {} });
const runsIn = (name: string): string[] => readdirSync(join(home, name, "counter"));

const study = {
  name: "t",
  question: "?",
  base: { workload: "counter", faults: [], duration: 3 },
  vary: { "tiny.miscounts": [false, true] },
  metrics: ["latency"],
  seeds: 4,
};

function expectReport({ rated: [sound, broken], page = "" }: Conclusion, store: string): void {
  expect(sound?.stored).toBeUndefined();
  const plan = join(broken?.stored?.directory ?? "", "plan.json");
  expect(JSON.parse(readFileSync(plan, "utf8"))).toMatchObject({ seed: 0, tiny: { miscounts: true } });
  // Which form is shorter depends on the path of the store.
  expect(broken?.stored?.repeat.replace(plan, "PLAN")).toMatch(/--plan PLAN|--seed 0 .*tiny.miscounts=true/);
  expect(broken?.stored?.report).toContain(join(home, store, "counter"));
  expect(existsSync(sound?.readings[0].report)).toBe(true);
  const [, link = ""] = /href="([^"]+report.html)"/.exec(readFileSync(page, "utf8")) ?? [];
  expect(join(page, "..", link)).toBe(broken?.stored?.report);
  expect(existsSync(join(page, "..", link))).toBe(true);
}

it("stores the first run of each configuration, and no second one that breaks a guarantee", async () => {
  expectReport(await tune(study, options("whole")), "whole");
  expect(runsIn("whole")).toHaveLength(2);
});

systemTest("keeps that run when a shard is resumed, and copies it when the shards are merged", async () => {
  const paths: string[] = [];
  const onEvent = (event: CampaignEvent) => event.kind === "shard-finished" && paths.push(event.path);
  const inShard = (own: object) =>
    expect(tune(study, { ...options("shards"), onEvent, ...own })).rejects.toThrow("merge the shards");
  for (const shard of ["1/3", "2/3", "3/3"]) await inShard({ shard });
  // The second shard has the seeds 0 and 3 of the broken configuration.
  const journal = join(paths[1] as string, "trials.jsonl");
  writeFileSync(journal, `${readFileSync(journal, "utf8").split("\n")[0]}\n`);
  await inShard({ resume: paths[1] });
  expect(runsIn("shards")).toHaveLength(4);
  const { outcome } = await merge([join(home, "shards")], options("merged"));
  expectReport(outcome as Conclusion, "merged");
});

it.each([
  [{ limits: { recovery: 1 } }, "limits: recovery is measured at faults"],
  [{ goal: "watch-lag" }, /goal: watch-lag .* no data in the first 2 seeds/],
  [{ goal: "latency", limits: { "false-elections": 1 } }, /limits: false-elections .* no data/],
])("refuses %j, for which it has no data", async (change, message) => {
  const sound = { ...study, vary: { rate: [5, 10] }, seeds: 10_000, ...change };
  await expect(tune(sound, options("no-data"))).rejects.toThrow(message);
});

it("varies a field of a scheduled fault, and names the system", async () => {
  const base = { ...study.base, faultSchedule: [{ at: 1, fault: "pause", duration: 1 }] };
  const vary = { "faultSchedule.0.duration": ["100ms", "1500ms"] };
  const { rated, answer } = await tune({ ...study, base, vary, seeds: 2 }, options("fault"));
  expect(rated.map(({ plan }) => plan.faultSchedule)).toEqual(
    [0.1, 1.5].map((duration) => [{ at: 1, fault: "pause", duration }]),
  );
  expect(answer).toContain("The study measured tiny.");
});

it.each([
  ["value.latency", 'the fault disk-slow has no parameter "latency"'],
  ["latencyMs", "write faultSchedule.0.value.latencyMs"],
])("refuses to vary the field %s, which the fault would ignore", async (field, message) => {
  const base = { faultSchedule: [{ at: 0, fault: "disk-slow", target: "all", value: { latencyMs: 1 } }] };
  const vary = { [`faultSchedule.0.${field}`]: [10, 200] };
  await expect(tune({ ...study, base, vary }, options("ignored"))).rejects.toThrow(message);
});

it("has its runs, a page and a sufficient budget if the time runs out, and does not pass", async () => {
  const conclusion = await tune(
    { ...study, vary: { rate: [5, 10] }, seeds: 10_000 },
    { ...options("late"), budget: 1e-9 },
  );
  expect(existsSync(conclusion.page ?? "")).toBe(true);
  expect(conclusion.outOfTime?.needed).toBe(20_000);
  expect(conclusion.rated.flatMap(({ readings }) => readings)).toHaveLength(conclusion.outOfTime?.done);
  const { exitCode, facts } = summaryOfTuning(conclusion);
  expect(exitCode).toBe(2);
  expect(plain(facts)).toMatch(/tiny.*The time ran out after \d+ of 20000 runs.* --budget \d+[smh]/);
});

it("counts the runs that it lacks alike in its answer and its scope", async () => {
  const racing = { ...study, vary: { rate: [5, 10] }, seeds: 5_000, addsSeeds: true, goal: "latency" };
  const { outOfTime, scope, page } = await tune(racing, { ...options("short"), budget: 1e-9 });
  const missing = scope.notTried.filter(({ why }) => why === "the time ran out");
  expect(missing.map(({ what }) => Number(what.replace(/\D/g, "")))).toEqual([
    outOfTime.needed - outOfTime.done,
  ]);
  expect(readFileSync(page, "utf8")).not.toMatch(new RegExp(`(?<!of )\\b${missing[0].what}`));
});

it("says what the settings of a configuration give up, although its runs were valid", async () => {
  const base = { workload: "register", nodes: 3, faults: [], duration: 1 };
  const reads = { ...study, base, vary: { "raftkv.readMode": ["safe", "lease"] }, seeds: 2 };
  const { answer, scope } = await tune(reads, { store: join(home, "lease"), onEvent() {} });
  expect(answer).toContain("readMode=lease gives up linearizability");
  expect(guaranteesOf(scope)).toContain("durability");
  expect(guaranteesOf(scope)).not.toContain("linearizability");
});

it("names a remedy for a list of targets", async () => {
  const base = { faultSchedule: [{ at: 1, fault: "kill", target: ["n1", "n2"] }] };
  await expect(tune({ ...study, base }, options("list"))).rejects.toThrow("schedule one fault for each");
});

it("does not let a goal without data hide a violation", async () => {
  const conclusion = await tune({ ...study, goal: "watch-lag" }, options("both"));
  expectReport(conclusion, "both");
  expect(conclusion.answer).toContain("no data for watch-lag");
});
