/** What exploring leaves out, as data: its bounds, and the operations, arguments and calls that got no case. */

import { printed } from "../../../checkers/properties/values.ts";
import { below, differences } from "../../../checkers/serial/values.ts";
import { kindOfCall } from "../../../core/cluster/traffic/remote-calls.ts";
import { LONGER_CLOCKS } from "../../../core/cluster/waits.ts";
import { BRIEF_MS } from "../../../core/plan/case.ts";
import { MALFUNCTIONS } from "../../../core/result/error-kinds.ts";
import type { Omission } from "../../../core/scope.ts";
import { clipped } from "../../../reports/explain/values.ts";
import { cutShort, type End, ONLY_SMALL_CASES, RUN_A_HUNT } from "../scope.ts";
import type { Cases } from "./cases.ts";
import { IN_A_ROW, LONG_MS } from "./events.ts";
import type { Explorer, Finished, Subject } from "./explorer.ts";
import { type Choice, type Operation, stepOf } from "./operations.ts";
import { MOST_OF_A_KIND, type Profile } from "./profile.ts";
import { failOnOf } from "./race-errors.ts";
import { LONGEST_PREFIX, MOST_SCENES } from "./scenes.ts";
import { MOST_REPEATS, MOST_VALUES } from "./variants.ts";

const LONGEST_CALL = 60;

/** These hold for every service. Cases wait for timers for at least `reachMs`. */
function boundsOf(reachMs: number): Omission[] {
  return each(
    [
      "three or more requests at once",
      `timers and expiries beyond ${Math.round(reachMs / 1_000)} s`,
      `over ${IN_A_ROW} repetitions of a write (${MOST_REPEATS} alone, with its first arguments)`,
      `other sequences of earlier operations that change no call or outcome, or are longer than ${LONGEST_PREFIX}`,
      "three or more different faults in a case",
      "calls at a program's first start",
    ],
    ONLY_SMALL_CASES,
    RUN_A_HUNT,
  );
}

/** Whole operations come first, then the bounds, and then single arguments and calls. */
export function notTriedBy({ subjects }: Pick<Explorer, "subjects">, end: End = "budget"): Omission[] {
  const surveyed = subjects.flatMap(({ cases }) => cases ?? []);
  const others = subjects.filter(({ cases }) => cases === undefined);
  const reaches = surveyed.map(({ outside }) => outside.reachMs);
  return [
    ...cutShort(
      others.map(({ workload }) => `workload ${workload}`),
      end,
    ),
    ...surveyed.flatMap((cases) => operationsIn(cases, end)),
    ...boundsOf(reaches.length > 0 ? Math.min(...reaches) : LONG_MS).map(fixed),
    ...surveyed.flatMap(argumentsIn),
    ...surveyed.flatMap(callsIn).map(fixed),
  ];
}

/** What only another command covers is no matter of settings. */
function fixed(omission: Omission): Omission {
  return omission.remedy === RUN_A_HUNT ? { ...omission, isFixed: true } : omission;
}

/** What ran, and was not compared with serial runs or counted as a violation. */
export function notComparedBy({ subjects, finished }: Pick<Explorer, "subjects" | "finished">): Omission[] {
  return subjects.flatMap((subject) => [
    ...uncomparedIn(subject),
    ...errorsIn(
      subject,
      finished.filter(({ job }) => job.subject === subject),
    ),
  ]);
}

/** The operations that failed in each of their runs without faults. */
export function failingIn({ cases }: Pick<Subject, "cases">) {
  return [...(cases?.scenes ?? [])].flatMap(([operation, scenes]) =>
    scenes.every(({ profile }) => profile.error !== undefined)
      ? [{ operation, error: scenes[0]?.profile.error }]
      : [],
  );
}

function uncomparedIn({ cases, workload, compares }: Subject): Omission[] {
  if (cases === undefined || !compares) return [];
  const isBlind = cases.survey.reads.length === 0 && !cases.survey.operations.some(({ isRead }) => isRead);
  return [
    ...each(
      those(cases, (operation) => cases.isCompound(operation)),
      "an operation with several requests cannot be compared with running the requests one at a time",
      "Make each request an operation, or add a property.",
    ),
    ...each(isBlind ? ["the state"] : [], `workload ${workload} has no read`, "Add a read operation."),
  ];
}

function errorsIn({ base }: Subject, finished: readonly Finished[]): Omission[] {
  const failed = finished.flatMap(
    ({ result }) => (result.validity === "valid" && result.malfunctioning) || [],
  );
  const names = failed.map((f) => `errors of ${f} in races`);
  return failOnOf(base).length < MALFUNCTIONS.length
    ? each(
        names,
        "failOn or packet loss allows these errors",
        `To forbid them, add \`--set 'failOn=${JSON.stringify(MALFUNCTIONS)}'\`.`,
      )
    : each(
        names,
        `they came only while a lock was taken, or a call was delayed for over ${BRIEF_MS} ms`,
        RUN_A_HUNT,
      );
}

