/**
 * Spelling does not matter. Settings are drawn for every level that can hold them, and each is written as a path, a
 * nested group, a mixture of both or a flag. The model is a map from each path to its value at the highest level.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, it } from "vitest";
import { stringify } from "yaml";
import { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";
import { suiteOf } from "../../src/campaign/suite/named.ts";
import { cellsOf, type Suite } from "../../src/campaign/suite/suite.ts";
import { tuneSettings } from "../../src/campaign/tune/campaign.ts";
import { candidatesOf } from "../../src/campaign/tune/study.ts";
import { withSettings } from "../../src/findings/settings.ts";
import { overridesOf, studyWith, suiteWith } from "../../src/flags/overrides.ts";
import { type FlagContext, planInput } from "../../src/flags/plan.ts";
import { projectOf } from "../../src/project/config.ts";
import { Gate } from "../../src/run/gate/gate.ts";
import { resolve, withDefaults } from "../../src/run/resolve.ts";
import { prepare } from "../../src/run/run-plan.ts";
import { parseScenario, planOf } from "../../src/scenarios/scenario.ts";
import { withOverrides } from "../../src/settings/spellings.ts";
import { defineSystem } from "../../systems/define.ts";
import { Plan, parsePlan } from "../../systems/plan.ts";
import { cases } from "./testing/cases.ts";
import { type Field, fieldsOf, put } from "./testing/plan-fields.ts";

const size = z.number().optional();
const Options = z.object({
  size,
  cache: z.object({ size, disk: z.object({ size, ttl: size }).optional() }).optional(),
});

/** Campaigns set the seed themselves, and a swarm draws what is left out. */
const NOT_DRAWN = ["version", "seed", "swarm"];
const FIELDS: readonly Field[] = [
  ...fieldsOf(Plan).filter(
    ({ path, values }) => values.length > 0 && !NOT_DRAWN.includes(path) && !/^(raftkv|etcd)\./.test(path),
  ),
  ...fieldsOf(Options, "toy"),
  { path: "faults", values: [[], ["kill"], ["partition", "pause"]] },
  { path: "target", values: ["n1", "leaders"] },
  { path: "bug", values: ["", "forgetful"] },
  { path: "workloadOptions.keys", values: [1, 4] },
  { path: "workloadOptions.consistency", values: ["serializable", "linearizable"] },
];
const FLAGS = [
  "faults",
  "faultInterval",
  "target",
  "nodes",
  "concurrency",
  "rate",
  "duration",
  "timeout",
  "bug",
];
const TIMES =
  /^(duration|timeout|faultInterval|(maxF|f)aultDuration|retry\.after|availability\.(outage|recovery))$/;

interface Setting {
  readonly path: string;
  readonly value: unknown;
  /** How many parts of the path are joined by dots. The other parts are nested groups. */
  readonly dotted: number;
  /** Whether it is written as a flag would have it, such as `300ms` or `kill,pause`. */
  readonly isShort: boolean;
}
type Level = readonly Setting[];
type Levels = readonly [Level, Level, Level, Level];

const groupOf = ({ path }: { readonly path: string }): string => path.split(".")[0] as string;

/** All levels draw from a few groups, so that they often meet in one group and in one field. */
const allLevels: fc.Arbitrary<Level[]> = fc
  .array(fc.noBias(fc.constantFrom(...FIELDS)), { minLength: 1, maxLength: 8 })
  .chain((some) => {
    const setting = fc
      .constantFrom(...FIELDS.filter((field) => some.map(groupOf).includes(groupOf(field))))
      .chain(({ path, values }) =>
        fc.record({
          path: fc.constant(path),
          value: fc.constantFrom(...values),
          dotted: fc.constantFrom(1, 1, 2, 4),
          isShort: fc.boolean(),
        }),
      );
    return fc.array(fc.uniqueArray(setting, { selector: ({ path }) => path, maxLength: 6 }), {
      minLength: 5,
      maxLength: 5,
    });
  });

