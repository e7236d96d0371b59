/** Who ended a lease, and how long it had lived since it was last renewed, as trace and history show it. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import { fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { tellReset, tellSpan } from "../../../reports/explain/fault-effects.ts";
import type { Reign } from "../../../reports/explain/leadership.ts";
import type { Deed, Scene } from "../../../reports/explain/scene.ts";
import { at, lasting, listed } from "../../../reports/html/format.ts";
import type { Told } from "./told.ts";

type Event = FinishedRun["trace"][number];
type Run = Pick<FinishedRun, "history" | "messages" | "trace" | "plan">;
type Known = Pick<Told, "beliefs" | "answeredAt"> & Scene;

/** Entries that may take keys from a lease, and do not tell which. */
export const DELETING: ReadonlySet<Json | undefined> = new Set(["delete-range", "txn"]);

/** What a tick of the clock and the way of an entry may take. */
const NEAR: Nanos = 600e6;

/** A promise to a client that the lease lives for so long. */
interface Renewal {
  /** When it was asked for: its time began no earlier. */
  readonly asked: Nanos;
  readonly time: Nanos;
  readonly ttl: Nanos;
  readonly did: "granted" | "renewed";
  readonly by: NodeId | undefined;
}

/** Of a member that found a lease due; `name` says which lease that is. */
export function tellExpiry(run: Run, known: Known, event: Event, name: string): string[] {
  const { time, node, detail } = event;
  const { reigns, beliefs, answeredAt } = known;
  const reign = reigns.findLast((each) => each.node === node && each.from <= time);
  const all = renewalsOf(run, answeredAt, String(detail.lease));
  const renewals = all.filter((each) => each.time <= time);
  const last = renewals.at(-1);
  const late = all.find((each) => each.time > time && each.did === "renewed");
  if (reign === undefined || beliefs.of(node, time)?.role !== "leader") {
    const end = ended(run, time, detail.lease);
    const meanwhile =
      late === undefined
        ? ""
        : ` At ${at(late.time)}, before that was carried out, ${late.by} renewed the lease, which was not due by its count.`;
    const unknown =
      last === undefined || last.by === node || last.did === "granted"
        ? " It went by a count of its own, but only the leader's is valid: a new leader counts afresh, and renewals are known to it alone."
        : ` It did not know that ${last.by} had renewed the lease at ${at(last.time)}: renewals are known to the leader alone, so a node that leads no more must stop ending leases.`;
    return [
      `At ${at(time)} ${node}${reign === undefined ? "" : `, which had taken itself for the leader of term ${reign.term} until ${at(reign.until)},`} found ${name} due and asked for its end, though it did not lead.${unknown}${end && ` Like any proposal, that request was passed on to the leader, as soon as it could get there.${meanwhile}${end}`}`,
    ];
  }
  const isOver = last !== undefined && time - last.asked >= last.ttl;
  const since =
    last === undefined
      ? ""
      : `after ${last.did === "granted" ? `it had been granted for ${lasting(last.ttl)}` : `a renewal for ${lasting(last.ttl)} had been confirmed by ${last.by === node ? `${node} itself` : last.by}`}`;
  const waited =
    last !== undefined && last.time - last.asked > 2 * NEAR
      ? ` (its client counts from ${at(last.asked)}, when it had asked)`
      : "";
  const lived =
    last === undefined
      ? unrenewed(run, node, detail.lease, time)
      : !isOver
        ? `, only ${lasting(time - last.time)} ${since}${waited}`
        : reign.from > last.time && time - reign.from >= last.ttl
          ? ", which was in order: a new leader has to give a lease its full time again (and adds an election timeout), and that was over"
          : `, rightly: it had last been ${last.did} at ${at((last.did === "granted" ? grantedOn(run, node, detail.lease, time) : undefined) ?? last.time)}, for ${lasting(last.ttl)}`;
  const found = `At ${at(time)} ${node}, leader of term ${reign.term} since ${at(reign.from)}, found ${name} due and began to end it${lived}.${late === undefined ? "" : renewedLate(late, reigns, time)}${ended(run, time, detail.lease)}`;
  if (last === undefined || isOver) return [found];
  const isNew = last.time <= reign.from && time - reign.from < last.ttl;
  return [
    found,
    ...(isNew
      ? shortened(run, reigns, renewals, { ...reign, expiry: time }, detail.lease)
      : prolonged(renewals, time)),
    ...jumped(known, last.time, event),
  ];
}