function operationsIn(cases: Cases, end: End): Omission[] {
  const { scenes, found } = cases;
  return [
    ...cutShort(
      those(cases, (operation) => !scenes.has(operation)),
      end,
    ),
    ...failingIn({ cases }).map(({ operation, error = "" }) => ({
      what: operation.f,
      why: "never succeeded",
      detail: error,
      remedy: "Give the operation arguments that the service accepts.",
    })),
    ...each(
      those(cases, (operation) => scenes.get(operation)?.every(({ profile }) => profile.calls.length === 0)),
      "no call to another service, so there was no call to inject a fault into",
      RUN_A_HUNT,
    ),
    ...each(
      [...found.beyond.length].map(({ f }) => `longer sequences of operations before ${f}`),
      `its behaviour was still changing after ${LONGEST_PREFIX} earlier operations`,
      RUN_A_HUNT,
    ),
    ...each(
      [...cases.slow].map(({ f }) => `over ${IN_A_ROW} repetitions of ${f}`),
      "the service does too much work after each response",
      RUN_A_HUNT,
    ),
    ...each(
      [...found.beyond.number].map(({ f }) => `more code paths of ${f}`),
      `an operation is explored with at most ${MOST_SCENES} starting states and arguments`,
      RUN_A_HUNT,
    ),
  ];
}

function argumentsIn(cases: Cases): Omission[] {
  const failing = failingIn({ cases }).map(({ operation }) => operation);
  const refused = [...cases.found.refused.values()].filter(
    ({ choice, profile }) => profile.error !== undefined && !failing.includes(choice.operation),
  );
  const kept = new Set([...cases.scenes.values()].flat().flatMap(({ choice }) => valuesOf(choice)));
  return [
    ...each(
      cases.found.alike
        .flatMap(valuesOf)
        .filter((value) => !kept.has(value))
        .map((value) => `faults and most races with ${value}`),
      "without faults, this value behaved like another value that was tested",
      "Give the value an operation of its own.",
    ),
    ...each(
      those(cases, ({ isCut }) => isCut).map((f) => `further values of ${f}`),
      `only the first ${MOST_VALUES} values are explored, or fewer in a large OpenAPI document`,
      "Split the operation, or narrow `openapi.paths`.",
    ),
    ...each(
      refused.map(({ choice }) => `${choice.operation.f} ${printed(stepOf(choice, 0).value)}`),
      "the service refused this in every run without faults",
      "In `setup`, prepare a state in which the service accepts it.",
    ),
    ...each(
      cases.survey.operations.flatMap(({ f, drawn }) =>
        drawn.map((path) => `other values of ${below(f, path)}`),
      ),
      "only a sample of a range or a function is explored",
      "List the values that matter in `args`.",
    ),
    ...each(
      those(cases, ({ variants }) => variants.some(({ picks }) => Object.keys(picks).length > 1)).map(
        (f) => `other combinations of the arguments of ${f}`,
      ),
      "only one argument is varied at a time",
      "List whole objects in `args`.",
    ),
    ...each(
      cases.survey.operations.some(({ isGenerated }) => isGenerated) ? ["optional fields"] : [],
      "the OpenAPI document gives them no enum or boolean type",
      "Give them values in `openapi.values`.",
    ),
  ];
}

/** What sets a variant apart from the first, such as `pay.method = "card"`. */
function valuesOf(choice: Choice): string[] {
  const [own, first] = [stepOf(choice, 0), stepOf({ ...choice, variant: 0 }, 0)];
  const all = differences(own.value, first.value, own.f);
  return (all.length > 0 ? all : [{ field: own.f, actual: own.value }]).map(
    ({ field, actual }) => `${field} = ${printed(actual)}`,
  );
}

function callsIn({ scenes, survey, outside, polls }: Cases): Omission[] {
  const all = (of: (profile: Profile) => readonly string[]): string[] =>
    [...scenes.values()].flat().flatMap(({ profile }) => of(profile));
  const faulted = new Set(all(({ calls }) => calls.map(kindOfCall)));
  const others = (kinds: readonly string[]): string[] =>
    kinds.filter((kind) => !faulted.has(kind)).map(callText);
  return [
    ...each(
      all(({ skipped }) => skipped.loop).map(callText),
      `in a loop, only the first ${MOST_OF_A_KIND} calls get a fault`,
      RUN_A_HUNT,
    ),
    ...each(
      survey.polls.filter((kind) => !outside.faulted.has(kind)).map(callText),
      "polls that find no work get no fault",
      RUN_A_HUNT,
    ),
    ...each(
      [...polls.skipped].map(callText),
      "slow polls that no case waited for, since they changed no result",
      RUN_A_HUNT,
    ),
    ...each(
      outside.restarts ? [] : ["calls at a restart"],
      "kill is not among the faults",
      "Add kill to `--faults`.",
    ),
    ...(survey.clocks?.hasLonger ? [LONGER_CLOCKS] : []),
    ...each(
      survey.clocks?.hasWatches ? ["single events of a watch"] : [],
      "a fault can hit a call, but not one event within it",
      RUN_A_HUNT,
    ),
    ...each(
      [...outside.skipped].map(callText),
      "only the calls in the first seconds after a start get a fault",
      RUN_A_HUNT,
    ),
    ...each(
      others(all(({ skipped }) => skipped.setup)),
      "calls that set a connection up or keep it alive get no fault",
      RUN_A_HUNT,
    ),
    ...each(
      others(all(({ skipped }) => skipped.replication)),
      "calls between the replicas of a dependency get no fault",
      RUN_A_HUNT,
    ),
    ...each(
      all(({ opaque }) => opaque).map((service) => `errors and single calls of ${service}`),
      "Faultline cannot decode its protocol",
      RUN_A_HUNT,
    ),
  ];
}

/** "api → db: select 1" */
function callText(kind: string): string {
  return clipped(kind.replace(/^(\S+) (\S+) /, "$1 → $2: "), LONGEST_CALL);
}

function those({ survey }: Cases, holds: (operation: Operation) => unknown): string[] {
  return survey.operations.filter(holds).map(({ f }) => f);
}

function each(names: Iterable<string>, why: string, remedy: string): Omission[] {
  return [...new Set(names)].map((what) => ({ what, why, remedy }));
}
