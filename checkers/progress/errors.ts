/**
 * Counts the operations that failed while nothing was wrong. That is the time before the first fault: a healed fault may
 * cause an error at any later time, as when a pool hands out a connection that it broke.
 */

import type { Anomaly, Checker, Verdict } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { probedIn } from "../../core/history/probed.ts";
import {
  CONTENDED,
  classify,
  type ErrorClass,
  faultStarts,
  isMalfunction,
  isResponse,
  MALFUNCTIONS,
  type Malfunction,
} from "../../core/result/error-kinds.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { TAKEN } from "../coordination/lock.ts";
import { Findings, who } from "../findings.ts";
import { FINAL } from "../properties/settling.ts";
import { NOT_ENOUGH_MONEY } from "../transactions/bank.ts";
import { excusing } from "./excused.ts";

export interface ErrorRules {
  /** The functions that change nothing. */
  readonly reads: readonly string[];
  /** The kinds of error of which a single one is a violation. */
  readonly failOn: readonly Malfunction[];
  readonly timeout: Nanos;
  /** Whether the run is a race of warm nodes, in which the nemesis only orders the calls. Then every error counts. */
  readonly isRace?: boolean;
  /** Whether the nodes are replicas of one program, which may have to elect a leader and refuse clients until they lead. */
  readonly isCluster?: boolean;
}

const NAME = "errors";
const GUARANTEE = "liveness: no errors without a fault";
const ANOMALIES: { readonly [kind in Malfunction]: string } = {
  "5xx": "server error",
  connection: "broken connection",
  timeout: "hang",
};
/** A node may listen before it has connected to its dependencies. It gets at most this long for that. */
const WARM_UP: Nanos = 5 * SECOND;
/** Fewer operations say nothing about a share. */
const OFTEN = 10;
/** The most errors for each success, and the most with load shedding included. */
const PER_SUCCESS = { errors: 1, shed: 4 };

/** The refusals that a workload provokes on purpose. They are the right response, and no failure. */
const PROVOKED: readonly (string | undefined)[] = [NOT_ENOUGH_MONEY, TAKEN];

interface Ended {
  readonly operation: Operation;
  /** Undefined for a success. */
  readonly error: ErrorClass | undefined;
}

export function errors({ reads, failOn, timeout, isRace, isCluster }: ErrorRules): Checker {
  const faultless = (history: History) =>
    isRace
      ? history.client.filter(({ f, completeIndex }) => f !== FINAL && completeIndex < Infinity)
      : beforeFaults(history);
  return {
    name: NAME,
    appliesTo: (history) => faultless(history).some(({ type }) => type !== "ok"),
    check(history) {
      const ended = faultless(history).map(
        (operation): Ended => ({
          operation,
          error: operation.type === "ok" ? undefined : classify(operation, reads.includes(operation.f)),
        }),
      );
      const warm = isRace ? ended : afterWarmUp(ended, history);
      // Where responses come close to the timeout, a request that misses it may only have waited in a queue.
      const isSlow = ended.some(
        ({ operation, error }) => error?.kind !== "timeout" && latencyOf(operation) > timeout / 2,
      );
      const isQueued = queuedIn(ended);
      const findings = new Findings();
      const failing = (all: readonly Ended[]): number =>
        all.filter(({ error }) => failOn.some((kind) => kind === error?.kind)).length;
      const early = failing(ended) - failing(warm);
      let queued = 0;
      for (const { operation, error } of warm) {
        const kind = failOn.find((each) => each === error?.kind);
        if (kind === undefined) continue;
        if (kind === "timeout" ? isSlow : isQueued(operation)) {
          queued++;
          continue;
        }
        const { f, node, invokeIndex, completeIndex } = operation;
        const signature = `${f}: ${error?.status ?? kind}`;
        // Two errors with one status are told apart by their bodies.
        const body = error?.status && operation.error?.split(` ${error.status}`).slice(1).join(" ");
        findings.add(
          ANOMALIES[kind],
          GUARANTEE,
          [invokeIndex, completeIndex],
          () => `${f} by ${who(operation)} failed before any fault: ${operation.error}`,
          {
            against: undefined,
            signature,
            ...(typeof body === "string" && { errorBody: body, formerly: [[ANOMALIES[kind], signature]] }),
            f,
            replica: node,
            error: operation.error,
          },
        );
      }
      // Only the first few are printed, and refusals are usual.
      const failed = groups(ended, ({ f }) => f)
        .sort(([, a], [, b]) => malfunctions(b) - malfunctions(a))
        .flatMap(([f, own]) => tally(f, own));
      const verdict = findings.verdict(NAME, ended.length, "operations", {
        doubt: tooFew(isCluster ? withoutFollowers(warm, reads) : warm),
        evidence: { failed },
        excused: [
          {
            guarantee: GUARANTEE,
            unit: "operations",
            checked: ended.length - early - queued,
            causes: {
              "their node had not served yet": early,
              "they may only have waited in a queue": queued,
            },
            isWhole: true,
          },
        ],
      });
      const passed = warm.flatMap(({ operation, error }) =>
        failOn.length > 0 && (error?.kind === "other" || operation.error?.endsWith(CONTENDED))
          ? operation
          : [],
      );
      return excusing(verdict, "they do not look like a malfunction", passed);
    },
  };
}

