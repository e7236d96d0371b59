/** The scope of one run, from its verdicts, its operations and its faults. */

import type { Verdict } from "../checker.ts";
import type { ClusterEvent } from "../cluster.ts";
import { TYPES } from "../history/columns.ts";
import { faultSpans, tookEffect } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import { withNodeNames } from "../plan/services.ts";
import { partsOf } from "../result/excused.ts";
import { mostTelling, type Unsuccessful } from "../result/unsuccessful.ts";
import { type FaultCount, type FaultSummary, injectionsOf, type RunResult } from "../result.ts";
import { mergeScopes, type Omission, type Scope } from "../scope.ts";
import { isPowerCut } from "../timeline/node-outages.ts";
import { NO_SIGN } from "./overall-verdict.ts";
import type { IsWrite } from "./stages/unwritten.ts";

/** Precedes the name of a fault that took effect, but not each time. */
export const SOME_INJECTIONS = "some injections of ";
/** A fault that needed so many attempts for each injection has hardly been tested. */
const TOO_MANY_ATTEMPTS = 10;
const SYNC_ERROR = "sync-error";

/** A remedy keeps the names that flags and plans take, and an omission of a `kind` the name by which it is matched. */
export function withNamedNodes(scope: Scope, names: RunResult["nodeNames"]): Scope {
  const named = ({ what, why, detail, ...rest }: Omission): Omission => ({
    what: rest.kind ? what : withNodeNames(what, names),
    why: withNodeNames(why, names),
    ...(detail !== undefined && { detail: withNodeNames(detail, names) }),
    ...rest,
  });
  return { ...scope, notCompared: scope.notCompared.map(named), notTried: scope.notTried.map(named) };
}

/** `more` has what the history, the workload and the backend add. */
export function scopeOfRun(
  { verdicts, faults, standIns = [] }: Pick<RunResult, "verdicts" | "faults" | "standIns">,
  more: readonly (Partial<Scope> | undefined)[],
): Scope {
  const notTried = standIns.map(
    ({ service, by, of }): Omission => ({
      what: `the real ${of}`,
      why: `${by} stood in for ${of} in service ${service}`,
    }),
  );
  const hasFailed = verdicts.some(({ validity }) => validity === "invalid");
  return mergeScopes([scopeOfVerdicts(verdicts), scopeOfFaults(faults, hasFailed), ...more, { notTried }]);
}

export function scopeOfVerdicts(verdicts: readonly Verdict[]): Scope {
  return mergeScopes(verdicts.map(scopeOfVerdict));
}

function scopeOfVerdict(verdict: Verdict): Partial<Scope> {
  const { checker: what, guarantee, validity, reason, checked } = verdict;
  const { checked: unexcused, omitted } = partsOf(verdict);
  const parts = [...unexcused, ...(verdict.parts ?? [])];
  const notCompared = [...omitted, ...(verdict.notCompared ?? [])];
  const count = validity === "invalid" ? Math.max(1, checked) : checked;
  if (validity !== "unknown" && count > 0) {
    const names = { ...(guarantee && { guarantees: [guarantee] }), ...(parts.length > 0 && { parts }) };
    return { checked: [{ kind: "checker", what, count, ...names }], notCompared };
  }
  if (omitted.length > 0) return { notCompared };
  const detail = reason.split("\n", 1)[0] as string;
  return {
    notCompared: [{ kind: "checker", what, why: "the checker reached no verdict", detail }, ...notCompared],
  };
}

/** A pass rests only on faults whose effects were counted, which some faults do when they are healed. */
export function scopeOfFaults(
  faults: readonly (FaultCount & Partial<FaultSummary>)[],
  hasFailed = false,
): Scope {
  return mergeScopes(
    faults.map((summary): Partial<Scope> => {
      const fault = { kind: "fault", what: summary.fault } as const;
      const some = SOME_INJECTIONS + summary.fault;
      const isUncounted = summary.hits === 0 && (summary.effective ?? 0) > 0;
      if (summary.hits > 0 || (isUncounted && hasFailed))
        return {
          checked: [{ ...fault, count: Math.max(1, injectionsOf(summary)), unit: "injections" }],
          notTried: [
            ...(summary.error ? [{ what: some, why: "they failed", detail: summary.error }] : []),
            ...(summary.unconfirmed ? [{ what: some, why: "unconfirmed", detail: NO_SIGN }] : []),
            ...(summary.unfinished
              ? [{ what: some, why: "they did not finish", detail: summary.unfinished }]
              : []),
          ],
        };
      if (summary.unfinished && !summary.error)
        return { notTried: [{ ...fault, why: "did not finish", detail: summary.unfinished }] };
      if (summary.unconfirmed && !summary.obstacle)
        return { notTried: [{ ...fault, why: "unconfirmed", detail: NO_SIGN }] };
      const vain = summary.unseen ? "overlapped no request" : "never took effect";
      const why = isUncounted && !summary.error ? "never healed, so its effects were not counted" : vain;
      const detail = summary.error ?? summary.obstacle;
      return { notTried: [{ ...fault, why, ...(detail && { detail }) }] };
    }),
  );
}