/** Of a renewal after a leader had found the lease `due`: a later leader cannot know of that. */
function renewedLate({ time, ttl, by }: Renewal, reigns: readonly Reign[], due: Nanos): string {
  return reigns.some(({ node, from }) => node === by && from > due && from <= time)
    ? ` After that, at ${at(time)}, ${by} renewed it as a new leader, who counts afresh: a lease has not ended before the log says so.`
    : ` After that, at ${at(time)}, a renewal for ${lasting(ttl)} was confirmed all the same: a lease that is due, or whose end is on its way into the log, must not be renewed.`;
}

/** Of a lease that a client kept alive within one operation: what became of its last attempts. */
function unrenewed(run: Run, leader: NodeId, lease: Json | undefined, due: Nanos): string {
  const { history, messages } = run;
  const owner = history.client.find(({ output }) => fields(output ?? null).lease === lease);
  if (owner === undefined) return "";
  const own = messages.filter(
    ({ process, sent }) => process === owner.process && sent >= owner.invokeTime && sent <= due,
  );
  const answer = own.findLast(({ what }) => /^lease-(grant|keep-alive): /.test(what));
  const confirmed = answer?.asked;
  const ttl = Number(fields(owner.output ?? null).ttl) * 1e9;
  if (confirmed === undefined || !(due - confirmed >= ttl)) return "";
  const attempts = own.filter(({ what, sent }) => what === "lease-keep-alive" && sent > confirmed);
  const [first, tries] = [attempts[0], attempts.length];
  const granted = answer?.what.startsWith("lease-grant") ? grantedOn(run, leader, lease, due) : undefined;
  const last =
    granted === undefined
      ? `last been granted or renewed for ${lasting(ttl)} upon a request of ${at(confirmed)}`
      : `been granted for ${lasting(ttl)}, which ${leader} had carried out at ${at(granted)}`;
  return `, rightly: it had ${last}, and ${tries === 0 ? `its client, whom ${owner.node} answered that request only at ${at(answer?.sent ?? confirmed)}, had sent no keepalive since` : `no keepalive that its client had sent since (${tries} in all, the first at ${at(first?.sent ?? confirmed)}) had succeeded`}`;
}

/** That a lease ended when its first time was over: then it may never have been renewed, whatever clients were told. */
function prolonged([first, ...renewals]: readonly Renewal[], time: Nanos): string[] {
  if (
    first?.did !== "granted" ||
    renewals.length === 0 ||
    Math.abs(time - first.time - first.ttl) > first.ttl / 10
  )
    return [];
  return [
    `That is ${lasting(time - first.time)} after it had been granted for ${lasting(first.ttl)}: it ended when it would have without any renewal, so renewing it had prolonged nothing.`,
  ];
}

/** That the wall clock of the node had jumped since a lease was renewed. */
function jumped({ spans, nodes }: Known, since: Nanos, { time, node }: Event): string[] {
  const rule = "a lease has to go by a clock that never jumps";
  return spans
    .filter(
      (span) => span.fault === "clock" && fields(span.did).kind !== "drift" && span.nodes.includes(node),
    )
    .flatMap((span) => {
      if (span.from >= since && span.from <= time)
        return [`Since ${at(span.from)}, ${tellSpan(span, nodes)}: ${rule}.`];
      const isReset = span.until >= since && span.until <= time && tellReset(span) !== undefined;
      return isReset
        ? [`At ${at(span.until)} the wall clock of ${node} had jumped, as it was set right: ${rule}.`]
        : [];
    })
    .slice(-1);
}

interface NewReign extends Reign {
  /** When the leader found the lease due. */
  readonly expiry: Nanos;
}

