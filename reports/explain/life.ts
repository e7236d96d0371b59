/** The rows that concern the subject of a violation, on every node. */
import { FINAL } from "../../checkers/properties/settling.ts";
import type { FileOperation } from "../../core/cluster/call-site.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { MessageRecord } from "../../core/result.ts";
import { at } from "../html/format.ts";
import { factsOf } from "./incident.ts";
import { endOf, labelOf } from "./operations.ts";
import { fileRow, type PlainRow, plainRow, sceneRows } from "./plain-rows.ts";
import { idOf, inOrder } from "./row.ts";
import type { Story } from "./story.ts";
import { isAbout, leavesOf } from "./subject.ts";
import { concernedIn } from "./suspects.ts";

/** For each kind, this many of the first and of the last rows are kept, besides the proof and the suspects. */
const ENDS = { file: 20, message: 20, fault: 8, node: 10, operation: 6 } as const;
/** File operations before a node went down, and after it came back. */
const AROUND_OUTAGE = 5;
const STARTUP: Nanos = 50e6;
/** A node's next message counts as its reaction if it is sent this soon after one has arrived. */
const REACTION: Nanos = 20e6;
const TEXT_LENGTH = 80;

/** By time, with the number of those left out. If the violation names no thing, they are all of its window. */
export function lifeOf(story: Story): { readonly rows: readonly PlainRow[]; readonly omitted: number } {
  const { scene, window, witness, faults, until } = story;
  const from = Math.min(witness[0]?.invokeTime ?? window.from, window.isBounded ? window.from : until);
  const named = new Set([...faults, ...witness.map((operation) => ({ operation }))].map(idOf));
  const isNamed = ({ marks = [] }: PlainRow): boolean => marks.some((mark) => named.has(idOf(mark)));
  const isNear = ({ time, marks: [mark] = [] }: PlainRow): boolean =>
    time <= window.until && (mark && "fault" in mark ? mark.fault.until : time) >= from;
  const all = merged([
    ...sceneRows(scene).filter((each) => isNamed(each) || isNear(each)),
    ...[operations, messages, files].flatMap((supply) => supply(story, from)),
  ]).sort(inOrder);
  const rows = Object.entries(ENDS).flatMap(([kind, ends]) =>
    all
      .filter((each) => each.kind === kind)
      .filter((each, i, { length }) => i < ends || i >= length - ends || isNamed(each)),
  );
  return { rows: rows.sort(inOrder), omitted: all.length - rows.length };
}

/** Merges equal rows within one millisecond into one, whether they are on several nodes or repeated. */
function merged(rows: readonly PlainRow[]): PlainRow[] {
  const groups = new Map<string, PlainRow[]>();
  for (const each of rows) {
    const { kind, time, node, text } = each;
    // The order of file operations matters, and no operation of a client is the same as another.
    const isSingle = kind === "file" || kind === "operation";
    const key = isSingle ? String(groups.size) : `${at(time)} ${kind === "node" ? "" : node} ${text}`;
    if (!groups.get(key)?.push(each)) groups.set(key, [each]);
  }
  return [...groups.values()].map((group) => {
    const first = group[0] as PlainRow;
    const nodes = [...new Set(group.map(({ node }) => node))];
    const times = group.length > nodes.length ? ` (×${group.length})` : "";
    return { ...first, node: nodes.join(", "), text: `${first.text}${times}` };
  });
}

/** Each at its completion. Others than the proof are on the subject's key, or have it as an argument. */
function operations(story: Story, from: Nanos): PlainRow[] {
  const { run, window, witness, until } = story;
  const { subject } = window;
  const facts = factsOf(story);
  const isOnSubject = ({ key, input }: Operation): boolean =>
    subject !== undefined &&
    (facts.element === undefined && key !== undefined
      ? key === facts.key
      : leavesOf(input).some(
          (leaf) => subject.words[0] === String(leaf) || (subject.isId && isAbout(subject, String(leaf))),
        ));
  const others = run.history.client.filter(
    (each) => each.invokeTime >= from && each.completeTime <= until && isOnSubject(each),
  );
  return [...new Set([...witness, ...others])].map((operation) => {
    const { process, node, error } = operation;
    const { call, result } = labelOf(operation, facts, subject, TEXT_LENGTH);
    const text = `client ${process}: ${call} → ${result}${error === undefined ? "" : ` (${error})`}`;
    return plainRow("operation", endOf(operation), node, text, { marks: [{ operation }] });
  });
}

