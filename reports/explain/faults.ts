import type { FinishedRun } from "../../core/finished-run.ts";
import { type FaultSpan, type Fields, fields, type Moat, moatOf } from "../../core/history/fault-spans.ts";
import { IDLE, type Nanos, type NodeId } from "../../core/history/op.ts";
import { at, capital, counted, listed } from "../html/format.ts";
import { isRemoval, lostBy, strikesLater, tellReset, tellSpan } from "./fault-effects.ts";
import type { Deed } from "./scene.ts";
import { ENDS } from "./scene.ts";
import type { Violation } from "./violation.ts";

/** How long before the witness a fault may have ended and still count as "shortly before". */
export const SHORTLY: Nanos = 5e9;
const FAULTS_TOLD = 6;
const ENDS_TOLD = 4;
/** What is over for a node when it is healed as part of a quorum. */
const MENDED: ReadonlySet<string> = new Set(["kill", "stop", "power", "pause"]);

/** What is done once, and has nothing to heal. */
const INSTANT: ReadonlySet<string> = new Set(["compact", "snapshot", "defragment", "transfer"]);

export function tellFaults(found: Violation): string[] {
  const { scene, from, until, run } = found;
  if (run.history.nemesis.every(({ f }) => f === IDLE))
    return [`No fault was injected in this run${weather(found)}.`];
  const moat = moatOf(run.history);
  const near = scene.spans
    .map((span) => withVictims(run, outsideOf(moat, span)))
    // What was healed along with all else has no word of its own for that.
    .map((span) => (span.until < run.history.end ? { ...span, healed: span.healed ?? {} } : span))
    .filter(
      (span) =>
        span.from <= until && span.until >= from - SHORTLY && span.refused === undefined && span.bites !== 0,
    );
  const siege = besieged(found);
  const last = scene.spans
    .map((span) => outsideOf(moat, span))
    .filter((span) => span.until < from && span.refused === undefined)
    .sort((a, b) => a.until - b.until)
    .at(-1);
  if (near.length === 0 && siege.length > 0)
    return last === undefined
      ? siege
      : [
          `Before that, ${tellTime(last, run.history.end)}, ${tellSpan(last, scene.nodes)} (${last.fault}).`,
          ...siege,
        ];
  if (near.length === 0) {
    return [
      last === undefined
        ? moat !== undefined && moat.until < from && moat.core.length < scene.nodes.length
          ? besieged({ ...found, from: moat.until }).join(" ")
          : "No fault had been injected before."
        : `No fault was in force; the last one before (${last.fault}) had begun at ${at(last.from)} and ended at ${at(last.until)}: ${tellSpan(last, scene.nodes)}.`,
    ];
  }
  const ends = outages(found, near);
  // Where each of its restarts is told with its time, the span in which they came says nothing more.
  const isSpelt = (span: FaultSpan): boolean => {
    if (span.fault !== "restart") return false;
    const own = run.trace.filter(
      ({ kind, time, node }) =>
        ENDS.has(kind) &&
        time >= span.from &&
        time <= Math.min(span.until, until) &&
        !isByItself(run, node, time),
    );
    return (
      ends.length > 0 &&
      own.every(({ time, node }) => ends.some((end) => end.time === time && end.node === node))
    );
  };
  const sentences = near
    .slice(-FAULTS_TOLD)
    .filter((span) => !isSpelt(span))
    .map((span) => {
      const shortly = span.until < from ? "earlier, " : "";
      const reset = span.until < run.history.end ? tellReset(span) : undefined;
      return `${capital(`${shortly}${tellTime(span, run.history.end)}`)}, ${tellSpan(span, scene.nodes)} (${span.fault})${reset === undefined ? "" : `; ${reset}`}${spared(moat, span)}.`;
    });
  if (near.length > FAULTS_TOLD)
    sentences.push(`${near.length - FAULTS_TOLD} earlier ones are in the table of faults.`);
  return [
    ...sentences,
    ...siege,
    ...ends.map(({ sentence }) => sentence),
    ...freezes(found, near),
    ...isolations(found),
  ];
}