/**
 * For runs whose faults come at random moments, some of which do not suit them: there may be no leader to hit. Their failed
 * injections are routine, except for those of `faults` that nearly always failed.
 */
export function withRoutineFailures(scope: Scope, faults: readonly FaultSummary[] = []): Scope {
  const failing = faults
    .filter((each) => each.starts + (each.failed ?? 0) >= TOO_MANY_ATTEMPTS * injectionsOf(each))
    .map(({ fault }) => SOME_INJECTIONS + fault);
  const notTried = scope.notTried.map((each) =>
    each.what.startsWith(SOME_INJECTIONS) && !failing.includes(each.what)
      ? { ...each, isRoutine: true }
      : each,
  );
  return { ...scope, notTried };
}

/** Says so if every node that went down did so before it had a write to lose. */
export function withUntestedDurability(scope: Scope, history: History, isWrite: IsWrite): Scope {
  const last = faultSpans(history).findLast((span) => span.effect === "down" && tookEffect(span));
  if (last === undefined) return scope;
  const writes = history.client.filter(
    ({ f, type, input }) => type === "ok" && (isWrite(f, input) ?? f !== "read"),
  );
  if (writes.length === 0 || writes.some(({ completeTime }) => completeTime <= last.doneBy)) return scope;
  const omission = {
    what: "durability of writes",
    why: `no write was acknowledged before the last ${last.fault}`,
    remedy: "Inject the fault later.",
    ofFault: last.fault,
  };
  return { ...scope, notTried: [...scope.notTried, omission] };
}

/** The data of a failed sync stays in the page cache, so only a later power loss of that node shows that it was lost. */
export function withUnexposedSyncErrors(
  scope: Scope,
  history: History,
  trace: readonly ClusterEvent[],
): Scope {
  if (!scope.checked.some(({ kind, what }) => kind === "fault" && what === SYNC_ERROR)) return scope;
  const spans = faultSpans(history).filter((span) => span.fault === SYNC_ERROR && tookEffect(span));
  const exposes = ({ node, kind, time }: ClusterEvent): boolean =>
    isPowerCut(kind) && spans.some(({ nodes, from }) => nodes.includes(node) && from <= time);
  if (trace.some(exposes)) return scope;
  const omission = {
    what: "writes that a failed fsync has lost",
    why: `they stay readable until the node loses power, and no power loss followed a ${SYNC_ERROR}`,
    remedy: "Add the fault `power`.",
    ofFault: SYNC_ERROR,
  };
  return { ...scope, notTried: [...scope.notTried, omission] };
}

/** Counts the operations that succeeded, and names the functions that never did. */
export function scopeOfOperations({ columns, rows }: History): Scope {
  const counts = new Map<string, number>();
  const errors = new Map<string, Set<string>>();
  for (const row of rows) {
    const f = columns.functions[columns.f[row] as number] as string;
    if (TYPES[columns.type[row] as number] === "ok") counts.set(f, (counts.get(f) ?? 0) + 1);
    else if (!counts.has(f))
      errors.set(
        f,
        (errors.get(f) ?? new Set<string>()).add(columns.errors[columns.error[row] as number] ?? ""),
      );
  }
  return mergeScopes([
    { checked: [...counts].map(([what, count]) => ({ kind: "operation", what, count })) },
    { notCompared: [...errors].map(([f, all]) => neverSucceeded(f, mostTelling([...all]))) },
  ]);
}

export function scopeOfUnsuccessful(unsuccessful: Unsuccessful = {}): Scope {
  const entries = Object.entries(unsuccessful);
  return {
    checked: [],
    notCompared: entries.flatMap(([f, error]) => (error === "" ? [] : neverSucceeded(f, error))),
    notTried: entries.flatMap(([what, error]) =>
      error === "" ? { kind: "operation", what, why: "never ran" } : [],
    ),
  };
}

function neverSucceeded(f: string, error: string): Omission {
  // The name of a route says what its error begins with.
  const detail = (f.includes(" /") ? error.replace(/^[A-Z]+ \/\S*: (?=\d{3})/, "HTTP ") : error).split(
    "\n",
    1,
  )[0];
  return { kind: "operation", what: f, why: "never succeeded", ...(detail && { detail }) };
}