/**
 * Those that mention the subject, what their receivers sent next, and the other half of each exchange. Without an id,
 * also those of the nodes that served a write of the proof meanwhile. What clients send is in the operations.
 */
function messages(story: Story, from: Nanos): PlainRow[] {
  const { run, window, until } = story;
  const all = run.messages.filter(
    ({ sent, decoded }) => sent >= from && sent <= until && !decoded?.isRoutine,
  );
  const writes = writesIn(story);
  const about = [...window.messages, ...window.redelivered.flat()];
  const isServing = ({ from: sender, to, sent }: MessageRecord): boolean =>
    writes.some(
      ({ node, invokeTime, completeTime }) =>
        (node === sender || node === to) && sent >= invokeTime && sent <= completeTime,
    );
  const arrivals = window.subject?.isId === false ? [] : about.slice(0, 2 * ENDS.message);
  const reactions = arrivals.flatMap(
    ({ to, arrived }) =>
      all.find(
        ({ from: sender, sent }) =>
          sender === to && arrived !== null && sent >= arrived && sent <= arrived + REACTION,
      ) ?? [],
  );
  const hasNoId = window.subject?.isId !== true && run.plan.services !== undefined;
  const related = new Set([
    ...about,
    ...reactions,
    ...all.filter((each) => each.decoded && hasNoId && isServing(each)),
  ]);
  const exchanges = new Set([...related].flatMap(({ decoded }) => decoded?.exchange ?? []));
  return all
    .filter((each) => related.has(each) || exchanges.has(each.decoded?.exchange ?? -1))
    .filter(
      (each) =>
        each.from !== CLIENTS && (each.to !== CLIENTS || (each.site !== undefined && isServing(each))),
    )
    .map(({ from: node, to, what, sent, arrived, isHeld, site }) =>
      plainRow(
        "message",
        sent,
        node,
        `→ ${to}${isHeld ? " (held up)" : arrived === null ? " (lost)" : ""}: ${what}`,
        {
          sites: site && [site],
        },
      ),
    );
}

/** The operations of the proof but for those that only show the state. */
function writesIn({ window: { culprit, lastRight }, witness: proof }: Story): Operation[] {
  const isRead = lastRight !== undefined || culprit?.f === FINAL || proof.some(({ f }) => f !== culprit?.f);
  return proof.filter(({ f, input }) => !isRead || f !== culprit?.f || input !== null);
}

/** Contents are not recorded: these are the calls made while a write of the proof ran, and around each outage. */
function files(story: Story, from: Nanos): PlainRow[] {
  const { run, scene, window } = story;
  const all = (run.files ?? []).filter(({ time }) => time >= from && time <= window.until);
  const writes = writesIn(story);
  const concerned = concernedIn(story);
  const nearOutages = scene.outages
    .filter(
      (outage) => outage.kind === "down" && outage.from >= window.from && concerned.includes(outage.node),
    )
    .flatMap((outage) => {
      const own = all.filter(({ node }) => node === outage.node);
      const restart = own.filter(({ time }) => time >= outage.until && time <= outage.until + STARTUP);
      return [
        ...own.filter(({ time }) => time <= outage.from).slice(-AROUND_OUTAGE),
        ...restart.slice(0, AROUND_OUTAGE),
      ];
    });
  const isRelated = ({ time, path }: FileOperation): boolean =>
    writes.some(({ invokeTime, completeTime }) => time >= invokeTime && time <= completeTime) ||
    (window.subject?.isId === true && isAbout(window.subject, path));
  const chosen = new Set(nearOutages);
  return all.filter((each) => chosen.has(each) || isRelated(each)).map(fileRow);
}
