/**
 * How it came to a violation, in the order in which it happened: who led beside whom, what clients and nodes did wrong,
 * rules broken, logs cut, leases ended, nodes gone.
 */

import type { Anomaly } from "../../../core/checker.ts";
import type { FinishedRun } from "../../../core/finished-run.ts";
import { type Fields, fields, strings } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { CRASH } from "../../../core/result.ts";
import { tellCut, tellSpan } from "../../../reports/explain/fault-effects.ts";
import { SHORTLY } from "../../../reports/explain/faults.ts";
import { type Deed, inOrder, momentOf } from "../../../reports/explain/scene.ts";
import { thrownIn } from "../../../reports/explain/violation.ts";
import { at, capital, counted, sentence, whose } from "../../../reports/html/format.ts";
import { tellUpheavals } from "./circumstances.ts";
import { tellMixup } from "./clients.ts";
import { tellDirtyReads, tellDrift, tellOrphans } from "./consequences.ts";
import { tellUnread } from "./crashes.ts";
import { tellLeftTail } from "./disks.ts";
import { tellLoaded } from "./divergence.ts";
import type { Rivals } from "./leader-views.ts";
import { tellExpiry, tellLeftKey } from "./leases.ts";
import { tellQueue } from "./locks.ts";
import { isFor } from "./logs.ts";
import { type Split, splits } from "./operation-traces.ts";
import { tellKnown, tellOperations, tellPassedOn, tellStaleRead } from "./operations.ts";
import { tellReasons } from "./raft-causes.ts";
import { ruleOf } from "./raft-rules.ts";
import { tellDoubleCount, tellStall } from "./replication.ts";
import type { Told } from "./told.ts";
import { entries, memberName } from "./violations.ts";

const BREACHES_TOLD = 5;
const CUTS_TOLD = 3;

/** `concerned` are the operations that prove it, and the one that it is about. Only what broke inside the cluster has effects. */
export function tellCauses(
  told: Told,
  rivals: Rivals | undefined,
  concerned: readonly Operation[],
): { readonly causes: string[]; readonly effects: string[] } {
  const moment = told.witness.length === 0 ? momentOf(told.verdict) : undefined;
  const isEffect = ({ time }: Deed): boolean => moment !== undefined && time >= moment;
  const outcomes = [...partings(told), ...ends(told)];
  const orphans = [...tellOrphans(told), ...tellDirtyReads(told)];
  const deeds = [
    ...tellRivals(told, rivals),
    ...breachesOf(told),
    ...needlessCuts(told),
    ...brokenRules(told),
    ...tellOperations(told, concerned),
    ...tellDoubleCount(told.log),
    ...stranded(told),
    ...queues(told),
    ...tellLeftKey(told.run, told.until, told.anomaly.explanation),
    ...truths(told, concerned),
    ...expiries(told),
    ...handovers(told),
    ...changesOfLogs(told),
    ...outcomes.filter((deed) => !isEffect(deed)),
  ];
  // What broke the first rule need not be what is behind the wrong answer; if it is, it is told already.
  deeds.push(
    ...[...loaded(told), ...(orphans.length > 0 ? orphans : tellDrift(told))].filter(
      (deed) => !deeds.some((other) => other.sentence.includes(deed.sentence)),
    ),
  );
  if (deeds.length === 0) deeds.push(...tellKnown(told), ...upheavals(told));
  // These name no mistake.
  deeds.push(...tellPassedOn(told), ...stalls(told, concerned));
  return { causes: inOrder(deeds), effects: inOrder(outcomes.filter(isEffect)) };
}

/** Of the nodes that were asked, and of the leader where a lease had to be kept alive. */
function stalls({ log, scene }: Told, concerned: readonly Operation[]): Deed[] {
  return concerned.flatMap((operation) => {
    const { f, completeTime } = operation;
    const leader =
      f === "acquire" ? scene.reigns.findLast(({ from }) => from <= completeTime)?.node : undefined;
    const nodes = f === "watch" ? [] : [operation.node, leader];
    return nodes.flatMap((node) => (node === undefined ? [] : tellStall(log, { ...operation, node })));
  });
}

/** Of the node that gave the last answer of the proof. */
function upheavals({ run, witness, placeOf, from, until }: Told): Deed[] {
  const last = witness.at(-1);
  const node = last && (placeOf(last)?.node ?? last.node);
  return node === undefined ? [] : tellUpheavals(run, node, from, until);
}

