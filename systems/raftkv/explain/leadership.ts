/**
 * Who led when, and what each node believed, as the trace tells it.
 *
 * A node that is killed says nothing more, so the end of a reign is the first of: the node gave it up, it ended, a
 * fault took it down, or (where messages were seen) the last message it sent as a leader of that term.
 */

import type { FinishedRun } from "../../../core/finished-run.ts";
import type { FaultSpan } from "../../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Reign } from "../../../reports/explain/leadership.ts";
import { ENDS } from "../../../reports/explain/scene.ts";

/** Faults that end the process of their victims. */
const DEADLY: ReadonlySet<string> = new Set(["kill", "stop", "power"]);

const ROLES: ReadonlySet<string> = new Set([
  "become-follower",
  "become-pre-candidate",
  "become-candidate",
  "become-leader",
]);

/** By beginning. */
export function reigns(
  run: Pick<FinishedRun, "trace" | "messages">,
  spans: readonly FaultSpan[],
  end: Nanos,
): Reign[] {
  const found: Reign[] = [];
  for (let i = 0; i < run.trace.length; i++) {
    const event = run.trace[i] as FinishedRun["trace"][number];
    if (event.kind !== "become-leader") continue;
    const { node, time: from } = event;
    const term = Number(event.detail.term);
    let until = end;
    let reason: Reign["end"] = "end of run";
    const earlier = (time: Nanos, why: Reign["end"]): void => {
      if (time < from || time >= until) return;
      until = time;
      reason = why;
    };
    for (let j = i + 1; j < run.trace.length; j++) {
      const later = run.trace[j] as FinishedRun["trace"][number];
      if (later.node !== node) continue;
      if (ROLES.has(later.kind)) {
        earlier(later.time, "gave up");
        break;
      }
      if (later.kind === "crash" || later.kind === "exit") {
        earlier(later.time, "ended");
        break;
      }
      if (ENDS.has(later.kind)) {
        earlier(later.time, "taken down");
        break;
      }
    }
    for (const span of spans) {
      if (DEADLY.has(span.fault) && span.nodes.includes(node)) earlier(span.from, "taken down");
    }
    found.push({ node, term, from, until, end: reason });
  }
  return silenced(found, run.messages, spans);
}

const OF_A_LEADER = /^(?:append|heartbeat|snapshot)\b.*, term (\d+)$/;

/**
 * Ends a reign at the last message that the node sent as leader of the term, if messages were kept that long. Who is
 * cut off has nobody to send one to.
 */
function silenced(
  found: readonly Reign[],
  messages: FinishedRun["messages"],
  spans: readonly FaultSpan[],
): Reign[] {
  if (messages.length === 0) return [...found];
  const first = messages.reduce((time, { sent }) => Math.min(time, sent), Number.POSITIVE_INFINITY);
  const last = new Map<string, Nanos>();
  for (const { from, what, sent } of messages) {
    const term = OF_A_LEADER.exec(what)?.[1];
    if (term === undefined) continue;
    const name = `${from} ${term}`;
    if (sent > (last.get(name) ?? -1)) last.set(name, sent);
  }
  return found.map((reign) => {
    const sign = last.get(`${reign.node} ${reign.term}`);
    // Without a message from the time of the reign nothing is known: a lone member sends none.
    if (sign === undefined || reign.from < first || sign < reign.from || sign >= reign.until) return reign;
    const isCut = spans.some(
      ({ from, until, cut }) =>
        from <= reign.until && until >= sign && cut.some(([sender]) => sender === reign.node),
    );
    if (isCut) return reign;
    // It is taken to lead until the next heartbeat would have been due.
    return reign.until - sign < 1e9 ? reign : { ...reign, until: sign, end: "fell silent" as const };
  });
}

