/** The part of a finding that the history alone shows: the operations of the witness, and how they contradict each other. */
import { FINAL } from "../../checkers/properties/settling.ts";
import { type Anomaly, familyOf } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import { lasting, sentence } from "../html/format.ts";
import { contradictionOfCycle, cycleOf } from "./cycle.ts";
import type { Statement } from "./headline.ts";
import type { Incident, Recording } from "./incident.ts";
import { endOf, labelOf, linesOf } from "./operations.ts";
import { type Edge, type Labelled, RANK, type Row } from "./row.ts";
import { clipped, filled } from "./values.ts";
import { watchLabel } from "./watches.ts";
import { around, operationAt } from "./window.ts";

export interface Contradiction {
  /** They label the operations to draw. */
  readonly rows: readonly Row[];
  readonly edges: readonly Edge[];
  /** A cycle of transactions is stated in its own way. */
  readonly cycle?: Statement;
}

const MOST_OPERATIONS = 8;
const MOST_STATED = 4;
const MOST_BETWEEN = 4;
const STEP_LENGTH = 44;
const TRANSACTION_LENGTH = 100;
const STATE_LENGTH = 16;

/** For each class of anomalies, the edge from what is contradicted to the culprit. Its label is the first whose fields the anomaly has. */
const MISSED = [
  "missed",
  "misses {element}",
  "misses rev {missedRevision}",
  "misses rev {earlierRevision}",
  "misses {newerValue}",
  "missed",
] as const;
const EDGES: { readonly [standard: string]: readonly [kind: Edge["kind"], ...labels: string[]] } = {
  "stale read": MISSED,
  "lost write": MISSED,
  "lost update": MISSED,
  "lost effect": ["missed", "no effect"],
  "duplicate effect": ["conflict", "{count} effects"],
  "causal reverse": MISSED,
  "causality violation": MISSED,
  "own write not read": MISSED,
  "lagging replica": MISSED,
  "lost watch event": ["missed", "rev {revision} not delivered"],
  "duplicate event": ["conflict", "delivered twice"],
  "premature progress notification": ["conflict", "not yet delivered"],
  "aborted read": ["wr", "reads a failed write"],
  internal: ["wr", "seen midway"],
  G1b: ["wr", "intermediate write"],
  "duplicate revision": ["conflict", "same revision"],
  "divergent history": ["conflict", "differ at rev {revision}"],
  "revision did not grow": ["conflict", "rev {earlierRevision}, then {revision}"],
  "two holders at once": ["conflict", "both hold the lock"],
  "lost lock renewed": ["conflict", "both hold the lock"],
  "wrong total": ["wr", "only the {half}"],
  "deleted element": ["missed", "misses the delete"],
  "early lease expiry": ["conflict", "{leftNs} left"],
};

export function contradictionOf(incident: Incident<Recording>, said: Statement): Contradiction {
  const { anomaly, verdict, witness, window } = incident;
  const cycle = cycleOf(witness, verdict, anomaly);
  if (cycle !== undefined) return contradictionOfCycle(cycle, said);
  const { standard = "" } = said;
  const usual = Object.hasOwn(EDGES, standard) ? EDGES[standard] : undefined;
  const { facts = {} } = anomaly;
  const { culprit, lastRight, origin, between, subject } = window;
  const update = culprit && facts.against === undefined ? lastUpdate(incident, culprit) : undefined;
  const against = update?.operation ?? window.against;
  const last = culprit ?? witness.at(-1);
  // The final state is read again and again.
  const rest = witness.filter(({ f }) => f !== FINAL).toReversed();
  const ranked = [...new Set([last, against, ...around(window, MOST_BETWEEN), ...rest])]
    .filter((each) => each !== undefined)
    .slice(0, MOST_OPERATIONS);
  const labelled = (operation: Operation, length?: number): Omit<Labelled, "operation"> =>
    watchLabel(incident.run.history, anomaly, operation, length) ??
    labelOf(operation, facts, subject, length);
  // A witness has the invocation of the culprit, and only the completion of the other, if their order in time matters.
  const isOrdered =
    incident.run.history.columns.untimed !== true &&
    (usual === MISSED ||
      (!anomaly.witness.includes(against?.invokeIndex ?? -1) &&
        anomaly.witness.includes(culprit?.invokeIndex ?? -1)));
  const rows = ranked.map((operation, i): Row => {
    const label = labelled(operation, linesOf(operation, []).length > 1 ? TRANSACTION_LENGTH : STEP_LENGTH);
    const isLater =
      isOrdered &&
      lastRight === undefined &&
      operation === culprit &&
      against !== undefined &&
      precedes(against, operation);
    const after = isLater
      ? `, invoked after ${against.process === operation.process ? "its" : `client ${against.process}'s`} ${against.f} completed`
      : "";
    const isMain =
      i === 0 || (i === 1 && (against !== undefined || anomaly.facts !== undefined || witness.length === 2));
    const mark = operation === lastRight ? ", still right" : "";
    return {
      text: sentence(
        `${actor(operation)}: ${label.call}${label.result === "ok" && label.call.includes("→") ? "" : ` → ${label.result}`}${after}${mark}`,
      ),
      marks: [{ operation, ...labelled(operation) }],
      time: label.time ?? endOf(operation),
      rank: isMain ? RANK.essential : i >= MOST_STATED ? RANK.detail : operation === origin ? 1.7 : i + 1,
    };
  });
  if (between.length > MOST_BETWEEN) rows.push(countStep(between));
  return {
    rows,
    edges:
      against && culprit
        ? [{ ...edgeOf(against, culprit, anomaly, usual), ...update?.edge }]
        : lastRight && culprit
          ? [{ ...linking(lastRight, culprit), kind: "missed", label: "goes wrong" }]
          : unnamedEdges(
              ranked.toSorted((a, b) => a.invokeIndex - b.invokeIndex),
              last,
              anomaly,
            ),
  };
}

