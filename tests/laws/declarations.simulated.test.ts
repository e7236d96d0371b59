/**
 * The law: whatever a user declares ends as held, broken or not checked, and only "held" passes. A drawn project meets each
 * obstacle in turn. The night must name what it could not check, with a step, and must pass once the obstacle is gone.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { UsageError } from "../../core/usage-error.ts";
import type { SuiteOutcome } from "../../src/campaign/suite/conclusion.ts";
import type { SuiteInput } from "../../src/campaign/suite/suite.ts";
import { cases } from "./testing/cases.ts";
import { type Dice, forStories } from "./testing/drawing.ts";
import {
  type Code,
  type Course,
  cutInHalf,
  expectVerdict,
  LUCKY,
  NightlyProject,
  type Verdict,
} from "./testing/nightly-project.ts";

type Matrix = SuiteInput["matrices"][number];

/** How one night differs from the project as it was drawn. `test` changes the first of its tests. */
interface Changes {
  readonly code?: Partial<Code>;
  readonly suite?: Partial<SuiteInput>;
  readonly test?: Partial<Matrix>;
  readonly course?: Course;
}

interface Obstacle {
  /** The kind of declaration that cannot be checked. */
  readonly kind: "test" | "limit" | "bug" | "night";
  /** A night that finds a bug. The bug is fixed in the project as it was drawn, which has the `usual` changes. */
  readonly finding?: Changes;
  readonly usual?: Changes;
  readonly blocked?: Changes;
  /** Chooses a file, which is damaged for one night. */
  readonly damaged?: () => string;
  /** Set if the obstacle is plain before the first run, so that the suite may be refused. */
  readonly mayBeRefused?: true;
}

const REFERENCE = "reference.json";
const RUDE: Changes = { code: { checkerSays: "invalid" } };
const POLITE: Changes = { code: { checkerSays: "valid" } };
const only = (workload: string) => ({ matrices: [{ name: workload, base: { workload } }] });
const firstFinding = (): string =>
  `store/findings/${readdirSync("store/findings").find((name) => /^F-\w+\.json$/.test(name))}`;

const OBSTACLES: Record<string, Obstacle> = {
  "the budget leaves no time for a test": { kind: "test", blocked: { course: "starved" } },
  "a checker cannot decide": { kind: "test", blocked: { code: { checkerSays: "unknown" } } },
  "the fault of a test never starts": {
    kind: "test",
    blocked: { test: { base: { faultSchedule: [{ at: 0.5, fault: "pause", target: "leader" }] } } },
    mayBeRefused: true,
  },
  "the night is interrupted": { kind: "night", blocked: { course: "interrupted" } },
  "no test measures a limit": {
    kind: "limit",
    blocked: { suite: { maxSlowdown: { failover: 20 } } },
    mayBeRefused: true,
  },
  "only a hunt could measure a limit": {
    kind: "limit",
    blocked: { suite: { matrices: [{ name: "hunt", hunt: true, base: { duration: 1, faults: [] } }] } },
    mayBeRefused: true,
  },
  "the reference of a limit is no commit": {
    kind: "limit",
    blocked: { suite: { reference: "0123456789abcdef0123456789abcdef01234567" } },
    mayBeRefused: true,
  },
  "the file of figures, which is the reference, cannot be read": {
    kind: "limit",
    damaged: () => REFERENCE,
    mayBeRefused: true,
  },
  "the checker that found a bug is removed": {
    kind: "bug",
    finding: RUDE,
    usual: POLITE,
    blocked: { code: {} },
  },
  "the store no longer offers what the script of a bug calls": {
    kind: "bug",
    finding: { ...RUDE, suite: only("set") },
    usual: { ...POLITE, suite: only("counter") },
    blocked: { code: { ...POLITE.code, hasNoSet: true }, suite: only("counter") },
  },
  "the record of a bug cannot be read": {
    kind: "night",
    finding: RUDE,
    usual: POLITE,
    damaged: firstFinding,
  },
};