/** How to declare the error of an anomaly of `errors` as intended; undefined for any other. */
export function allowanceFor({ checker }: Verdict, { name, facts }: Anomaly): string | undefined {
  if (checker !== NAME) return undefined;
  const { status } = classify({ type: "info", error: String(facts?.error) }, true);
  const others = JSON.stringify(MALFUNCTIONS.filter((kind) => ANOMALIES[kind] !== name));
  const declared = status === undefined ? "" : `give the request the option { unknown: [${status}] }, or `;
  return `If this is intended, ${declared}add --set 'failOn=${others}'.`;
}

const MOST_NAMED = 4;

/** One line with the counts of a verdict of `errors`; undefined if nothing failed. */
export function failedWithoutFault({ checker, evidence = null }: Verdict): string | undefined {
  const { failed } = fields(evidence);
  if (checker !== NAME || !Array.isArray(failed) || failed.length === 0) return undefined;
  const parts = failed
    .slice(0, MOST_NAMED)
    .map(fields)
    .map(({ f, count, of, kinds = null }) => {
      const counts = Object.entries(fields(kinds)).map(([kind, times]) => `${kind} x${times}`);
      return `${f} ${count} of ${of} (${counts.join(", ")})`;
    });
  const more = failed.length > MOST_NAMED ? `, and ${failed.length - MOST_NAMED} more` : "";
  return `failed without a fault: ${parts.join(", ")}${more}`;
}

function beforeFaults(history: History): readonly Operation[] {
  const firstFault = faultStarts(history)[0]?.index ?? Infinity;
  return history.client.filter(({ f, completeIndex }) => f !== FINAL && completeIndex < firstFault);
}

function latencyOf({ invokeTime, completeTime }: Operation): Nanos {
  return completeTime - invokeTime;
}

/** Tells whether an error may be a timeout of the system's own under overload, which slows most successes too. */
function queuedIn(ended: readonly Ended[]): (failed: Operation) => boolean {
  const latencies = ended.flatMap(({ operation, error }) =>
    error === undefined ? [latencyOf(operation)] : [],
  );
  const median = latencies.sort((a, b) => a - b)[latencies.length >> 1] ?? 0;
  const hasQueue = median > 2 * (latencies[0] ?? 0);
  return (failed) => hasQueue && latencyOf(failed) >= SECOND && latencyOf(failed) < 4 * median;
}

function malfunctions(ended: readonly Ended[]): number {
  return ended.filter(({ error }) => error !== undefined && isMalfunction(error.kind)).length;
}

function tally(f: string, own: readonly Ended[]): readonly Json[] {
  const labels = own.flatMap(({ operation, error }) =>
    error === undefined || PROVOKED.includes(operation.error) ? [] : [error.status ?? error.kind],
  );
  const kinds: { [label: string]: number } = {};
  for (const label of labels) kinds[label] = (kinds[label] ?? 0) + 1;
  return labels.length === 0 ? [] : [{ f, count: labels.length, of: own.length, kinds }];
}

function pairOf({ f, node }: Pick<Operation, "f" | "node">): string {
  return node === undefined ? f : `${f} on ${node}`;
}

/** Leaves out the early errors of a function that its node had yet to serve, unless it never came to. */
function afterWarmUp(ended: readonly Ended[], history: History): readonly Ended[] {
  const warmAt = (history.client[0]?.invokeTime ?? 0) + WARM_UP;
  const warm = new Set(faultStarts(history).length === 0 ? probedIn(history)?.unserved.map(pairOf) : []);
  return ended.filter(({ operation, error }) => {
    if (error === undefined) warm.add(pairOf(operation));
    return operation.invokeTime >= warmAt || warm.has(pairOf(operation));
  });
}

/** Leaves out the errors before the first acknowledged write, and the refusals of other nodes if only one has had any. */
function withoutFollowers(ended: readonly Ended[], reads: readonly string[]): readonly Ended[] {
  const writes = ended.flatMap(({ operation, error }) =>
    error || reads.includes(operation.f) ? [] : operation,
  );
  const [first] = writes;
  if (first === undefined) return ended;
  const hasOneWriter = writes.every(({ node }) => node === first.node);
  return ended.filter(
    ({ operation, error }) =>
      error === undefined ||
      (operation.invokeIndex > first.invokeIndex &&
        !(hasOneWriter && operation.node !== first.node && isResponse(operation))),
  );
}

/** A node may refuse everything because of its role, so for such a node only malfunctions count. */
function tooFew(ended: readonly Ended[]): string | undefined {
  const byPair = groups(ended, pairOf);
  const served = byPair.flatMap(([, own]) => (own.some(({ error }) => error === undefined) ? own : []));
  const rules: readonly [typeof byPair, number, (error: ErrorClass) => boolean][] = [
    [[...groups(ended, ({ f }) => f), ...byPair], PER_SUCCESS.errors, ({ kind }) => isMalfunction(kind)],
    [
      groups(served, ({ f }) => f),
      PER_SUCCESS.shed,
      ({ kind, status }) => kind !== "refusal" || status === 429,
    ],
  ];
  for (const [all, most, counts] of rules)
    for (const [name, own] of all) {
      const succeeded = own.filter(({ error }) => error === undefined).length;
      const failed = own.filter(({ error }) => error !== undefined && counts(error));
      if (succeeded + failed.length >= OFTEN && failed.length > most * succeeded)
        return `too little was checked: ${name} mostly failed without a fault (${failed.at(-1)?.operation.error})`;
    }
  return undefined;
}

function groups(ended: readonly Ended[], nameOf: (operation: Operation) => string): [string, Ended[]][] {
  return [...groupBy(ended, ({ operation }) => nameOf(operation))];
}