function countStep(between: readonly Operation[]): Row {
  const functions = [...new Set(between.map(({ f }) => f))];
  return {
    text: `${between.length}${functions.length === 1 ? ` ${functions[0]}` : ""} operations ran during or between these two, not counting those that failed.`,
    time: endOf(between[0] as Operation),
    rank: 3,
  };
}

/** What the culprit of a violation of linearizability contradicts: the update that left the state that it does not fit. */
function lastUpdate(
  { anomaly: { prefix }, witness, run }: Incident<Recording>,
  culprit: Operation,
): { operation: Operation; edge: Pick<Edge, "kind" | "label"> } | undefined {
  if (prefix?.next[0]?.event !== culprit.invokeIndex) return undefined;
  const { before, last } = prefix;
  const { event, state = "" } =
    last.findLast((each, i) => each.state !== (last[i - 1]?.state ?? before)) ?? {};
  // An update that merely overlaps the culprit would distract from what the witness shows.
  const operation = operationAt(witness.length > 1 ? witness : run.history.client, event);
  const label = state.length > STATE_LENGTH ? "state does not fit" : `state is ${state}`;
  return operation && { operation, edge: { kind: "missed", label } };
}

function edgeOf(
  against: Operation,
  culprit: Operation,
  anomaly: Anomaly,
  usual?: (typeof EDGES)[string],
): Edge {
  const [kind, ...labels] = usual ?? [familyOf(anomaly.guarantee) === "liveness" ? "realtime" : "conflict"];
  const ends = linking(against, culprit);
  const isDelete = usual === MISSED && anomaly.facts?.newerValue === null;
  const label = isDelete
    ? "misses the delete"
    : labels.flatMap((each) => filled(each, anomaly.facts ?? {}) ?? [])[0];
  if (kind !== "realtime") return { ...ends, kind, label: clipped(label ?? "contradiction", 24) };
  return precedes(against, culprit)
    ? { ...ends, kind, label: `${lasting(culprit.invokeTime - against.completeTime)} later` }
    : { ...ends, kind: "conflict", label: "overdue" };
}

/** Without roles, two operations contradict each other; of more, only their order in real time is known. */
function unnamedEdges(shown: readonly Operation[], last: Operation | undefined, anomaly: Anomaly): Edge[] {
  const [first, second] = shown;
  if (first === undefined || second === undefined || last === undefined) return [];
  if (shown.length === 2) return [edgeOf(first, second, anomaly)];
  if (anomaly.guarantee === "linearizability") {
    const rival = shown.findLast((each) => precedes(each, last)) ?? (first === last ? second : first);
    return [{ ...linking(rival, last), kind: "conflict", label: "no order fits" }];
  }
  return shown.flatMap((later): Edge[] => {
    const earlier = shown
      .filter((each) => precedes(each, later))
      .sort((a, b) => b.completeIndex - a.completeIndex)[0];
    return earlier === undefined ? [] : [{ ...linking(earlier, later), kind: "realtime", label: "before" }];
  });
}

/** An operation of unknown outcome may take effect at any later time. */
function precedes(a: Operation, b: Operation): boolean {
  return a.type !== "info" && a.completeIndex < b.invokeIndex;
}

export function linking(from: Operation, to: Operation): Pick<Edge, "from" | "to"> {
  return { from: { operation: from }, to: { operation: to } };
}

function actor({ process, node }: Operation): string {
  return node === undefined ? `Client ${process}` : `Client ${process} on ${node}`;
}