function spelled({ path, value, isShort }: Setting): unknown {
  if (isShort && path === "faults") return String(value) || "none";
  if (isShort && path === "bug") return value || "none";
  return isShort && TIMES.test(path) ? `${Number(value) * 1_000}ms` : value;
}

function written(level: Level): Suite["base"] {
  const settings = {};
  for (const setting of level) {
    const { path, dotted, isShort } = setting;
    const parts = (isShort && path === "faultInterval" ? "fault-interval" : path).split(".");
    put(settings, [parts.slice(0, dotted).join("."), ...parts.slice(dotted)], spelled(setting));
  }
  return settings;
}

const inFull = (level: Level): Level => level.map((each) => ({ ...each, isShort: false }));
const asGroups = (level: Level): Suite["base"] =>
  written(inFull(level).map((each) => ({ ...each, dotted: 1 })));
const asSet = (level: Level): string[] =>
  level.flatMap((each) =>
    Object.entries(written([each])).map(([key, value]) => `${key}=${JSON.stringify(value)}`),
  );
const asVary = (level: Level): object =>
  Object.fromEntries(Object.entries(written(level)).map(([key, value]) => [key, [value]]));
const without = (level: Level, other: Level): Level =>
  level.filter(({ path }) => other.every((each) => each.path !== path));
const fixed = (path: string, value: unknown): Setting => ({ path, value, dotted: 1, isShort: false });