/** What a quorum is healed of ends with that: from then on the others are cut off from it in any case. */
export function outsideOf(moat: Moat | undefined, span: FaultSpan): FaultSpan {
  const isOver =
    moat !== undefined &&
    span.until > moat.from &&
    (span.cut.length > 0
      ? span.cut.every((pair) => pair.some((node) => moat.core.includes(node)))
      : MENDED.has(span.fault) &&
        span.from <= moat.from &&
        span.nodes.length > 0 &&
        span.nodes.every((node) => moat.core.includes(node)));
  return isOver ? { ...span, until: Math.max(span.from, moat.from) } : span;
}

/** Victims for whom a fault was over sooner, as they belong to the quorum that was healed first. */
function spared(moat: Moat | undefined, { fault, nodes, from, until }: FaultSpan): string {
  if (moat === undefined || !MENDED.has(fault) || moat.from < from || moat.from >= until) return "";
  const healed = nodes.filter((node) => moat.core.includes(node));
  return healed.length === 0 ? "" : `; for ${listed(healed)} that was over at ${at(moat.from)} already`;
}

/** From when to when it was in force; of a removal, only when it had been done, as the member is gone since. */
function tellTime(span: FaultSpan, end: Nanos): string {
  if (isRemoval(span)) return `by ${at(span.doneBy)}`;
  const [begun, healed] = [at(span.from), at(span.until)];
  if (begun === healed || INSTANT.has(span.fault)) return `at ${begun}`;
  if (span.until >= end && span.healed === null && !strikesLater(span.fault)) return `from ${begun} on`;
  return strikesLater(span.fault) ? `between ${begun} and ${healed}` : `from ${begun} to ${healed}`;
}

/** Quick restarts name their victims when they are healed: until then, the trace does. */
function withVictims({ trace }: FinishedRun, span: FaultSpan): FaultSpan {
  if (span.fault !== "restart" || fields(span.healed).struck !== undefined) return span;
  const ends = trace.filter(({ kind, time }) => ENDS.has(kind) && time >= span.from && time <= span.until);
  return { ...span, nodes: [...new Set(ends.map(({ node }) => node))] };
}

/**
 * Who went down shortly before or meanwhile, besides those whom a fault is said to have struck: hunts and quick restarts
 * do not say when they struck, and what that cost. The node that broke a rule is always among them.
 */
function outages(
  { run, verdict, witness, from, until }: Violation,
  near: readonly FaultSpan[],
): (Deed & { readonly node: NodeId })[] {
  const { node: broken } = fields(verdict.evidence ?? null);
  const untold = run.trace.filter(({ kind, time, node }) => {
    if (!ENDS.has(kind) || time < from - SHORTLY || time > until) return false;
    if (isByItself(run, node, time)) return false;
    const by = near.filter(
      (span) =>
        [...span.nodes, fields(span.did).victim].includes(node) && span.from <= time && span.until >= time,
    );
    return by.every(({ fault }) => strikesLater(fault));
  });
  const weight = ({ node, detail }: (typeof untold)[number]): number =>
    node === broken ? 2 : Number(lostBy([detail as Fields]) !== "" || witness.some((op) => op.node === node));
  const foremost = untold.toSorted((a, b) => weight(a) - weight(b)).slice(-ENDS_TOLD);
  const told = untold.filter((end) => foremost.includes(end));
  return told.map(({ kind, time, node, detail }) => {
    const lost = lostBy([detail as Fields]) || ", when all that it had written was synced";
    const began = run.trace.find(
      (event) => event.kind === "process-started" && event.node === node && event.time > time,
    );
    const back =
      began === undefined || began.time > until ? "" : `; it was started again at ${at(began.time)}`;
    return {
      time,
      node,
      sentence: `At ${at(time)} ${node} ${kind === "power-lost" ? `lost its power${lost}` : "was killed"}${back}.`,
    };
  });
}

