/** The scripts of services get the same verdict on the stand-in as on etcd itself. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hunt, runPlan } from "faultline";
import { afterAll, expect, it } from "vitest";
import etcdService from "../../examples/etcd-service/faultline.config.ts";
import libraryBugs from "../../examples/library-bugs/faultline.config.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-stand-in-"));
afterAll(() => rmSync(store, { recursive: true, force: true }));

const [billing] = etcdService.systems;
const etcd3 = libraryBugs.systems.find(({ name }) => name === "etcd3");

/** Each script has the verdict that is right, the system's options, and the steps. */
function compare(system, service, scripts) {
  it.each(Object.entries(scripts))("%s, on both", async (_, [expected, options, script]) => {
    const outcomeWith = async (linuxPrograms) => {
      const plan = { system, [system.name]: options, script, seed: 1, workloadOptions: { withinMs: 15_000 } };
      const { result } = await runPlan({ ...plan, linuxPrograms }, { store });
      const { validity, vacuous, verdicts, standIns = [] } = result;
      const failed = verdicts.filter((each) => each.validity === "invalid").map(({ checker }) => checker);
      return { validity, vacuous, failed, standIns: standIns.length };
    };
    const real = await outcomeWith([service]);
    expect(real).toMatchObject({ validity: expected, vacuous: false, standIns: 0 });
    expect(await outcomeWith([])).toEqual({ ...real, standIns: 1 });
  });
}

/** `api-1` misses three writes under the fault. */
const missing = (f: string, fault: string, target: string, ...beforeHeal: object[]) => [
  { f },
  { fault, target, value: { from: "api-1" }, as: "away" },
  { f, on: "api-2", times: 3 },
  ...beforeHeal,
  { heal: "away" },
  { wait: 3 },
];
const RESETS = { fault: "reset", target: "store", value: { from: "api-1", everyMs: 40 } };

compare(etcd3, "store", {
  "a watch resumes once": ["valid", {}, missing("set", "outage", "store")],
  "a watch cannot resume after a compaction": ["valid", {}, missing("set", "compact", "store")],
  // Only the server's delay gives these resets a chance to fall between the confirmation and the events.
  "a watch resumes among resets": ["invalid", {}, missing("set", "outage", "store", RESETS)],
  "the repaired watch resumes among resets": [
    "valid",
    { control: true },
    missing("set", "outage", "store", RESETS),
  ],
  "a watch breaks as it resumes": ["invalid", {}, missing("set", "watch-outage", "store")],
});

const LONG_OUTAGE = missing("enable", "outage", "etcd", { wait: 5 });

compare(billing, "etcd", {
  "a watch resumes without a revision": ["invalid", { bug: "watch" }, LONG_OUTAGE],
  "a lease expires for good": ["invalid", { bug: "registration" }, LONG_OUTAGE],
  "a watch, a lease and a lock outlast an outage": ["valid", {}, LONG_OUTAGE],
});

it("a hunt finds the bug of etcd3 unaided, and the control passes the same run", async () => {
  const options = { store, trials: 8, budget: 3_600, jobs: 1, shrinkBudget: 0 };
  const { findings } = await hunt({ system: etcd3, seed: 1 }, options);
  expect(findings).toHaveLength(1);
  const plan = JSON.parse(readFileSync(join(findings[0].stored.directory, "plan.json"), "utf8"));
  expect(plan.faults).toEqual(["watch-outage"]);
  const { result } = await runPlan({ ...plan, system: etcd3, etcd3: { control: true } }, { store });
  expect(result).toMatchObject({ validity: "valid", vacuous: false });
});
