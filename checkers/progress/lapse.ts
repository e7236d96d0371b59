/**
 * What a server has to end by itself: streams that require a leader, tokens, and old revisions. Each counts as checked
 * only when a client saw it end.
 */
import type { Checker, Excused } from "../../core/checker.ts";
import { causesIn } from "../../core/history/causes.ts";
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { toldApart } from "../../core/runtime/distinct-times.ts";
import { SECOND, seconds } from "../../core/runtime/runtime.ts";
import { Findings, who } from "../findings.ts";
import { calmSince } from "./calm.ts";

export const STREAMS = ["watch", "keep-alive"] as const;
export type StreamKind = (typeof STREAMS)[number];

export type LapseSignature = {
  /**
   * `leader`: "0" if the node knows none. `open`: streams that were still open after the status. `ended`: those that
   * ended for want of a leader since the last poll.
   */
  streams: {
    in: null;
    out: { leader: string; open: readonly StreamKind[]; ended: readonly StreamKind[] };
  };
  /** Reads with the client's token. `fresh`: it was issued within this operation. Null: it was left unused. */
  token: { in: null; out: { fresh: boolean; accepted: boolean } | null };
  /** Writes at `head`, and reads the revision before the write that it follows. `fresh`: it follows this one. */
  history: {
    in: null;
    out: {
      fresh: boolean;
      term: number;
      revision: number;
      kept: boolean;
      head: number;
      /** The oldest revision to be retained, if it was compacted, and the node's newest after that was seen. */
      lost?: { revision: number; head: number };
    };
  };
};
export type Lapsing = keyof LapseSignature;

export type Retention =
  | { readonly mode: "periodic"; readonly time: Nanos }
  | { readonly mode: "revision"; readonly revisions: number; readonly interval: Nanos };

/** What the servers were started with. */
export interface LapseSettings {
  readonly checks: readonly Lapsing[];
  readonly election: Nanos;
  readonly tokens: "jwt" | "simple";
  readonly tokenTtl: Nanos;
  readonly retention: Retention;
}

/**
 * From the login, or from the last use of a simple token. A JSON Web Token's expiry is in whole seconds, and etcd looks
 * for expired simple tokens once a second.
 */
export function tokenBound({ tokens, tokenTtl }: LapseSettings): Nanos {
  return tokenTtl + (tokens === "jwt" ? 1 : 2) * SECOND;
}

/** Once in each retention period, etcd compacts what is one period old; by revision, once in each interval. */
export function compactionBound(retention: Retention): Nanos {
  return (retention.mode === "periodic" ? 3 * retention.time : 2 * retention.interval) + 2 * SECOND;
}

/** After a longer time between two polls, the node may have had a leader meanwhile. */
const LONGEST_GAP: Nanos = SECOND;
const UNSEEN: { readonly [check in Lapsing]: string } = {
  streams: "no watch and keep-alive stream was seen to end without a leader; cut nodes off for longer",
  token: "no token was seen to lapse; run for longer",
  history: "no revision was seen to be compacted between faults; run for longer",
};

type Polls<F extends Lapsing> = Extract<Operation<LapseSignature>, { readonly type: "ok"; readonly f: F }>;

export function lapse(settings: LapseSettings): Checker<LapseSignature> {
  return {
    name: "lapse",
    check(history) {
      const findings = new Findings();
      const streams = checkStreams(history, settings, findings);
      const tokens = checkTokens(history, settings, findings);
      const seen = {
        streams,
        token: tokens.checked,
        history: checkCompaction(history, settings, findings),
      };
      checkRetention(history, settings, findings);
      const unseen = settings.checks.find((check) => seen[check] === 0);
      const doubt = unseen && `${UNSEEN[unseen]}, or leave ${unseen} out of workloadOptions.checks`;
      const checked = seen.streams + seen.token + seen.history;
      const verdict = findings.verdict("lapse", checked, "lapses", {
        doubt,
        evidence: seen,
        excused: [tokens],
      });
      return verdict.validity === "unknown" && doubt !== undefined ? { ...verdict, reason: doubt } : verdict;
    },
  };
}

/** Whether no fault was active from the start of one operation to the end of another. */
function calmBetween(
  history: History<LapseSignature>,
): (from: Polls<Lapsing>, to: Polls<Lapsing>) => boolean {
  const calmAt = calmSince(history);
  return (from, to) => calmAt(from.invokeIndex) >= 0 && calmAt(from.invokeIndex) === calmAt(to.completeIndex);
}

/** How many streams of the rarer kind ended. etcd ends them after three election timeouts, the built-in store after 1.5 s. */
function checkStreams(
  history: History<LapseSignature>,
  { election }: LapseSettings,
  findings: Findings,
): number {
  const bound = 2 * Math.max(3 * election, 1.5 * SECOND);
  const ended = { watch: 0, "keep-alive": 0 };
  const spans = new Map<Process, { readonly first: Polls<"streams">; readonly last: Polls<"streams"> }>();
  for (const poll of history.client) {
    if (poll.type !== "ok" || poll.f !== "streams") continue;
    const { leader, open } = poll.output;
    const span = spans.get(poll.process);
    // One that was refused at its start was never open.
    for (const kind of poll.output.ended) if (span?.last.output.open.includes(kind)) ended[kind]++;
    spans.delete(poll.process);
    if (leader !== "0") continue;
    const isUnbroken = span !== undefined && poll.completeTime - span.last.invokeTime <= LONGEST_GAP;
    const first = isUnbroken ? span.first : poll;
    const waited = poll.invokeTime - first.completeTime;
    if (waited <= bound || open.length === 0) spans.set(poll.process, { first, last: poll });
    else
      findings.add(
        "stream outlives leader",
        "liveness: progress",
        [first.completeIndex, poll.completeIndex],
        () => {
          const [took, allowed] = toldApart(waited, bound);
          return `${who(poll)} had streams open that require a leader (${open.join(", ")}), although the node had known none for ${took}; the bound is ${allowed}.`;
        },
        { elapsedNs: waited, limitNs: bound },
      );
  }
  return Math.min(...Object.values(ended));
}

