/** The logs of all nodes side by side, where a story is about them: as in figure 7 of the raft paper, and with times. */

import { fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Table } from "../../../reports/explain/explainer.ts";
import { momentOf, type Scene } from "../../../reports/explain/scene.ts";
import { at, whose } from "../../../reports/html/format.ts";
import { shortened } from "../../../reports/html/html.ts";
import { crashVerdicts } from "./crashes.ts";
import { counting, isFor, type LogEntry, type Step } from "./logs.ts";
import type { Told } from "./told.ts";

const MOST_ENTRIES = 10;
/** Entries on either side of one at which a rule broke. */
const AROUND = 1;
/** Of one copy: a node carries an entry out again after every restart. */
const MOST_STEPS = 8;

/** Rules that are about no place of the log. */
const VOTING: ReadonlySet<string> = new Set(["vote-kept", "one-vote-per-term", "promise-survives-restart"]);

export interface LogExcerpt {
  readonly until: Nanos;
  readonly nodes: readonly NodeId[];
  /** By index, then by age; with the operation that each is of, if that is among those shown. */
  readonly rows: readonly { readonly entry: LogEntry; readonly operation: Operation | undefined }[];
}

/**
 * The entries at which a rule broke, those of the proof, those that `sentences` name, those of other `operations`, and
 * then the nearest of what else was made since the first of these began.
 */
export function logExcerpt(
  told: Pick<Told, "run" | "log" | "witness" | "placeOf" | "until" | "answeredAt"> & {
    readonly scene: Pick<Scene, "nodes">;
  },
  operations: readonly Operation[],
  sentences: readonly string[],
): LogExcerpt {
  const { run, scene, log, witness, placeOf, until } = told;
  const broken = [...(run.result?.verdicts ?? []), ...crashVerdicts(run)].flatMap((verdict) => {
    const index = Number(fields(verdict.evidence ?? null).index);
    const isOfLog = !verdict.anomalies.some(({ name }) => VOTING.has(name));
    return isOfLog && index > 0 && Number(momentOf(verdict)) <= until ? index : [];
  });
  const proved = witness.flatMap((operation) => {
    const { entries = [], reached = [] } = placeOf(operation) ?? {};
    return entries.length > 0 ? entries : reached;
  });
  // What a node had proposed, and carried out in the moment of an answer, may be what that answer is of.
  for (const operation of witness)
    for (const { index, proposer, copies } of log)
      if (
        proposer === operation.node &&
        copies.get(proposer ?? "")?.some(({ time }) => time === told.answeredAt(operation))
      )
        proved.push(index);
  const named = [...sentences.join(" ").matchAll(/(?<!begins at )\bentry (\d+)/gi)].map(([, index]) =>
    Number(index),
  );
  const points = [...broken, ...proved];
  const begun = Math.min(...operations.map(({ invokeTime }) => invokeTime));
  const around = witness.length === 0 ? AROUND : 0;
  // Not every request can be followed into the log: of others, the moment of their answer tells.
  const isAnswerTo = (entry: LogEntry, operation: Operation): boolean =>
    entry.request === undefined &&
    entry.copies.get(operation.node ?? "")?.some(({ time }) => time === told.answeredAt(operation)) ===
      true &&
    placeOf(operation)?.entries.includes(entry.index) === true;
  const rows = log
    .filter(
      ({ made, index }) =>
        made >= begun ||
        proved.includes(index) ||
        named.includes(index) ||
        broken.some((point) => Math.abs(point - index) <= around),
    )
    .map((entry) => {
      const operation = operations.find((each) => isFor(entry, each) || isAnswerTo(entry, each));
      const distances = points.map((point) => Math.abs(point - entry.index));
      const rank = named.includes(entry.index) ? 0.5 : operation === undefined ? Infinity : 1;
      return { entry, operation, distance: Math.min(rank, ...distances) };
    })
    .filter(({ distance }) => distance < Infinity)
    .sort((a, b) => a.distance - b.distance || b.entry.index - a.entry.index)
    .slice(0, MOST_ENTRIES)
    .sort((a, b) => a.entry.index - b.entry.index || a.entry.made - b.entry.made);
  return { until, nodes: scene.nodes, rows };
}

export function logTable({ until, nodes, rows }: LogExcerpt): Table {
  return {
    title: `The logs, until ${at(until)}`,
    note: "A part of them, up to and with that very instant; times are rounded. An entry is appended in memory first, and durable when its fsync has ended. After a restart a node carries out again what came after its snapshot, once it knows that to be committed. Two rows with one index are different entries.",
    columns: ["Index", "Term", "Entry", "Committed", ...nodes.map((node) => `On ${node}`)],
    rows: rows.map(({ entry, operation }) => [
      entry.index,
      entry.term,
      `${operation === undefined ? "" : `${whose(operation)}: `}${shortened(entry.what, 200)}`,
      commitWords(entry),
      ...nodes.map((node) => copyCell(entry.copies.get(node))),
    ]),
  };
}

function commitWords({ index, commit }: LogEntry): string {
  if (commit === undefined) return "–";
  const { time, leader, term } = commit;
  return `${at(time)} by ${leader} in term ${term}, ${commit.index > index ? `along with entry ${commit.index}, ` : ""}${counting(commit)}`;
}

function copyCell(steps: readonly Step[] | undefined): string[] {
  if (steps === undefined) return ["–"];
  const lines = steps.map(
    ({ time, did, revision, error }) =>
      `${at(time)} ${did}${revision === undefined ? "" : `, revision ${revision}`}${error === undefined ? "" : ` (${error})`}`,
  );
  if (lines.length > MOST_STEPS) lines.splice(MOST_STEPS / 2, lines.length - MOST_STEPS, "…");
  return lines;
}