/** Who was cut off from whom, who led on either side, who was answered. */
function tellRivals({ scene }: Told, rivals: Rivals | undefined): Deed[] {
  if (rivals === undefined) return [];
  const { older, newer, olderSide, newerSide } = rivals;
  const bothAnswered = (since: Nanos, to: Nanos): boolean =>
    [olderSide, newerSide].every(({ answers }) => answers.some((time) => time >= since && time <= to));
  const cut = scene.spans.find(
    (span) =>
      span.from <= rivals.from &&
      bothAnswered(span.from, rivals.until) &&
      span.until >= rivals.from &&
      span.cut.some(
        ([a, b]) => (a === older.node && b === newer.node) || (a === newer.node && b === older.node),
      ),
  );
  // That a term had two leaders is told among the breaches.
  if (cut === undefined && older.term === newer.term) return [];
  const opening =
    cut === undefined
      ? `From ${at(rivals.from)} on`
      : `${bothAnswered(cut.from, cut.until) ? "While" : "After a time in which"} ${cut.fault === "transfer-cut" ? tellCut(cut.cut, scene.nodes) : tellSpan(cut, scene.nodes)}`;
  return [
    {
      time: rivals.from,
      sentence:
        older.term === newer.term
          ? `${opening}, ${older.node} and ${newer.node} both took themselves for the leader of term ${older.term}, and clients on both sides were answered.`
          : `${opening}, two nodes took themselves for the leader, ${older.node} in term ${older.term} and ${newer.node} in term ${newer.term}, and clients on both sides were answered. A leader that was deposed may believe in itself for a while, but it must confirm no write, and answer nothing that promises to be up to date.`,
    },
  ];
}

/** A follower that cuts its log without need does so often: only the cuts that matter are told, and the others counted. */
function needlessCuts({ forbidden, log, verdict }: Told): Deed[] {
  const all = forbidden.flatMap(({ cut, ...breach }) => (cut === undefined ? [] : { ...breach, ...cut }));
  const broken = Number(fields(verdict.evidence ?? null).index);
  const near = all.filter(({ first, last }) => first <= broken + 1 && broken <= last);
  const suspects = near.length > 0 ? near : all;
  const lasting = suspects.filter(({ node, time, last }) => {
    const copy = log.findLast(({ index }) => index === last)?.copies.get(node);
    return copy?.some((step) => step.did === "appended" && step.time >= time) !== true;
  });
  // What was put back was not durable for a while, on whichever node.
  const latest = [...new Map(suspects.map((cut) => [cut.node, cut])).values()];
  const told = (lasting.length > 0 ? lasting : latest).slice(-CUTS_TOLD);
  const more = all.length - told.length;
  if (more === 0) return told;
  const time = Math.max(...told.map((cut) => cut.time));
  return [
    ...told,
    { time, sentence: `Followers cut their logs without a conflict ${counted(more, "more time")}.` },
  ];
}

function breachesOf({ forbidden: all, until }: Told): Deed[] {
  const forbidden = all.filter(({ cut }) => cut === undefined);
  // One more takes no more room than to count it.
  if (forbidden.length <= BREACHES_TOLD + 1) return [...forbidden];
  // The first began it, and the last are nearest to what is to be explained.
  const [first] = forbidden;
  const last = forbidden.slice(1 - BREACHES_TOLD);
  const more = counted(forbidden.length - BREACHES_TOLD, "more time");
  return [
    ...forbidden.slice(0, 1),
    {
      time: first?.time ?? 0,
      sentence: `Rules of raft were broken at least ${more} before ${at(last[0]?.time ?? until)}.`,
    },
    ...last,
  ];
}

/** What the invariants of raft objected to, if it is not the headline. */
function brokenRules(told: Told): Deed[] {
  const { run, scene, anomaly, forbidden } = told;
  // Where nodes parted at what is proved, that says more than where they did first.
  const { all, own } = splitsOf(told);
  const isTold = ({ name }: Anomaly): boolean =>
    name === "equal-state" && own.length > 0 && all.some(({ index }) => index === entryOfRule(told));
  return (run.result?.verdicts ?? []).flatMap((verdict) => {
    const time = momentOf(verdict);
    if (verdict.validity !== "invalid" || time === undefined) return [];
    return verdict.anomalies
      .filter((found) => found !== anomaly && found.guarantee.startsWith("raft: ") && !isTold(found))
      .filter(({ name }) => !forbidden.some(({ rules }) => rules.includes(name)))
      .map(({ name, explanation }) => {
        const demands = ruleOf(name)?.demands;
        const rule = `${name}${demands === undefined ? "" : ` (${demands})`}`;
        const broke = forbidden.some((breach) => breach.time <= time)
          ? `The checks inside the cluster first objected with ${rule}`
          : `The first rule inside the cluster that was seen to break was ${rule}`;
        // Why a read of the proof was answered too early is told with that read.
        const isOfProof =
          name === "read-linearizable" && tellStaleRead(told).some((deed) => deed.time === time);
        const reasons = isOfProof
          ? []
          : tellReasons(run, scene, verdict.evidence ?? null, { name }, anomaly.explanation);
        return {
          time,
          sentence: [`${broke}, at ${at(time)}: ${sentence(explanation)}`, ...reasons].join(" "),
        };
      });
  });
}

