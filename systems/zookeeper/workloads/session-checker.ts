/**
 * A session and its ephemeral znode live for at least its timeout from when it was asked for; once the znode is gone,
 * both are, for good; and every abandoned one expires, during the run and after the healing.
 *
 * A resume is not counted as a renewal, and one that is refused not as the end: the leader decides both alone, and the
 * next leader may know of neither. A list follows a write, and so shows what was committed.
 */
import { Expiry, withExpirySeen } from "../../../checkers/coordination/expiry.ts";
import { Findings, who } from "../../../checkers/findings.ts";
import type { Checker } from "../../../core/checker.ts";
import type { History, Operation } from "../../../core/history/history.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";

export type SessionSignature = {
  /** Opens the session of this number, creates its znode, and drops the connection. */
  open: { in: number; out: { readonly timeoutMs: number } };
  /** Connects with it again, writes, and drops the connection. */
  resume: { in: number; out: "alive" | "expired" };
  /** The sessions that have a znode. */
  list: { in: null; out: readonly number[] };
  "final-list": { in: null; out: readonly number[] };
};

type Any = Operation<SessionSignature>;
type Open = Extract<Any, { readonly f: "open"; readonly type: "ok" }>;

/** Share of a timeout that is relied on: the servers' clocks may run fast. */
const CERTAIN = 0.9;

/** How long an abandoned session may stay in a healed cluster. Each election renews it. */
export function expiresWithin(timeoutMs: number): Nanos {
  return 3 * timeoutMs * MILLISECOND + 30 * SECOND;
}

export const sessionExpiry: Checker<SessionSignature> = {
  name: "session-expiry",
  check(history) {
    const findings = new Findings();
    const opens = history.byFunction("open").filter((open) => open.type === "ok");
    const gone = checkLives(history, opens, findings);
    checkOrigins(history, findings);
    const timeoutMs = opens.reduce((longest, { output }) => Math.max(longest, output.timeoutMs), 0);
    const doubt = checkFinalLists(history, timeoutMs, findings);
    const expiry = findings.none ? checkExpiry(history, timeoutMs, gone, findings) : undefined;
    const verdict = findings.verdict("session-expiry", opens.length, "sessions", {
      doubt,
      evidence: { expired: gone.size },
    });
    const rest = "the minimum lifetime of sessions";
    const isSeen =
      gone.size > 0 || history.byFunction("final-list").some(({ output }) => output?.length === 0);
    return withExpirySeen(expiry?.addedTo(verdict, rest) ?? verdict, isSeen, {
      why: "no client saw a session expire",
      remedy: "Raise --duration, or let a script wait until a session has expired.",
      rest,
    });
  },
};

/** A znode in a list was created by an open that had begun and did not fail. */
function checkOrigins(history: History<SessionSignature>, findings: Findings): void {
  const opens = new Map(history.byFunction("open").map((open) => [open.input, open]));
  for (const list of [...history.byFunction("list"), ...history.byFunction("final-list")])
    for (const id of list.output ?? []) {
      const open = opens.get(id);
      if (open !== undefined && open.type !== "fail" && open.invokeIndex < list.completeIndex) continue;
      findings.add(
        "value never written",
        "sessions live for their timeout",
        [list.completeIndex],
        () => `${who(list)} found the znode of session ${id}, which no client had opened.`,
        { value: id },
      );
    }
}

/** Returns the sessions that were seen to expire, each with the first list without it. */
function checkLives(
  history: History<SessionSignature>,
  opens: readonly Open[],
  findings: Findings,
): ReadonlyMap<number, Any> {
  const opened = opens.toSorted((a, b) => b.completeIndex - a.completeIndex);
  const living = new Map<number, Open>();
  /** For each session, the first list without it. */
  const gone = new Map<number, Any>();
  const foundGone = (look: Any, open: Open): void => {
    const { timeoutMs } = open.output;
    const ageMs = Math.round((look.completeTime - open.invokeTime) / MILLISECOND);
    if (ageMs >= CERTAIN * timeoutMs) return;
    findings.add(
      "session expired early",
      "sessions live for their timeout",
      [open.invokeIndex, open.completeIndex, look.completeIndex],
      () =>
        `Session ${open.input} has a timeout of ${timeoutMs} ms, and ${who(look)} found it gone after ${ageMs} ms.`,
    );
  };
  const foundAlive = (look: Any, id: number): void => {
    const end = gone.get(id);
    if (end === undefined || end.completeIndex > look.invokeIndex) return;
    findings.add(
      "session came back",
      "an expired session stays expired",
      [end.completeIndex, look.invokeIndex, look.completeIndex],
      () =>
        `${who(end)} had found the znode of session ${id} gone, and then ${who(look)} found the session alive.`,
    );
  };
  for (const look of history.client) {
    if (look.type !== "ok" || look.f === "open") continue;
    for (let open = opened.at(-1); open && open.completeIndex < look.invokeIndex; open = opened.at(-1)) {
      living.set(open.input, open);
      opened.pop();
    }
    if (look.f === "resume") {
      const open = living.get(look.input);
      if (look.output === "alive") foundAlive(look, look.input);
      else if (open !== undefined) foundGone(look, open);
      continue;
    }
    const listed = new Set(look.output);
    for (const id of listed) foundAlive(look, id);
    for (const [id, open] of living) {
      if (listed.has(id)) continue;
      foundGone(look, open);
      living.delete(id);
      gone.set(id, look);
    }
  }
  return gone;
}

/** The lists of the load. Any resume that was not refused may have renewed its session. */
function checkExpiry(
  history: History<SessionSignature>,
  timeoutMs: number,
  gone: ReadonlyMap<number, Any>,
  findings: Findings,
): Expiry {
  const { client } = history;
  const ttl = timeoutMs * MILLISECOND;
  const lists = history.byFunction("list");
  const expiry = new Expiry(history, expiresWithin(timeoutMs) - ttl, {
    writes: lists.filter(({ type }) => type === "ok"),
    errors: lists.filter(({ type }) => type !== "ok"),
    lists: lists.filter(({ type }) => type === "ok"),
  });
  const uses = new Map<unknown, typeof client>();
  for (const use of client)
    if (use.input !== null && use.output !== "expired")
      uses.set(use.input, [...(uses.get(use.input) ?? []), use]);
  for (const list of lists)
    for (const id of list.output ?? [])
      expiry.check(
        `of session ${id}`,
        { ttl, renewals: uses.get(id) ?? [] },
        list,
        "still found its znode",
        findings,
      );
  for (const [id, list] of gone) expiry.foundGone({ ttl, renewals: uses.get(id) ?? [] }, list);
  return expiry;
}

/** Returns a doubt if the lists ended before all sessions had expired or one was overdue. */
function checkFinalLists(
  history: History<SessionSignature>,
  timeoutMs: number,
  findings: Findings,
): string | undefined {
  const lists = history.byFunction("final-list");
  const [first, last] = [lists[lists.findLastIndex(({ type }) => type !== "ok") + 1], lists.at(-1)];
  if (first === undefined || last?.type !== "ok") return "no final list shows whether all sessions expired";
  if (last.output.length === 0) return undefined;
  const waited = last.invokeTime - first.completeTime;
  if (waited <= expiresWithin(timeoutMs)) return "the run ended before all sessions had to expire";
  findings.add(
    "session never expired",
    "liveness: progress",
    [first.completeIndex, last.completeIndex],
    () =>
      `${Math.round(waited / SECOND)} s after the healing, ${who(last)} still found the znode of session ${last.output[0]}, whose timeout is ${timeoutMs} ms.`,
  );
  return undefined;
}