/**
 * Counts the tokens that expired, and those that a fault has excused. A JSON Web Token states its expiry, so only a wrong
 * clock can prolong it. A simple token lives in the memory of each node, which any fault may hold up or rebuild.
 */
function checkTokens(history: History<LapseSignature>, settings: LapseSettings, findings: Findings): Excused {
  const { tokens, tokenTtl } = settings;
  const causes = causesIn(history);
  const mayProlong = ({ effect, needs = [] }: FaultSpan): boolean =>
    tokens === "simple" || effect === undefined || needs.includes("clocks");
  const excused = new Set<Polls<"token">>();
  /** The operation from which a process's token has its whole ttl. */
  const logins = new Map<Process, Polls<"token">>();
  let lapsed = 0;
  for (const use of history.client) {
    if (use.type !== "ok" || use.f !== "token" || use.output === null) continue;
    const { fresh, accepted } = use.output;
    const login = fresh ? undefined : logins.get(use.process);
    if (!accepted) logins.delete(use.process);
    else if (fresh || tokens === "simple") logins.set(use.process, use);
    if (login === undefined) continue;
    const age = use.invokeTime - login.completeTime;
    if (!accepted && use.completeTime - login.invokeTime >= tokenTtl - SECOND) lapsed++;
    if (!accepted || age <= tokenBound(settings)) continue;
    if (causes({ from: login.invokeTime, until: use.completeTime }).some(mayProlong)) {
      excused.add(login);
      continue;
    }
    logins.delete(use.process);
    findings.add(
      "token not expired",
      "liveness: progress",
      [login.completeIndex, use.completeIndex],
      () => {
        const [old, ttl] = toldApart(age, tokenTtl);
        const state = tokens === "jwt" ? `was ${old} old` : `had been unused for ${old}`;
        return `${who(use)} read with a token that ${state}; its ttl is ${ttl}.`;
      },
      { elapsedNs: age, limitNs: tokenTtl },
    );
  }
  return {
    guarantee: "the expiry of tokens",
    unit: "tokens",
    checked: lapsed,
    causes: { "a fault may have prolonged their life": excused.size },
    remedy: "Raise --fault-interval.",
  };
}

/** How many revisions were compacted. */
function checkCompaction(
  history: History<LapseSignature>,
  { retention }: LapseSettings,
  findings: Findings,
): number {
  const bound = compactionBound(retention);
  const isRetained = ({ output }: Polls<"history">): boolean =>
    retention.mode === "revision" && output.head - output.revision <= retention.revisions;
  const retained =
    retention.mode === "periodic" ? seconds(retention.time, 1) : `${retention.revisions} revisions`;
  const isCalm = calmBetween(history);
  const firsts = new Map<Process, Polls<"history">>();
  let compacted = 0;
  for (const poll of history.client) {
    if (poll.type !== "ok" || poll.f !== "history") continue;
    const { fresh, term, revision, kept } = poll.output;
    const first = firsts.get(poll.process);
    // Faults compact too, and a new leader begins anew.
    if (fresh || first === undefined || first.output.term !== term || !isCalm(first, poll)) {
      firsts.set(poll.process, poll);
      continue;
    }
    const waited = poll.invokeTime - first.completeTime;
    if (!kept) compacted++;
    // The wait begins when the revision has left the retention.
    if (isRetained(first)) firsts.set(poll.process, poll);
    if (!kept || waited <= bound || isRetained(first)) continue;
    firsts.delete(poll.process);
    findings.add(
      "missing compaction",
      "liveness: progress",
      [first.completeIndex, poll.completeIndex],
      () => {
        const [took, allowed] = toldApart(waited, bound);
        return `${who(poll)} could still read revision ${revision} after ${took} of writes under one leader and without faults; the retention is ${retained}, and the bound ${allowed}.`;
      },
      { revision, elapsedNs: waited, limitNs: bound },
    );
  }
  return compacted;
}

/** A compaction by revision keeps so many before the newest. A fault may compact whatever was there when it ended. */
function checkRetention(
  history: History<LapseSignature>,
  { retention }: LapseSettings,
  findings: Findings,
): void {
  if (retention.mode !== "revision") return;
  const calmAt = calmSince(history);
  /** The revision of the first write of each calm, by its start. */
  const firstWrites = new Map<number, number>();
  for (const poll of history.client) {
    if (poll.type !== "ok" || poll.f !== "history") continue;
    const calm = calmAt(poll.invokeIndex);
    if (calm < 0 || calm !== calmAt(poll.completeIndex)) continue;
    const firstWrite = firstWrites.get(calm) ?? poll.output.head;
    firstWrites.set(calm, firstWrite);
    if (poll.output.lost === undefined) continue;
    const { revision, head } = poll.output.lost;
    if (revision < firstWrite || head - revision > retention.revisions) continue;
    findings.add(
      "premature compaction",
      "API conformance",
      [poll.invokeIndex, poll.completeIndex],
      () => {
        return `${who(poll)} found revision ${revision} compacted, while the newest was ${head}; the retention is ${retention.revisions} revisions.`;
      },
      { revision },
    );
  }
}
