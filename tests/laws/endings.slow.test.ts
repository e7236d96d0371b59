/** Law: a run that has shown nothing, or whose store was last seen stuck, never becomes part of a pass. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { request } from "../../cluster/simulator/models/rpc.ts";
import type { PlanInput } from "../../core/plan.ts";
import { spanFault } from "../../nemesis/spans.ts";
import { renderRunning } from "../../reports/pages/running.ts";
import { withoutStated } from "../../reports/scope/words.ts";
import { type CampaignOptions, hunt, suite, tune } from "../../src/campaigns.ts";
import { builtins } from "../../src/registry.ts";
import { resolve } from "../../src/run/resolve.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { toyStore } from "./testing/toy-store.ts";

const BUDGET = 20;
const REAL = {
  place: "processes",
  workload: "set",
  faults: ["latch"],
  nodes: 1,
  duration: 4,
  faultInterval: 1,
  rate: 10,
};

function newStore(): string {
  const store = mkdtempSync(join(tmpdir(), "faultline-endings-"));
  onTestFinished(() => rmSync(store, { recursive: true, force: true }));
  return store;
}

/** The options of a campaign whose budget ends at the first fault of its nth run. The store has this `fate` from then on. */
function cutIn(nth: number, fate: string) {
  vi.useFakeTimers({ toFake: ["Date", "setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  let [boots, isCut] = [0, false];
  const toy = toyStore(() => {
    boots++;
    return {};
  });
  const failIf = async (failing: string): Promise<void> => {
    if (isCut && fate === failing) throw new Error(fate);
  };
  const latch = spanFault({
    ...{ name: "latch", summary: "", colour: "", needs: [], draw: () => ({}) },
    async begin() {
      if (boots === nth && !isCut) vi.advanceTimersByTime(2_000 * BUDGET);
      isCut ||= boots === nth;
      return { evidence: {}, heal: () => failIf("unhealed").then(() => ({ evidence: {}, hits: 1 })) };
    },
  });
  const ready = () => failIf("stuck");
  const set = (node: Parameters<typeof request>[0]) => ({
    add: (element: number) => ready().then(() => request(node, "add", element)),
    read: () => ready().then(() => request(node, "elements")),
  });
  const warnings: string[] = [];
  const onEvent: CampaignOptions["onEvent"] = (event) =>
    event.kind === "warning" && warnings.push(event.message);
  const config = { systems: [{ ...toy, ready, clients: { set } }], faults: [latch] };
  return { warnings, options: { config, store: newStore(), budget: BUDGET, shrinkBudget: 0, onEvent } };
}

const suiteOf = (base: PlanInput, seeds = 1) => ({
  name: "s",
  base: { ...base },
  matrices: [{ name: "m", seeds, reruns: 0 }],
});
const FATES = [
  ["healthy", "valid"],
  ["stuck", "invalid"],
  ["unhealed", "unknown"],
];

it.each(FATES)("a hunt whose last trial is cut short and %s is %s", async (fate, verdict) => {
  const { options, warnings } = cutIn(4, fate);
  const { validity, trials } = await hunt({ ...REAL, seed: 1 }, options);
  expect([validity, trials.valid]).toEqual([verdict, 3]);
  const report = /serve again; report: (\S+)/.exec(warnings.join("\n"))?.[1];
  expect(existsSync(report ?? "")).toBe(fate === "unhealed");
});

it.each(FATES)("a suite whose last trial is cut short and %s is %s", async (fate, verdict) => {
  expect((await suite(suiteOf(REAL, 3), cutIn(2, fate).options)).state).toBe(verdict);
});

it.each(FATES.slice(0, 2))("a suite whose long script is cut short and %s is %s", async (fate, verdict) => {
  const script = [{ f: "add" }, { fault: "latch" }, { heal: "all" }, { wait: 300 }, { f: "read" }];
  const { state, cells } = await suite(suiteOf({ ...REAL, script }, 3), cutIn(2, fate).options);
  expect([state, cells[0]?.valid]).toEqual([verdict, 1]);
});

it("a hunt says that a workload's only trial was cut short", async () => {
  const { scope } = await hunt({ ...REAL, seed: 1 }, cutIn(1, "healthy").options);
  expect(scope?.notTried[0]).toMatchObject({
    what: "workload set",
    why: "the budget ended during the first run",
  });
});

const SPARSE = { nodes: 1, faults: [], duration: 1, rate: 5, seed: 1 };

it.each([
  ["register", { read: 500, write: 1, cas: 0 }, "unknown"],
  ["register", { write: 0, cas: 0 }, "valid"],
  ["register", { read: 1, write: 500 }, "valid"],
])("a sparse load of %s with %j is %s", async (workload, workloadOptions, validity) => {
  const { result } = await runInMemory({ ...SPARSE, workload, workloadOptions }, builtins);
  expect([result.validity, result.summary.includes("no write")]).toEqual([validity, validity === "unknown"]);
  const unstated = withoutStated(result.scope ?? {}, result.summary).notCompared?.map(({ what }) => what);
  expect(unstated).toEqual(workloadOptions.write > 1 ? [] : ["durability"]);
});

it.each([
  [
    { nodes: 3, script: [{ f: "write" }, { fault: "kill", target: "n2" }, { f: "read", on: "n2" }] },
    "step 3 of the script (read) did not happen, since n2 was down",
  ],
  [
    { nodes: 1, faults: [], duration: 1, rate: 5, workloadOptions: { read: 500, write: 1, cas: 0 } },
    "no write was acknowledged",
  ],
])("junit.xml says why a test is inconclusive (%#)", async (plan, reason) => {
  const store = newStore();
  await suite(suiteOf({ workload: "register", ...plan }), { store, config: {}, onEvent() {} });
  const file = readdirSync(store, { recursive: true, encoding: "utf8" }).find((path) =>
    path.endsWith("junit.xml"),
  );
  expect(/<error [^>]*/.exec(readFileSync(join(store, file ?? ""), "utf8"))?.[0]).toContain(reason);
});

it("the page of an unfinished run says why its check has stopped", async () => {
  const run = { ...(await runInMemory(SPARSE, builtins)), plan: resolve(SPARSE, builtins), torn: false };
  const state = { now: run.history.end, writtenAt: "", checked: undefined, faults: [], warnings: [] };
  const pages = ["stale read", undefined].map((violation) => renderRunning(run, { ...state, violation }));
  expect(pages.map((page) => page.includes("Checking has paused"))).toEqual([true, false]);
});

it("a study reports the stuck store of a trial that is cut short", async () => {
  const study = { name: "t", question: "?", base: REAL, vary: { rate: [4, 8] }, metrics: ["latency"] };
  const { rated } = await tune({ ...study, seeds: 3 }, cutIn(5, "stuck").options);
  expect(rated.map(({ incomplete }) => incomplete).join()).toContain("not seen to serve again");
});