const folder = mkdtempSync(join(tmpdir(), "faultline-spelling-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, content: object): string {
  writeFileSync(join(folder, name), stringify(content));
  return join(folder, name);
}

function plansOfSuite(content: object, settings: Level, set: Level, context: FlagContext): PlanInput[] {
  const { project } = context;
  const suite = suiteOf(
    file("suite.yaml", { name: "s", ...content }),
    { settings: written(settings) },
    project,
  );
  const changed = suiteWith(suite, set.length > 0 ? { set: asSet(set) } : {}, context);
  return cellsOf(
    changed,
    () => {},
    (plan) => withDefaults(plan, project),
  ).map(({ plan }) => plan);
}

/** Gives the levels to the product. Returns its plans, and the levels as they must apply, the last on top. */
type Entrance = (levels: Levels, context: FlagContext) => readonly [readonly PlanInput[], readonly Level[]];

const ENTRANCES: { readonly [name: string]: Entrance } = {
  "a plan file, flags and --set"([a, b, c, d], context) {
    const flagged = b.filter(({ path }) => FLAGS.includes(path));
    const flags = Object.fromEntries(flagged.map((each) => [each.path, String(spelled(each))]));
    const plan = planInput(
      { plan: file("plan.yaml", written(a)), ...flags, set: asSet([...c, ...d]) },
      context,
    );
    return [[plan], [a, flagged, c, d]];
  },
  "a suite's base, matrix, vary and --set"([a, b, c, d], context) {
    const matrices = [{ name: "m", base: written(b), vary: asVary(c) }];
    return [plansOfSuite({ base: written(a), matrices }, [], d, context), [a, b, c, d]];
  },
  "a suite's base, the library's settings and a repeated --set"([a, b, c, d], context) {
    return [
      plansOfSuite({ base: written(a), matrices: [{ name: "m" }] }, b, [...c, ...d], context),
      [a, b, c, d],
    ];
  },
  "a scenario in a suite"([a, b, c, d], context) {
    const scenarios = file("scenario.yaml", { workload: "register", ...written(b) });
    const inherited = a.filter((each) => ["toy", "bug", "ssh"].includes(groupOf(each)));
    const matrices = [{ name: "m", scenarios, base: written(c) }];
    return [plansOfSuite({ base: written(a), matrices }, [], d, context), [inherited, b, c, d]];
  },
  "a study's network, base, configurations and --set"([a, b, c, d], context) {
    const { project } = context;
    const content = { name: "s", question: "?", metrics: ["latency"], networks: ["lossy"], base: written(a) };
    const { study } = tuneSettings(
      file("study.yaml", { ...content, settings: { one: written(b) }, vary: asVary(b) }),
      {},
      project,
    );
    // A study refuses a flag for a setting that it compares.
    const set = without([...c, ...d], b);
    const candidates = candidatesOf(
      studyWith(study, { set: asSet(set) }, context),
      () => {},
      (plan) => withDefaults(plan, project),
    );
    return [
      candidates.map(({ plan }) => plan),
      [
        [
          fixed("network.latencyMs", 5),
          fixed("network.loss", 0.02),
          fixed("network.steady", true),
          fixed("disk.steady", true),
        ],
        a,
        b,
        set,
      ],
    ];
  },
  "a scenario, its forms and --set"([a, b, c, d], context) {
    const forms = { right: { settings: written(b) }, broken: { settings: written(d) } };
    const scenario = parseScenario({ workload: "register", ...written(a), ...forms }, "scenario.yaml");
    const plan = withOverrides(
      planOf(scenario, "right", context.project),
      overridesOf({ set: asSet(c) }, undefined, context),
    );
    return [[plan], [[fixed("failFast", false)], a, b, c]];
  },
  "the library's request and its options"([a, b], { project }) {
    const options = b.filter((each) => groupOf(each) === "toy");
    return [
      [prepare({ ...written(a), options: Object(asGroups(options).toy) }, {}, project).input],
      [a, options],
    ];
  },
  "a finding's plan and the groups of its test"([a, b]) {
    const groups = b.filter(({ path }) => path.includes("."));
    return [[withSettings(asGroups(a), asGroups(groups))], [a, groups]];
  },
};

const USUAL: Level = [fixed("place", "simulated"), fixed("workload", "register"), fixed("faults", ["kill"])];

function contextWith(defaults: Level): FlagContext {
  const never = (): never => expect.fail("the law only resolves plans");
  const toy = defineSystem({
    name: "toy",
    options: Options,
    defaults: written(inFull(defaults)),
    node: never,
    clients: { register: never },
  });
  const project = projectOf({ systems: [toy] }, "config");
  return { project, gate: new Gate(project), warn() {} };
}

it.each(Object.entries(ENTRANCES))(
  "spelling does not matter in a system's defaults below %s",
  async (_, enter) => {
    await fc.assert(
      fc.property(allLevels, ([defaults = [], ...levels]) => {
        const context = contextWith([...USUAL, ...defaults]);
        const [plans, applied] = enter(levels as unknown as Levels, context);
        const expected = parsePlan({
          system: "toy",
          client: "register",
          toy: {},
          ...asGroups([USUAL, defaults, ...applied].flat()),
        });
        expect(plans).not.toEqual([]);
        for (const plan of plans) expect(resolve(plan, context.project)).toEqual(expected);
      }),
      { numRuns: cases({ quick: 150, long: 1_000 }) },
    );
  },
);

it.each(Object.entries(ENTRANCES))("naming the default system changes nothing in %s", (_, enter) => {
  const project = projectOf({}, "config");
  const systems: [FlagContext, string, Level][] = [
    [contextWith(USUAL), "toy", [fixed("bug", "forgetful"), fixed("toy.size", 2)]],
    [
      { project, gate: new Gate(project), warn() {} },
      "raftkv",
      [fixed("bug", "vote-twice"), fixed("raftkv.preVote", false)],
    ],
  ];
  const positions = [0, 1, 2, 3];
  for (const [context, system, settings] of systems) {
    const plansOf = (setAt: number, namedAt: readonly number[]): unknown[] => {
      const levels = positions.map((i) => [
        fixed("rate", 1 + i),
        ...(i === setAt ? settings : []),
        ...(namedAt.includes(i) ? [fixed("system", system)] : []),
      ]);
      return enter(levels as unknown as Levels, context)[0].map((plan) => resolve(plan, context.project));
    };
    for (const setAt of positions)
      for (const namedAt of [...positions.map((i) => [i]), positions])
        expect(plansOf(setAt, namedAt), `${system} at ${namedAt}`).toEqual(plansOf(setAt, []));
  }
});