/** Who ends by itself is no victim. */
function isByItself({ result }: FinishedRun, node: NodeId, time: Nanos): boolean {
  return result?.nodeEnds.some((end) => end.node === node && end.time === time) === true;
}

/** Who was kept away from a quorum that was healed first. */
function besieged({ run, scene, from, until }: Violation): string[] {
  const moat = moatOf(run.history);
  if (moat === undefined || moat.from > until || moat.until < from - SHORTLY) return [];
  const outside = scene.nodes.filter((node) => !moat.core.includes(node));
  if (outside.length === 0) return [];
  const were = outside.length === 1 ? "was" : "were";
  return [
    `${moat.until < from ? "Earlier, from" : "From"} ${at(moat.from)} to ${at(moat.until)}, ${listed(outside)} ${were} cut off${outside.length === 1 ? "" : " from the rest, not from each other"}, to see whether ${listed(moat.core)} recover without ${outside.length === 1 ? "it" : "them"}.`,
  ];
}

/** Who was frozen shortly before or meanwhile, if a fault is told that does not say whom it froze, and when. */
function freezes({ run, from, until }: Violation, near: readonly FaultSpan[]): string[] {
  if (!near.some(({ fault }) => strikesLater(fault) || fault === "depose")) return [];
  const steps = run.trace.filter(
    ({ kind, time }) => /^process-(paused|resumed)$/.test(kind) && time <= until,
  );
  return steps
    .flatMap(({ kind, node, time }, i) => {
      const resumed = steps.find((later, j) => j > i && later.node === node)?.time;
      const isTold = near.some((span) => span.fault === "pause" && span.from === time);
      if (kind !== "process-paused" || isTold || (resumed ?? until) < from - SHORTLY) return [];
      return `${node} was frozen from ${at(time)} ${resumed === undefined ? "on" : `to ${at(resumed)}`}.`;
    })
    .slice(-ENDS_TOLD);
}

/** Whom hunts had cut off, from the others or from its clients, shortly before or meanwhile. */
function isolations({ run, from, until }: Violation): string[] {
  return run.trace
    .filter(
      ({ kind, time, detail }) =>
        /^fault-(cut|stall)$/.test(kind) && time <= until && time + Number(detail.hold) >= from - SHORTLY,
    )
    .slice(-ENDS_TOLD)
    .map(({ kind, time, detail: { victim, hold, isMuted } }) => {
      const cut = isMuted ? `nothing that ${victim} sent arrived` : `${victim} was cut off from the others`;
      const what = kind === "fault-stall" ? `all that ${victim} sent to its clients was held back` : cut;
      return `From ${at(time)} to ${at(time + Number(hold))}, ${what}.`;
    });
}

/** What a simulated network did to datagrams by itself, if no fault can have done it. */
function weather({ run: { result, plan } }: Violation): string {
  const {
    "datagram-duplicated": duplicated = 0,
    "datagram-lost": lost = 0,
    "segment-sent-again": late = 0,
  } = result?.reached ?? {};
  const deeds = [
    ...(duplicated > 0 ? [`duplicated ${counted(duplicated, "datagram")}`] : []),
    ...(lost > 0 ? [`lost ${counted(lost, "datagram")}`] : []),
  ];
  if (deeds.length === 0 && plan.network.loss > 0 && late > 0)
    return `, but the network itself loses ${Number((100 * plan.network.loss).toPrecision(3))} % of all packets: ${counted(late, "message")} had to be sent again, and came late with all behind ${late === 1 ? "it" : "them"}`;
  return deeds.length === 0
    ? ""
    : `, but the network itself ${listed(deeds)} between members in the whole run, which they have to tolerate`;
}