export interface Belief {
  readonly role: "leader" | "follower" | "candidate";
  readonly term: number;
  /** Whom it took for the leader: who won the term, if just one did. */
  readonly leader: NodeId | undefined;
  /** The process of that leader had ended by then. */
  readonly orphaned: boolean;
  /** When its own process had started again, if it had heard from no leader since. */
  readonly restarted: Nanos | undefined;
  /** When its own process had ended, if it was down: the rest is what it believed until then. */
  readonly downSince: Nanos | undefined;
}

const BELIEVED: { readonly [kind: string]: Belief["role"] } = {
  "become-leader": "leader",
  "become-follower": "follower",
};

const DEATHS: ReadonlySet<Reign["end"]> = new Set(["ended", "taken down"]);

/** What each node had last said of itself, at any time. */
export class Beliefs {
  /** By node, its changes of role, its starts and its ends in order of time. */
  readonly #changes = new Map<NodeId, FinishedRun["trace"][number][]>();
  /** By term, who won it, in order of time. */
  readonly #winners = new Map<number, Reign[]>();

  /** Only the latest messages are kept. */
  readonly #knownFrom: Nanos;
  /** By node, when it heard from a leader, and of which term that was. */
  readonly #heard = new Map<NodeId, { readonly time: Nanos; readonly term: number }[]>();

  constructor({ trace, messages }: Pick<FinishedRun, "trace" | "messages">, all: readonly Reign[]) {
    this.#knownFrom = messages[0]?.sent ?? Infinity;
    for (const { to, what, arrived } of messages) {
      const term = OF_A_LEADER.exec(what)?.[1];
      if (term === undefined || arrived === null) continue;
      const heard = this.#heard.get(to) ?? [];
      this.#heard.set(to, heard);
      heard.push({ time: arrived, term: Number(term) });
    }
    for (const event of trace) {
      if (!ROLES.has(event.kind) && !ENDS.has(event.kind) && event.kind !== "process-started") continue;
      const changes = this.#changes.get(event.node);
      if (changes === undefined) this.#changes.set(event.node, [event]);
      else changes.push(event);
    }
    for (const reign of all) this.#winners.set(reign.term, [...(this.#winners.get(reign.term) ?? []), reign]);
  }

  /** Undefined if the node had said nothing by `time`. */
  of(node: NodeId, time: Nanos): Belief | undefined {
    const changes = this.#changes.get(node) ?? [];
    let low = 0;
    let high = changes.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((changes[middle] as FinishedRun["trace"][number]).time <= time) low = middle + 1;
      else high = middle;
    }
    let told = low - 1;
    while (told >= 0 && !ROLES.has((changes[told] as FinishedRun["trace"][number]).kind)) told--;
    const last = changes[told];
    if (last === undefined) return undefined;
    const since = changes.slice(told + 1, low);
    const start = since.findLastIndex(({ kind }) => kind === "process-started");
    const term = Number(last.detail.term);
    const winners = (this.#winners.get(term) ?? []).filter((reign) => reign.from <= time);
    const winner = winners.length === 1 ? winners[0] : undefined;
    const isGone = (by: Nanos): boolean =>
      winner !== undefined && winner.until <= by && DEATHS.has(winner.end);
    const started = since[start]?.time;
    return {
      // A node starts as a follower, in the term that it was in before.
      role: start >= 0 ? "follower" : (BELIEVED[last.kind] ?? "candidate"),
      term,
      leader: winner?.node,
      orphaned: isGone(time),
      restarted:
        started !== undefined && (isGone(started) || !this.#hasHeard(node, term, started, time))
          ? started
          : undefined,
      // A node that was killed can lose its power as well: the first end counts.
      downSince: since[start + 1]?.time,
    };
  }

  /** Whether a leader of that term had reached a node since; taken for granted where not all messages are kept. */
  #hasHeard(node: NodeId, term: number, since: Nanos, until: Nanos): boolean {
    const heard = this.#heard.get(node);
    return (
      heard === undefined ||
      since < this.#knownFrom ||
      heard.some((each) => each.term === term && each.time >= since && each.time <= until)
    );
  }
}
