/**
 * A setting has an effect, or is named as idle. Each field of the plan's schema is changed in turn, in each kind of run
 * and with the same seed. The run must differ, or the user must be told. The reverse holds too: a setting that is called
 * idle changes nothing.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { afterAll, expect, it } from "vitest";
import { faultSpans, fields } from "../../core/history/fault-spans.ts";
import { settingAt } from "../../core/plan/layers.ts";
import { PlanFields, type PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { faults } from "../../nemesis/index.ts";
import { idleInSuite } from "../../src/campaign/suite/idle.ts";
import { parseSuite } from "../../src/campaign/suite/suite.ts";
import { idleInStudy } from "../../src/campaign/tune/idle.ts";
import { candidatesOf, parseStudy } from "../../src/campaign/tune/study.ts";
import { planInput } from "../../src/flags/plan.ts";
import { projectOf } from "../../src/project/config.ts";
import { Gate } from "../../src/run/gate/gate.ts";
import { resolve, withDefaults } from "../../src/run/resolve.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { cases } from "./testing/cases.ts";
import { fieldsOf, put } from "./testing/plan-fields.ts";

const SMALL: PlanInput = { nodes: 3, concurrency: 3, rate: 10, duration: 1.5 };
const KINDS: { readonly [kind: string]: PlanInput } = {
  "random faults": { ...SMALL, faults: ["partition"], faultInterval: 0.4 },
  "no faults": { ...SMALL, faults: [] },
  "a schedule": { ...SMALL, faultSchedule: [{ at: 0.2, fault: "pause", target: "n2", duration: 0.5 }] },
  "no limit on the rate": { ...SMALL, faults: [], rate: 0, duration: 0.02 },
  "a script": {
    nodes: 3,
    script: [
      { f: "write", value: 1 },
      { fault: "pause", target: "follower", duration: 0.5 },
      { wait: 1 },
      { f: "read" },
    ],
  },
};

/** Values for the fields whose schema suggests none, or none that is cheap and telling. */
const SAMPLES: { readonly [path: string]: readonly unknown[] } = {
  system: ["failure-detector"],
  place: ["nowhere"],
  workload: ["set"],
  client: ["register"],
  workloadOptions: [{ consistency: "serializable" }],
  faults: [["pause", "kill"]],
  essentialNodes: [["n1"], ["n2"], ["n3"]],
  faultSchedule: [[{ at: 0.01, fault: "partition" }]],
  target: ["n1"],
  bandwidthLimit: ["1Mbit/s"],
  valueSize: ["1kB"],
  initialData: ["20kB"],
  initialKeys: [3],
  networkFaults: [["partition"]],
  probeInterval: [0.2],
  cpuLimit: ["5%"],
  services: [{ api: { replicas: 2 } }],
  duration: [0.04],
  timeout: [0.001],
  maxFaultDuration: [0.01],
  bug: ["vote-twice"],
  failOn: [["timeout"]],
  "simulatedClock.start": ["2030-01-01T00:00:00Z"],
  future: [{ at: 0.01, seed: 5 }],
  branches: [[{ at: 0.01, seed: 5 }]],
  script: [[{ f: "read" }]],
  scriptSteps: [[{ f: "read" }]],
  modules: [{ pg: "./pg.js" }],
  addons: [["bcrypt"]],
  linuxPrograms: [["api"]],
  nodeVersions: [{ n1: "old" }],
  upgrade: [{ to: "new" }],
  regions: [{ nodes: ["us", "eu"], roundTripMs: 20 }],
  "docker.baseImage": ["node:26"],
  "ssh.hosts": [["localhost"]],
  "ssh.user": ["tester"],
  "ssh.command": ["false"],
  "ssh.copy": [["data"]],
};

/** Settings that act only when something happens that these runs lack. Each must still reach the plan that is run. */
const CONDITIONAL: { readonly [path: string]: string } = {
  "availability.minority": "a step or the minority test has to wait",
  maxOvertime: "a fault has not counted when the load ends",
  outageWait: "a step waits during an outage",
  "retry.after": "a read is slow",
  scriptTiming: "the seed is one of those that vary a script",
  bug: "the code of the bug is reached",
  budget: "a checker has to search",
  failFast: "there is a violation",
  clientFailover: "a node fails under a steady load",
  measuredLoad: "two nodes send each other messages in a loop",
  networkFaults: "a run with probes has one of these faults",
  "network.window": "many messages are in flight",
  "simulatedClock.start": "a node reads the date",
};

/** The format has one version, and only exploring writes a case. */
const FIELDS = fieldsOf(PlanFields).filter(
  ({ path }) => path !== "version" && !path.startsWith("exploredCase"),
);

const project = projectOf({}, "config");
const folder = mkdtempSync(join(tmpdir(), "faultline-effect-"));
afterAll(() => rmSync(folder, { recursive: true }));

function warningsOfRun(settings: object, set: readonly string[] = []): string[] {
  const [plan, warnings] = [join(folder, "plan.json"), [] as string[]];
  writeFileSync(plan, JSON.stringify(settings));
  planInput({ plan, set }, { project, gate: new Gate(project), warn: (warning) => warnings.push(warning) });
  return warnings;
}

function warningsOfStudy(content: object): string[] {
  const study = parseStudy({ name: "s", question: "?", metrics: ["latency"], ...content }, "study");
  return idleInStudy(
    study,
    candidatesOf(
      study,
      () => {},
      (plan) => withDefaults(plan, project),
    ),
    project,
  );
}