/** Of the nodes that answered, if nodes were seen to hold different data. */
function loaded(told: Told): Deed[] {
  const { run, witness, placeOf, anomaly, until } = told;
  if (entryOfRule(told) === undefined) return [];
  const nodes = new Set(witness.slice(-2).flatMap((operation) => placeOf(operation)?.node ?? []));
  const of = (node: NodeId) => tellLoaded(run, node, until, anomaly.explanation);
  const reign = told.scene.reigns.findLast(({ from }) => from <= until);
  const isUnknown = (node: NodeId): boolean => of(node).some((deed) => deed.isUnknown);
  if (anomaly.name !== "gone late" || reign === undefined) return [...nodes].flatMap(of);
  const ignorant = [reign.node, ...nodes].find(isUnknown);
  const why =
    ignorant === reign.node
      ? `Only the leader ends leases, and that was ${reign.node} from ${at(reign.from)} on, so nobody ended this one.`
      : `The end of a lease that ${ignorant} does not know deletes nothing there, so the key stayed.`;
  return [
    ...[...new Set([...nodes, reign.node])].flatMap(of),
    ...(ignorant === undefined
      ? []
      : [
          {
            time: until,
            sentence: `The snapshot had given ${ignorant} the key, still marked with its lease, but not that lease itself. ${why}`,
          },
        ]),
  ];
}

/** That a node which served nobody had gone on to a term that the leader never heard of. */
function stranded({ anomaly, scene, beliefs, until }: Told): Deed[] {
  const reign = scene.reigns.findLast(({ from }) => from <= until);
  if (!anomaly.guarantee.startsWith("liveness") || reign === undefined || reign.until < until) return [];
  return scene.nodes.flatMap((node) => {
    const term = beliefs.of(node, until)?.term ?? 0;
    if (term <= reign.term || beliefs.of(node, until - SHORTLY)?.term !== term) return [];
    return {
      time: until,
      sentence: `${node} had gone on to term ${term} for an election that nobody won, and stayed there, while ${reign.node} led term ${reign.term} to the end. A node gets no request served through a leader of an older term, and takes no snapshot from one; had ${reign.node} been told of the newer one, it would have stepped down, and an election would have brought them together.`,
    };
  });
}

function queues({ run, exchanges, witness }: Told): Deed[] {
  return witness.flatMap((operation) => tellQueue(run, exchanges, operation));
}

/** What the log says of requests whose clients were told otherwise, unless that is told of the operation itself. */
function truths(
  { run, anomaly, until, journeys, exchanges, log, placeOf }: Told,
  concerned: readonly Operation[],
): Deed[] {
  if (concerned.some((operation) => tellMixup(run, { exchanges, journeys }, operation).length > 0)) return [];
  const verdict = run.result?.verdicts.find(({ checker }) => checker === "ground-truth");
  const isTold = ({ name }: Anomaly): boolean =>
    concerned.some((operation) =>
      name === "applied twice"
        ? journeys.repeated(operation).length > 1
        : name === "failed yet applied" &&
          operation.type === "fail" &&
          log.some((entry) => entry.commit && isFor(entry, operation)),
    );
  const found = verdict?.anomalies.filter((other) => other !== anomaly && !isTold(other)) ?? [];
  // Of each kind one: that of the last operation which is concerned, if there is such.
  const rank = ({ time }: Anomaly): number =>
    Math.max(
      0,
      ...concerned
        .filter(({ invokeTime }) => invokeTime === time)
        .map((op) => placeOf(op)?.entries.at(-1) ?? 1),
    );
  found.sort((a, b) => rank(b) - rank(a));
  const kinds = found.filter(({ name }, i) => i === found.findIndex((other) => other.name === name));
  return kinds.map(({ name, explanation, time = until }) => ({
    time,
    sentence: sentence(name === "failed yet applied" ? `at ${at(time)} ${explanation}` : explanation),
  }));
}

