/**
 * Law: a corrupted history is convicted, unless the guarantee allows the corruption. The corruptions know no checker,
 * and an oracle that follows the manual says what is allowed. An unknown verdict is neither a pass nor a conviction.
 * The models of `check` must convict what the same checker convicts in a run. A script's verdict lists a guarantee of
 * leases or locks only if some corruption of the script's history would have broken that guarantee.
 * A store that fails true comparisons is convicted by every workload that sends comparisons without a login,
 * and a store that stops serving guarded writes does not pass.
 *
 * With SABOTAGE_TABLE=FILE, the test writes to FILE how the corruptions have ended for each checker. SABOTAGE_SEED sets
 * the first seed, and SABOTAGE_RUNS the number of runs of each workload.
 */
import { writeFileSync } from "node:fs";
import { afterAll, expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { guaranteesOf } from "../../reports/scope/guarantees.ts";
import { builtins, clientOf } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { ApiError } from "../../workloads/etcd/client/api.ts";
import { workloads } from "../../workloads/index.ts";
import { cases } from "./testing/cases.ts";
import {
  FALSE_REFUSALS,
  failingWith,
  LASTING_ERRORS,
  type Sabotage,
  sabotagedRun,
} from "./testing/sabotage/refusing-stores.ts";
import { emptyPassesOf } from "./testing/sabotage/scripts.ts";
import { nameOf, type Subject } from "./testing/sabotage/subject.ts";
import { SUBJECTS } from "./testing/sabotage/subjects.ts";
import { tablesOf } from "./testing/sabotage/table.ts";
import { planOf, type Trial, trialsOf } from "./testing/sabotage/trials.ts";

const { SABOTAGE_TABLE, SABOTAGE_SEED = 1, SABOTAGE_RUNS = cases({ quick: 2, long: 6 }) } = process.env;
const CORRUPTIONS_PER_RUN = cases({ quick: 40, long: 100 });

it("has an oracle for every built-in workload", () => {
  // The workload `none` has no operations and never passes.
  const lacking = builtins.workloads
    .filter(({ name }) => name !== "none")
    .map((workload) => `${workload.name}/${clientOf(workload)}`)
    .filter((name) => !SUBJECTS.some(({ workload, client }) => `${workload}/${client}` === name));
  expect(lacking).toEqual([]);
});

const trialsBySubject = new Map<string, Trial[]>();

for (const subject of SUBJECTS.filter(({ isRare }) => !isRare || cases({ quick: 0, long: 1 })))
  it(`convicts the illegal corruptions of ${nameOf(subject)}`, async () => {
    const trials: Trial[] = [];
    trialsBySubject.set(nameOf(subject), trials);
    for (let run = 0; run < Number(SABOTAGE_RUNS); run++)
      trials.push(...(await trialsOf(subject, Number(SABOTAGE_SEED) + run, CORRUPTIONS_PER_RUN)));
    const failures = trials.flatMap(({ counterexample }) => counterexample ?? []);
    const [shortest] = failures.sort((a, b) => a.length - b.length);
    if (shortest) expect.fail(`${failures.length} of ${trials.length} corruptions, such as: ${shortest}`);
    const count = (outcome: string) => trials.filter((each) => each.outcome === outcome).length;
    expect(count("convicted"), "convictions").toBeGreaterThan(0);
    expect(count("unknown"), "unknown verdicts").toBeLessThan(trials.length / 2);
  });

/** These are known to compare. The law finds any other workload that does. */
const GUARDED = "register kv bank counter g2 config append wr monotonic queue lock election".split(" ");
const COMPARING: readonly PlanInput[] = [
  ...workloads.map(({ name }) => ({ workload: name })),
  { workload: "counter", workloadOptions: { retry: "named" } },
  { workload: "lock", workloadOptions: { leased: false } },
  { workload: "register", workloadOptions: { compare: "mod-revision" } },
];

for (const settings of COMPARING)
  it(`convicts a store that fails true comparisons under ${JSON.stringify(settings)}`, async () => {
    const plan = { faults: [], nodes: 1, concurrency: 3, duration: 8, rate: 40, seed: 1, ...settings };
    const honest = await sabotagedRun(plan);
    expect(honest.validity, honest.summary).not.toBe("invalid");
    if (GUARDED.includes(settings.workload ?? "")) expect(honest.compared).toBeGreaterThan(3);
    for (const [name, sabotage] of honest.compared > 0 ? Object.entries(FALSE_REFUSALS) : []) {
      const { validity, summary } = await sabotagedRun(plan, sabotage);
      expect.soft(validity, `${name}: ${summary}`).toBe("invalid");
    }
  });

for (const workload of GUARDED)
  it(`does not pass ${workload} if guarded writes never work again`, async () => {
    // After each failure, a lock stays taken until its lease expires, so several failures take longer.
    const duration = workload === "lock" ? 20 : 8;
    const plan = { workload, faults: [], nodes: 1, concurrency: 3, duration, rate: 40, seed: 1 };
    for (const [name, sabotage] of Object.entries(LASTING_ERRORS)) {
      const { validity, summary } = await sabotagedRun(plan, sabotage);
      expect.soft(validity, `${name}: ${summary}`).not.toBe("valid");
    }
  });

for (const workload of GUARDED)
  it(`names the guarded writes of ${workload} that end in any error, or in the last fault`, async () => {
    const duration = workload === "lock" ? 20 : 8;
    const plan = { workload, faults: [], nodes: 1, concurrency: 3, duration, rate: 40, seed: 1 };
    const faulty = {
      ...plan,
      nodes: 3,
      faults: ["kill"],
      faultSchedule: [{ at: 0, fault: "kill", target: "n3", duration }],
    };
    const variants = [
      ...(["UNKNOWN", "ABORTED", "FAILED_PRECONDITION"] as const).map((status) => [plan, status] as const),
      [faulty, "UNAVAILABLE"] as const,
    ];
    for (const [given, status] of variants) {
      const { validity, scope } = await sabotagedRun(
        given,
        failingWith(new ApiError(status, "broken", false)),
      );
      const isNamed = scope?.notCompared.some(({ detail }) => detail === `${status}: broken`);
      expect.soft(validity !== "valid" || isNamed, status).toBe(true);
    }
  });

it.each(["bank", "g2", "append"])(
  "passes %s if guarded writes work again after the load",
  async (workload) => {
    const plan = { workload, faults: [], nodes: 1, concurrency: 3, duration: 8, rate: 40, seed: 1 };
    const sabotage = LASTING_ERRORS["is unavailable"] as Sabotage;
    const { validity, summary, scope } = await sabotagedRun(plan, sabotage, 20);
    expect(validity, summary).toBe("valid");
    expect(scope?.notCompared.filter(({ what }) => what.endsWith("still works"))).toEqual([]);
  },
);

const variants = new Map(SUBJECTS.toReversed().map((each) => [`${each.workload}/${each.client}`, each]));

for (const [name, subject] of variants)
  if (["lease", "lock"].includes(subject.workload))
    it(`passes no script of ${name} that could not have failed`, async () => {
      expect(await emptyPassesOf(subject, Number(SABOTAGE_SEED))).toEqual([]);
    });

/** No corruption of a result can show these limits, so the verdict on the untouched history must name them. */
it.each<[variant: string, settings: PlanInput, omitted: RegExp]>([
  ["lock/lock", { concurrency: 1 }, /^unknown.* not break "mutual/],
  ["lock/etcd", { concurrency: 1 }, /^unknown.* not break "mutual/],
  ["election/etcd", { concurrency: 1, duration: 4 }, /^unknown.* not break "one leader/],
  ["g2/etcd", { concurrency: 1 }, /concurrent inserts/],
  ["long-fork/etcd", { concurrency: 1, duration: 4 }, /concurrent writes/],
  ["bank/bank", { concurrency: 1 }, /concurrent transfers/],
  ["bank/bank", { workloadOptions: { reads: 0 } }, /half of a transfer/],
  ["append/list-append", { concurrency: 1 }, /concurrent transactions/],
  ["append/list-append", { workloadOptions: { reads: 0 } }, /concurrent transactions/],
  ["wr/rw-register", { workloadOptions: { maxOps: 1 } }, /atomicity/],
  ["wr/rw-register", { workloadOptions: { keys: 1, writesPerKey: 1_000 } }, /atomicity/],
  ["jobs/jobs", {}, /duplicates that come/],
  ["outbox/outbox", {}, /wrong effects and duplicates that come/],
])("says what %s cannot show with %j", async (variant, settings, omitted) => {
  const subject = variants.get(variant) as Subject;
  const input = { ...planOf(subject, 1), duration: 2, ...settings };
  const { result } = await runInMemory(input, subject.registry?.() ?? builtins);
  const omissions = result.scope?.notCompared.map(({ what }) => what);
  expect(`${result.validity}: ${result.summary} ${omissions}`).toMatch(omitted);
});

const END = { at: 4, f: "conclude" };
const PUT = { f: "put", value: { key: "k0", value: 1 } };
const campaign = (thread: number) => ({
  at: thread,
  thread,
  f: "campaign",
  value: { ttl: 5, value: thread + 1 },
});
const turn = (thread: number) => ["acquire", "release"].map((f, i) => ({ at: 2 * thread + i, thread, f }));

it.each<[variant: string, guarantee: string, without: object[], withIt: object[]]>([
  [
    "lock/lock",
    "mutual exclusion",
    [...turn(0), ...turn(1), END],
    [...turn(0), { at: 0.5, thread: 1, f: "try" }, END],
  ],
  ["election/etcd", "one leader at a time", [campaign(0), END], [campaign(0), campaign(1), END]],
  [
    "queue/etcd",
    "queue order",
    [{ f: "enqueue", value: 1 }],
    [1, 2].map((value) => ({ f: "enqueue", value })),
  ],
  ["mirror/etcd", "progress of watches", [PUT], [{ f: "look" }, PUT]],
])("lets %s list %s only after a script that could break it", async (variant, guarantee, ...scripts) => {
  const subject = variants.get(variant) as Subject;
  const { workload, client, options } = subject;
  const listed: boolean[] = [];
  for (const script of scripts) {
    const input = { workload, client, workloadOptions: options, seed: 1, script } as PlanInput;
    const { result } = await runInMemory(input, subject.registry?.() ?? builtins);
    expect(result.validity, result.summary).toBe("valid");
    listed.push(guaranteesOf(result.scope).includes(guarantee));
  }
  expect(listed).toEqual([false, true]);
});

afterAll(() => {
  if (SABOTAGE_TABLE) writeFileSync(SABOTAGE_TABLE, tablesOf(trialsBySubject));
});
