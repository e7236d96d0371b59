/** Compares the figures of two suites. Each metric of each test is one question. */
import { isDeepStrictEqual } from "node:util";
import { counted } from "../../reports/html/format.ts";
import { questionOf } from "../campaign/suite/limits/question.ts";
import { observedIn } from "../decide/estimate.ts";
import { type Arm, answer } from "../decide/question.ts";
import { FEWEST_SEEDS } from "../decide/test.ts";
import { COMPARED, type ComparedMetric, isWatched } from "../metrics/table.ts";
import type { Assessment, ComparedSuite, Rules } from "./assessment.ts";
import { LETTERS } from "./comparison.ts";
import { rowOf, type SlowdownQuestion } from "./figure.ts";

/** One test on one side. */
interface TestArm extends Arm {
  readonly test: string;
  readonly side: "a" | "b";
}

export interface SuiteQuestion extends SlowdownQuestion<TestArm> {
  /** Set if the margin is a limit of the suite's `maxSlowdown`, which has to hold. */
  readonly isStated: boolean;
  readonly isReal: boolean;
  /** The margin without any limit. */
  readonly usual: number;
}

/** What a comparison of these sides asks. `race` can add seeds until the questions are answered. */
export function questionsOf(
  a: ComparedSuite,
  b: ComparedSuite,
  { maxSlowdown = {} }: Rules,
): SuiteQuestion[] {
  return b.summary.cells.flatMap(({ id: test, tested }) => {
    const [before, after] = [a.measured.get(test), b.measured.get(test)];
    if (before === undefined || after === undefined) return [];
    const sides = {
      a: { ...before, test, side: "a" },
      b: { ...after, test, side: "b" },
      probeInterval: after.probeInterval,
    } as const;
    const isReal = (tested?.place ?? "simulated") !== "simulated";
    const hasFaults = tested?.faults?.length !== 0;
    return COMPARED.flatMap((figure): SuiteQuestion[] => {
      const { name: metric, margin, isOfFaults } = figure;
      const stated = isWatched(metric) ? maxSlowdown[metric] : undefined;
      const isStated = stated !== undefined;
      const isExpected = isStated && figure.obstacle?.({ hasFaults }) === undefined;
      if (!isExpected && observedIn([...before.runs, ...after.runs], figure).length === 0) return [];
      const usual = isReal ? margin.real : margin.simulated;
      // Whoever allows a slower failover also allows what follows from it.
      const allowed = stated ?? Math.max(usual, (isOfFaults && maxSlowdown.failover) || 0);
      return [{ ...questionOf<TestArm>(metric, allowed, sides), isStated, isReal, usual }];
    });
  });
}

export function compareFigures(a: ComparedSuite, b: ComparedSuite, rules: Rules): readonly Assessment[] {
  const { sides = LETTERS } = rules;
  const questions = questionsOf(a, b, rules);
  const hasTests = new Set(questions.map(({ arm }) => arm.test)).size > 1;
  // Too few seeds for every answer show nothing, unless no figure has changed at all.
  const isThin =
    questions.every((question) => answer(question).seeds < FEWEST_SEEDS) &&
    !questions.every(({ arm, against }) => isDeepStrictEqual(arm.runs, against.runs));
  return questions.map((question): Assessment => {
    const { metric, arm, against, isStated, isReal, usual } = question;
    // As in a night, the limits of the simulated tests share their chance of a wrong answer, and so do those of the real tests.
    const among = questions.filter((each) => !isStated || (each.isStated && each.isReal === isReal)).length;
    const { test } = arm;
    const figure = COMPARED.find(({ name }) => name === metric) as ComparedMetric;
    const words = `the ${figure.noun}${hasTests ? ` in "${test}"` : ""}`;
    const name = hasTests ? `${figure.key}: ${test}` : figure.key;
    const subject = { kind: "limit", name: metric, test } as const;
    const runs = [...against.runs, ...arm.runs];
    if (observedIn(runs, figure).length === 0) {
      // Most suites have tests that never measure a metric, so the omission is routine.
      const why = `none of ${counted(runs.length, "run")} has measured that metric`;
      return {
        omission: { what: `the limit on the ${figure.noun} in the test "${test}"`, why, isRoutine: true },
      };
    }
    if (a.summary.methods?.[metric] !== b.summary.methods?.[metric]) {
      const doubt = `different releases of Faultline have measured ${words} in different ways`;
      return { subject, row: { name, a: "", b: "", standing: "other", doubt } };
    }
    const row = rowOf(question, { among, subject: words, sides, isRequired: isStated || isThin });
    const isSlower =
      row.standing === "same" && answer({ ...question, margin: usual }, among).decision === "broken";
    return {
      ...((isStated || !row.isOpen || row.doubt) && { subject }),
      row: { name, ...row, ...(isSlower && { standing: "other" }), ...(isStated && { isAsked: true }) },
      needs: row.isOpen && !row.bounds ? [{ test, reason: row.doubt ? "doubt" : "precision" }] : [],
    };
  });
}