/** Where nodes did different things, by then. */
function splitsOf({ run, witness, placeOf, until }: Told): {
  readonly all: readonly Split[];
  /** At the entries of what is proved. */
  readonly own: readonly (Split & { readonly operation: Operation })[];
} {
  const all = splits(run).filter(({ time }) => time <= until);
  const own = all.flatMap((split) => {
    const operation = witness.find((each) => placeOf(each)?.entries.includes(split.index));
    return operation === undefined ? [] : { ...split, operation };
  });
  return { all, own };
}

const PARTINGS_TOLD = 2;

/** Where nodes that apply the same log parted: at what is proved, or else at first. */
function partings(told: Told): Deed[] {
  const { all, own } = splitsOf(told);
  const entry = entryOfRule(told);
  const broken = Math.min(
    told.forbidden[0]?.time ?? Number.POSITIVE_INFINITY,
    ...(told.run.result?.verdicts ?? []).map((verdict) => momentOf(verdict) ?? Number.POSITIVE_INFINITY),
  );
  if (own.length > 0)
    return own.slice(0, PARTINGS_TOLD).map(({ index, time, what, operation }) => ({
      time: Math.max(time, told.answeredAt(operation)),
      sentence: `Nodes did not do the same at entry ${index}, where ${operation.node} has ${whose(operation)}: ${what}.${heldAt(told, index)}`,
    }));
  return all
    .slice(0, 1)
    .filter(({ index }) => index !== entry)
    .map(({ index, time, by, what }) => ({
      time,
      sentence: `${time >= broken ? "As a result, by" : "By"} ${at(by)} nodes had not done the same at entry ${index}: ${what}.`,
    }));
}

/** What all logs hold at an index, if that is the same. */
function heldAt({ log }: Told, index: number): string {
  const [entry, another] = log.filter((each) => each.index === index);
  return entry === undefined || another !== undefined
    ? ""
    : ` Yet in all logs it was the same, "${entry.what}": what a node does with an entry must follow from the log alone.`;
}

/** The entry that is told of with the rule that it broke. */
function entryOfRule({ run }: Told): Json | undefined {
  const found = run.result?.verdicts.find(({ anomalies }) =>
    anomalies.some(({ name }) => name === "equal-state"),
  );
  return found && fields(found.evidence ?? null).index;
}

function expiries({ run, scene, beliefs, answeredAt, anomaly, from, until }: Told): Deed[] {
  return run.trace
    .filter(({ kind, time }) => kind === "lease-expired" && time >= from - SHORTLY && time <= until)
    .flatMap((event) => {
      const name = nameOf(run, anomaly, String(event.detail.lease));
      if (name === undefined) return [];
      return {
        time: event.time,
        sentence: tellExpiry(run, { ...scene, beliefs, answeredAt }, event, name).join(" "),
      };
    });
}

/**
 * What to call a lease that an explanation names, be it by the key of a lock or an election that ends with its id. Ids
 * are long: none is named by chance.
 */
function nameOf({ history }: FinishedRun, { explanation }: Anomaly, lease: string): string | undefined {
  if (explanation.includes(lease)) return "the lease";
  const key = new RegExp(`\\S+/${BigInt(lease).toString(16)}\\b`).exec(explanation);
  if (key === null) return undefined;
  const owner = history.client.find(({ output }) => fields(output ?? null).ownership === key[0]);
  return `the lease of ${key[0]}${owner === undefined ? "" : `, that of process ${owner.process}`},`;
}

/** Those that no fault is told for: one that was not answered in time may have gone on. */
function handovers({ run, scene, until }: Told): Deed[] {
  const asked = scene.spans.filter(
    ({ fault, refused }) => fault.startsWith("transfer") && refused === undefined,
  );
  return (
    run.trace
      .filter(({ kind, time }) => kind === "transfer-started" && time >= until - SHORTLY && time <= until)
      // One after which another came to lead has led nowhere.
      .filter(({ time, detail }) =>
        [undefined, memberName(Number(detail.to), scene.nodes)].includes(
          scene.reigns.find(({ from }) => from > time)?.node,
        ),
      )
      .filter(({ time }) => !asked.some((span) => span.from <= time && span.until >= time))
      .map(({ time, node, detail }) => ({
        time,
        sentence: `At ${at(time)} ${node} began to hand over its office to ${memberName(Number(detail.to), scene.nodes)}.`,
      }))
  );
}

/** Rules with which a cut is told already, as their cause or as their effect. */
const CUTTING: ReadonlySet<string> = new Set([
  "log-terms-monotone",
  "vote-up-to-date",
  "leader-completeness",
]);