/** Why a new leader gave a lease less than its full time: by what it may have gone instead. */
function shortened(
  run: Run,
  reigns: readonly Reign[],
  renewals: readonly Renewal[],
  reign: NewReign,
  lease: Json | undefined,
): string[] {
  const { node, from, expiry } = reign;
  const given = expiry - from;
  const rule = `A new leader has to give a lease its full time again, unless the log says how little was left (a checkpoint); ${node} found it due ${lasting(given)} after taking office.`;
  // A leader begins to count when it has carried out all of earlier terms, which may be after it took office.
  const last = run.trace
    .filter(
      ({ kind, time, detail }) =>
        kind === "carried-out" &&
        (time <= from || (time <= expiry && Number(detail.term) < reign.term)) &&
        String(lease) in fields(detail.remaining ?? null),
    )
    .sort((a, b) => Number(a.detail.index) - Number(b.detail.index))
    .at(-1);
  const made = run.trace.find(
    ({ kind, detail }) => kind === "carried-out" && detail.index === last?.detail.index,
  )?.time;
  const left = Number(fields(last?.detail.remaining ?? null)[String(lease)]) * 1e9;
  const { electionTicks, tickMs } = run.plan.raftkv;
  const renewal = renewals.at(-1);
  // Whoever takes over adds an election timeout to what a checkpoint says.
  if (
    last !== undefined &&
    made !== undefined &&
    renewal !== undefined &&
    (made < renewal.time || left < renewal.ttl - (made - renewal.time) - NEAR) &&
    left > 0 &&
    Math.abs(given - left - electionTicks * tickMs * 1e6) < NEAR
  )
    return [
      `${rule} On taking office it went by what was then the last checkpoint, entry ${String(last.detail.index)}, of ${at(made)}, which said that ${lasting(left)} were left (and added an election timeout). But that does not count the renewal of ${at(renewal.time)}${made < renewal.time ? "" : ", at which the checkpoint was already on its way through the log"}: whoever renews a lease has to take back what a checkpoint says of it, by another entry, and no committed entry had. ${node === renewal.by ? "" : `Renewals are not in the log, so ${node} could not know better.`}`.trimEnd(),
    ];
  const earlier = reigns.filter((each) => each.node === node && each.from < from);
  const known = renewals.findLast(
    (each) =>
      (each.did === "granted" || each.by === node) &&
      earlier.some((own) => each.time >= own.from && each.time <= own.until),
  );
  const before = earlier.findLast((each) => known !== undefined && each.from <= known.time);
  const due = known === undefined ? 0 : Math.max(known.time + known.ttl, from);
  const [grant] = renewals;
  const granted = grantedOn(run, node, lease, expiry);
  const deadline = (granted ?? grant?.time ?? 0) + (grant?.ttl ?? 0);
  if (
    known === undefined &&
    grant !== undefined &&
    grant !== renewal &&
    Math.abs(expiry - Math.max(deadline, from)) < NEAR
  )
    return [
      `${rule} ${last === undefined ? "There was no checkpoint. " : ""}That fits the deadline which ${node} had from the grant, about ${at(deadline)} (a leader looks at deadlines once a tick), kept as it was when ${node} took office: renewals do not go through the log, so it knew of none.`,
    ];
  const since = (known?.did === "granted" ? granted : undefined) ?? known?.time ?? 0;
  if (known === undefined || before === undefined || expiry - due > NEAR || due > expiry) return [rule];
  return [
    `${rule} ${last === undefined ? "There was no checkpoint. " : ""}${node} had led before, in term ${before.term}, when the lease was ${known.did} at ${at(since)}: by what ${node} knew then, the lease was due at ${at(since + known.ttl)}, and ${node} still went by that: renewals do not go through the log, so it knew of none under other leaders.`,
  ];
}

/** Each node counts from when it has carried the grant out itself. */
function grantedOn({ trace }: Run, node: NodeId, lease: Json | undefined, by: Nanos): Nanos | undefined {
  return trace.findLast(
    (event) =>
      event.node === node &&
      event.time <= by &&
      event.detail.did === "lease-grant" &&
      event.detail.lease === lease,
  )?.time;
}

/** When a lease was ended indeed: that takes an entry of the log. */
function ended({ trace }: Pick<FinishedRun, "trace">, since: Nanos, lease: Json | undefined): string {
  const done = trace.find(
    ({ kind, time, detail }) =>
      kind === "carried-out" && time >= since && detail.did === "lease-revoke" && detail.lease === lease,
  );
  return done === undefined
    ? ""
    : ` At ${at(done.time)} entry ${String(done.detail.index)} ended it, first on ${done.node}.`;
}

/** What a node had carried out so far of what concerns leases. */
interface Keys {
  /** The last put of a key on a lease, by lease. */
  readonly onLease: Map<Json, Event["detail"]>;
  /** The last put of a key, by key. */
  readonly newest: Map<Json, Event["detail"]>;
  /** The last entry that may have deleted a key, and does not tell which. */
  deleting: number;
  revision: Json | undefined;
}