function warningsOfSuite(base: object, matrix: object): string[] {
  return idleInSuite(parseSuite({ name: "s", base, matrices: [{ name: "m", ...matrix }] }, "suite"), project);
}

/** The warning about a path, without the flag or the file that it begins with. */
function about(path: string, warnings: readonly string[]): string | undefined {
  return warnings
    .map((each) => each.replace(/^(--set|.*?:) /, ""))
    .find((each) => new RegExp(`^${path}\\b`).test(each));
}

function warningOfFlag(base: PlanInput, path: string, value: unknown): string | undefined {
  return about(path, warningsOfRun(base, [`.${path}=${JSON.stringify(value)}`]));
}

/** What the user is told about a setting. It must be the same wherever the setting is written. */
function warningOf(base: PlanInput, path: string, value: unknown): string | undefined {
  const [setting, vary] = [{ [path]: value }, { [path]: [value] }];
  const whole = { ...base, ...setting };
  const ofFlag = warningOfFlag(base, path, value);
  // Campaigns refuse a seed.
  if (path === "seed") return ofFlag;
  const ofFiles = [
    warningsOfRun(whole),
    warningsOfSuite(whole, {}),
    warningsOfSuite(base, { base: setting }),
    warningsOfSuite(base, { vary }),
    warningsOfSuite({}, { scenarios: { "one.yaml": whole } }),
    warningsOfStudy({ base: whole, settings: { one: {} } }),
    warningsOfStudy({ base, vary }),
  ];
  expect(
    ofFiles.map((each) => about(path, each)),
    path,
  ).toEqual(ofFiles.map(() => ofFlag));
  return ofFlag;
}

/** Undefined if the plan is refused. */
function run(plan: PlanInput): Promise<Run | undefined> {
  return runInMemory(plan, project).catch((error: unknown) => {
    if (error instanceof UsageError) return undefined;
    throw error;
  });
}

/** What happened, and what was checked. */
function courseOf({ history, result }: Run): string {
  return JSON.stringify([history.events, result.traceHash, result.validity, result.verdicts]);
}

/** Says how the field breaks the law in this run, if it does. */
async function breachOf(
  seeded: PlanInput,
  usual: Run,
  path: string,
  values: readonly unknown[],
): Promise<string | undefined> {
  const { seed: _, ...base } = seeded;
  const valueIn = (plan: PlanInput): unknown => settingAt(resolve(plan), path);
  for (const value of values.filter((each) => each !== valueIn(seeded)).slice(0, 3)) {
    const plan = structuredClone(seeded);
    put(plan, path.split("."), value);
    const changed = await run(plan);
    if (changed === undefined) return undefined;
    const hasEffect = courseOf(changed) !== courseOf(usual);
    const warning = (hasEffect ? warningOfFlag : warningOf)(base, path, value);
    if (hasEffect)
      return warning?.includes(" has no effect: ") ? `it changed the run, but: ${warning}` : undefined;
    if (
      warning !== undefined ||
      JSON.stringify([changed.result.remarks, changed.result.scope]).includes(path)
    )
      return undefined;
    if (path in CONDITIONAL)
      return isDeepStrictEqual(valueIn(plan), value) ? undefined : "the run's plan lacks it";
  }
  return values.length === 0 ? "add a value to SAMPLES" : "it is ignored in silence";
}

const seeds = fc.noShrink(fc.nat(1_000_000));

it.each(Object.entries(KINDS))(
  "each setting has an effect on a run with %s, or is named",
  async (_, base) => {
    expect(warningsOfRun(base)).toEqual([]);
    await fc.assert(
      fc.property(seeds, async (seed) => {
        const usual = await runInMemory({ ...base, seed }, project);
        const breaches: string[] = [];
        for (const { path, values } of FIELDS) {
          const breach = await breachOf({ ...base, seed }, usual, path, SAMPLES[path] ?? values);
          if (breach !== undefined) breaches.push(`${path}: ${breach}`);
        }
        expect(breaches).toEqual([]);
      }),
      { numRuns: cases({ quick: 1, long: 4 }) },
    );
  },
);

it("each fault hits only its target, or is named", async () => {
  await fc.assert(
    fc.property(seeds, fc.noShrink(fc.constantFrom("n1", "n2", "n3")), async (seed, target) => {
      const restricted: string[] = [];
      for (const { name } of faults.filter(({ needs }) => !needs.includes("traffic"))) {
        const base = { ...SMALL, rate: 3, faults: [name], faultInterval: 0.3 };
        if (
          warningOfFlag({ ...base, faults: [...new Set([name, "kill"])] }, "target", target)?.includes(name)
        )
          continue;
        const done = await run({ ...base, target, seed });
        for (const { fault, nodes, cut, did } of done ? faultSpans(done.history) : []) {
          if (fault !== name) continue;
          const victims = [...nodes, fields(did).victim ?? target];
          expect(
            victims.filter((node) => node !== target),
            name,
          ).toEqual([]);
          expect(
            cut.filter((link) => !link.includes(target)),
            name,
          ).toEqual([]);
          restricted.push(name);
        }
      }
      expect(restricted).toEqual(expect.arrayContaining(["partition", "one-way", "flapping", "kill"]));
    }),
    { numRuns: cases({ quick: 1, long: 4 }) },
  );
});