function changesOfLogs(told: Told): Deed[] {
  if (CUTTING.has(told.anomaly.name)) return [];
  const cuts = logChanges(told).filter(
    ({ node, time }) => !told.forbidden.some((breach) => breach.node === node && breach.time === time),
  );
  const last = cuts.slice(-CUTS_TOLD).map((event) => ({
    time: event.time,
    sentence:
      event.kind === "log-truncated"
        ? `At ${at(event.time)} ${event.node} replaced ${entries(event)} of its log by what the leader of term ${String(event.detail.term)} had.`
        : `At ${at(event.time)} ${event.node} received a snapshot up to entry ${String(event.detail.index)} from the leader of term ${String(event.detail.term)}, as the leader had dropped from its log the entries that ${event.node} needed next.`,
  }));
  const more = cuts.length - CUTS_TOLD;
  if (more <= 0) return last;
  const time = last[0]?.time ?? 0;
  return [{ time, sentence: `Earlier, leaders had changed logs ${counted(more, "time")}.` }, ...last];
}

/**
 * What leaders cut off where a node broke a rule of its log, be it long ago; and snapshots that nodes installed shortly
 * before they answered. That a log is cut to agree with the leader's is nothing unusual.
 */
function logChanges({ run, verdict, witness, answeredAt, placeOf, from, until }: Told): FinishedRun["trace"] {
  const { node, index } = fields(verdict.evidence ?? null);
  const touches = ({ from: first, previousLast }: Fields): boolean =>
    typeof index !== "number" || (Number(first) <= index && index <= Number(previousLast));
  const matters = (event: FinishedRun["trace"][number]): boolean =>
    witness.length === 0
      ? event.node === node &&
        (event.kind === "log-truncated"
          ? touches(event.detail as Fields)
          : event.time >= from - SHORTLY && !verdict.anomalies.some(({ name }) => name.startsWith("equal-")))
      : event.kind === "snapshot-restored" &&
        event.time >= from - SHORTLY &&
        witness.some((op) => (placeOf(op)?.node ?? op.node) === event.node && answeredAt(op) >= event.time);
  return run.trace.filter(
    (event) =>
      (event.kind === "log-truncated" || event.kind === "snapshot-restored") &&
      event.time <= until &&
      matters(event),
  );
}

/** That a snapshot which a member cannot do without had never been safe. */
function lostSnapshot({ trace }: FinishedRun, node: NodeId, by: Nanos, reason: string): string {
  const loss = trace.findLast(
    (event) =>
      event.kind === "power-lost" &&
      event.node === node &&
      event.time <= by &&
      strings(event.detail.files).some((file) => file.startsWith("snap/")),
  );
  const saved = trace.findLast(
    (event) => event.kind === "snapshot-saved" && event.node === node && event.time <= by,
  );
  return loss === undefined || !reason.includes("is missing or damaged")
    ? ""
    : ` In this store even a new log follows a snapshot (of the founding members), so no node can start without one. ${node} had treated ${saved === undefined ? "the one that it needed" : `the one up to entry ${String(saved.detail.index)}`} as saved${saved === undefined ? "" : ` at ${at(saved.time)}, and with that had given up older ones`}. But what the file held had not been synced, and was lost with the power at ${at(loss.time)}: a node may rely on a snapshot only once that is durable.`;
}

function ends({ run, verdict, from, until }: Told): Deed[] {
  const { node: broken } = fields(verdict.evidence ?? null);
  return (
    (run.result?.nodeEnds ?? [])
      .filter(({ node, time }) => (time <= until || node === broken) && time >= from - SHORTLY)
      .filter(({ time }) => verdict.checker !== CRASH || time !== momentOf(verdict))
      // A member that was removed has to end.
      .filter(({ reason }) => !/^removed from the cluster/i.test(reason))
      .filter(
        (end, i, all) =>
          i === all.findIndex(({ node, reason }) => node === end.node && reason === end.reason),
      )
      .map((end) => {
        const { time, node, kind, reason } = end;
        const began = run.trace.findLast(
          (event) => event.kind === "process-started" && event.node === node && event.time <= time,
        );
        const ended = kind === "crash" ? "crashed" : "exited";
        const again =
          began === undefined || began.time === 0 ? "" : `was started again at ${at(began.time)}, and `;
        return {
          time,
          sentence: [
            `${capital(node)} ${again}${ended} at ${at(time)}: "${reason}"${thrownIn(end)}.${lostSnapshot(run, node, time, reason)}`,
            ...(kind === "crash" ? tellUnread(run, end) : tellLeftTail(run, node, time, reason)),
          ].join(" "),
        };
      })
  );
}