function drawSuite(dice: Dice, needsLimit: boolean): Omit<SuiteInput, "name"> {
  const metrics = dice.oneOf([["latency"], ["latency", "latency-p99"], ...(needsLimit ? [] : [[], []])]);
  const matrices = ["counter", "set"]
    .slice(0, dice.oneOf([1, 2]))
    .map((workload) => ({ name: workload, base: { workload }, seeds: 2 }));
  const maxSlowdown = Object.fromEntries(metrics.map((metric) => [metric, 50]));
  return { matrices, ...(metrics.length > 0 && { maxSlowdown, reference: REFERENCE }) };
}

/** Checks that the verdict follows from the declarations, and that the output has the step of each that is not checked. */
function expectSettled(outcome: SuiteOutcome, verdict: Verdict): void {
  const printed = expectVerdict(outcome, verdict).replace(/\s+/g, " ");
  const results = outcome.declarations.map(({ result }) => result);
  expect(results.includes("broken") ? "invalid" : results.includes("not checked") ? "unknown" : "valid").toBe(
    verdict,
  );
  for (const each of outcome.declarations)
    if (each.result === "not checked") expect([each.why, each.step], printed).not.toContain("");
  const steps = outcome.declarations.flatMap((each) => (each.result === "not checked" ? each.step : []));
  const shown = outcome.isInterrupted ? [outcome.resume] : steps;
  if (verdict === "unknown")
    expect(
      shown.filter((step) => printed.includes(step)),
      printed,
    ).not.toEqual([]);
}

/** Checks that each test, each limit on each test and each bug is listed once. */
function expectListed(
  { declarations }: SuiteOutcome,
  suite: Omit<SuiteInput, "name">,
  bugs: readonly string[],
): void {
  const tests = suite.matrices.map(({ name }) => name);
  const limits = Object.keys(suite.maxSlowdown ?? {}).flatMap((metric) =>
    tests.map((test) => `${metric} of ${test}`),
  );
  const listed = (wanted: string): string[] =>
    declarations
      .filter(({ kind }) => kind === wanted)
      .map(({ kind, name, test }) => (kind === "limit" ? `${name} of ${test}` : name))
      .sort();
  expect(["test", "limit", "bug"].map(listed)).toEqual([tests, limits, bugs].map((each) => each.toSorted()));
}

it.each(Object.entries(OBSTACLES))("a night does not pass if %s", (name, obstacle) =>
  forStories(cases({ quick: 1, long: 4 }), name, (dice) =>
    NightlyProject.open(async (project) => {
      const { kind, finding, usual = {}, blocked = usual, damaged, mayBeRefused } = obstacle;
      const drawn = drawSuite(dice, kind === "limit");
      project.writeSuite(drawn);
      if (drawn.reference) await project.night("whole", { saveReference: REFERENCE, store: "merged" });
      let [suite, first] = [drawn, LUCKY];
      const night = async ({ code = {}, suite: fields, test, course }: Changes): Promise<SuiteOutcome> => {
        const [edited, ...others] = drawn.matrices;
        suite = { ...drawn, matrices: [{ ...edited, ...test } as Matrix, ...others], ...fields };
        project.writeCode(code);
        project.writeSuite(suite);
        project.commit();
        const how = course ?? dice.weighted<Course>({ whole: 5, sharded: 1, resumed: 1 });
        project.note(`a night that is ${how}, with ${JSON.stringify({ code, suite })}`);
        first += 100;
        return (await project.night(how, { first })) as SuiteOutcome;
      };
      const before = await night(finding ?? usual);
      const bugs = (before.tracked ?? []).map(({ id }) => id);
      expectSettled(before, finding ? "invalid" : "valid");

      const file = damaged?.();
      const text = file && readFileSync(file);
      if (file) cutInHalf(file);
      const outcome = await night(blocked).catch((error: unknown) => {
        if (!(mayBeRefused && error instanceof UsageError)) throw error;
      });
      if (outcome) {
        expectSettled(outcome, "unknown");
        const unchecked = outcome.declarations.filter(({ result }) => result === "not checked");
        expect(
          unchecked.map((each) => each.kind),
          name,
        ).toContain(kind);
        if (kind !== "night") expectListed(outcome, suite, bugs);
      }

      if (file && text) writeFileSync(file, text);
      const after = await night(usual);
      expectSettled(after, "valid");
      expectListed(after, suite, bugs);
    }),
  ),
);
