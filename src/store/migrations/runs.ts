/**
 * The files of a run. A history and a trace have no number, since other tools read them line by line. Their old events
 * are recognized by their fields.
 */
import type { ClusterEvent } from "../../../core/cluster.ts";
import { declaredIn } from "../../../core/history/declared.ts";
import { History } from "../../../core/history/history.ts";
import { isObject } from "../../../core/history/json.ts";
import { NEMESIS, type Op } from "../../../core/history/op.ts";
import { type NodeEnd, type RunResult, withSignature } from "../../../core/result.ts";
import { scopeOfRun, scopeOfUnsuccessful } from "../../../core/runner/run-scope.ts";
import { type Fields, type Migration, renamed, within } from "./fields.ts";
import { faultCountFrom1, scopeFrom1 } from "./scopes.ts";

/** No result said which functions wait on purpose. These checkers belong to the built-in workloads that have such functions. */
const WAITS: ReadonlyMap<string, readonly string[]> = new Map([
  ["watch", ["watch", "look"]],
  ["mutual-exclusion", ["acquire", "increment"]],
  ["election", ["campaign", "follow"]],
  ["registry", ["follow"]],
  ["config", ["follow"]],
  ["wake-up", ["poll", "replay", "notify", "handover"]],
]);

export function resultFrom1(stored: Fields): Fields {
  const result = within(stored, {
    faults: faultCountFrom1,
    nodeEnds: (end) => withSignature(end as NodeEnd),
    longestOutage: outageFrom1,
  });
  if (!Array.isArray(result.verdicts) || !Array.isArray(result.faults)) return result;
  const scope = result.scope ?? scopeOfRun(result as RunResult, [scopeOfUnsuccessful(result.unsuccessful)]);
  const waits = [...new Set(result.verdicts.flatMap(({ checker }) => WAITS.get(checker) ?? []))];
  return { ...result, ...(waits.length > 0 && { waits }), scope: scopeFrom1(scope, result.faults) };
}

/** Outages were inferred from the workload's requests. If a `rival` may have been longer, the longest has no upper bound. */
function outageFrom1({ rival, most, ...outage }: Fields): Fields {
  return { source: "estimate", ...outage, ...(most !== undefined && rival === undefined && { most }) };
}

/** Only the link to the shrunk run said that the cause beside an original is that of another run. */
export function causeFrom1(hasShrunkRun: boolean): Migration {
  return (cause) => (hasShrunkRun ? { ...cause, isOfAnotherRun: true } : cause);
}

export function currentHistory(history: History): History {
  const nemesis = history.nemesis.map(currentEvent);
  if (nemesis.every((event, i) => event === history.nemesis[i])) return history;
  return new History({ columns: history.columns, nemesis }, history.rows);
}

/** Returns the same object if the event needs no change. */
export function currentEvent(event: Op): Op {
  if (event.process !== NEMESIS || !isObject(event.value)) return event;
  const value = withDeclaration(event.f, renamed(event.value, "bites", "hits"));
  return value === event.value ? event : { ...event, value };
}

/** The start of a fault recorded only whether its effect was one of "down", "paused" and "cut". */
function withDeclaration(f: string, value: Fields): Fields {
  const { wholeNodes, ...evidence } = value;
  if (typeof wholeNodes !== "boolean" || "declared" in value) return value;
  const stock = declaredIn(f.replace(/^start-/, ""), {});
  const declared = wholeNodes ? { effect: Array.isArray(value.cut) ? "cut" : "down", ...stock } : {};
  return { ...evidence, declared };
}

export function currentTrace(trace: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const hasEnds = trace.some(({ kind }) => kind === "resume");
  return trace.map((event) => {
    const { kind, detail } = event;
    // The first releases did not trace the end of a pause, which would therefore seem to last for ever.
    if (kind === "pause" && !hasEnds) return { ...event, kind: "pause-requested" };
    // Releases before 0.8 did not tell a stalled machine from a busy one.
    return kind === "starved" ? { ...event, detail: { stalled: detail.lost ?? 0, ...detail } } : event;
  });
}