/** That a lease was ended whose key stayed: its deletion would have made a revision. */
export function tellLeftKey({ trace }: Pick<FinishedRun, "trace">, until: Nanos, about = ""): Deed[] {
  const nodes = new Map<NodeId, Keys>();
  for (const { node, time, kind, detail } of trace) {
    if (time > until) break;
    if (kind !== "carried-out") continue;
    const { did, index, lease = null, key, refused, revision } = detail;
    const known = nodes.get(node) ?? {
      onLease: new Map(),
      newest: new Map(),
      deleting: 0,
      revision: undefined,
    };
    nodes.set(node, known);
    const put = known.onLease.get(lease);
    if (
      did === "lease-revoke" &&
      refused === undefined &&
      put?.key !== undefined &&
      known.newest.get(put.key) === put &&
      known.deleting < Number(put.index) &&
      known.revision === revision
    )
      return [
        {
          time,
          sentence: `On ${listed(alike(trace, detail))}, entry ${String(index)} ended the lease${alike(trace, detail).length > 1 ? "" : ` at ${at(time)}`}, but did not delete its key ${String(put.key)}, which entry ${String(put.index)} had put on it: the store stayed at revision ${String(revision)}, and to delete a key makes a new revision.`,
        },
      ];
    if (DELETING.has(did)) known.deleting = Number(index);
    if (key !== undefined) {
      known.newest.set(key, detail);
      // Of several keys on a lease, the one that the violation is about.
      if (!about.includes(`key ${put?.key} `)) known.onLease.set(lease, detail);
    }
    known.revision = revision ?? known.revision;
  }
  return [];
}

/** The nodes that came to the same revision with that entry. */
function alike(trace: FinishedRun["trace"], { index, revision }: Event["detail"]): NodeId[] {
  const done = trace.filter(
    ({ kind, detail }) => kind === "carried-out" && detail.index === index && detail.revision === revision,
  );
  return [...new Set(done.map(({ node }) => node))].sort();
}

/** What followers cannot answer by themselves. */
export const LEASED: ReadonlySet<string> = new Set(["keepalive", "inspect"]);

/** Who renewed a lease for a client, and when: the leader, whom a follower had to ask. */
export function renewedBy(
  { messages }: Pick<FinishedRun, "messages">,
  { process, node, invokeTime, completeTime }: Operation,
): { readonly node: NodeId; readonly asked: Nanos | undefined; readonly time: Nanos } | undefined {
  // A node answers in the moment in which the leader's answer arrives: others may have asked for theirs meanwhile.
  const own = messages.findLast(
    ({ from, process: to, arrived }) => from === node && to === process && arrived === completeTime,
  );
  const answer = messages.findLast(
    ({ to, what, arrived }) =>
      to === node &&
      what === "leader-answer" &&
      arrived !== null &&
      arrived > invokeTime &&
      (own === undefined ? arrived < completeTime : arrived === own.sent),
  );
  const question = messages.findLast(
    ({ from, to, what, sent }) =>
      from === node && to === answer?.from && what === "ask-leader" && sent === answer.asked,
  );
  return answer && { node: answer.from, asked: question?.arrived ?? undefined, time: answer.sent };
}

function renewalsOf(
  run: Pick<FinishedRun, "history" | "messages">,
  answeredAt: Known["answeredAt"],
  lease: string,
): Renewal[] {
  return run.history.client
    .flatMap((operation): Renewal[] => {
      const { f, type, input, output } = operation;
      if (type !== "ok" || (f !== "grant" && f !== "keepalive")) return [];
      const { ttl, lease: granted } = fields(output);
      if ((f === "grant" ? granted : fields(input).lease) !== lease || typeof ttl !== "number" || ttl <= 0)
        return [];
      const renewal = f === "keepalive" ? renewedBy(run, operation) : undefined;
      return [
        {
          asked: operation.invokeTime,
          time: renewal?.time ?? answeredAt(operation),
          ttl: ttl * 1e9,
          did: f === "grant" ? "granted" : "renewed",
          by: renewal?.node ?? operation.node,
        },
      ];
    })
    .sort((a, b) => a.time - b.time);
}
