/**
 * What goes into a queue must come out, once, and nothing else may. After Jepsen's total-queue
 * (jepsen/src/jepsen/checker.clj). The order is checked by `queue`.
 *
 * A dequeue or a drain of unknown outcome may have taken elements that nobody received. Each such dequeue excuses
 * one missing element and each such drain all of them; Jepsen's checker would call them lost.
 */
import type { Checker, Verdict } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import { Findings, who } from "../findings.ts";

export type QueueSignature = {
  enqueue: { in: number | string; out: null };
  /** A dequeue of an empty queue is a failure, or gives null. */
  dequeue: { in: null; out: number | string | null };
  /** Takes everything there is, oldest first. */
  drain: { in: null; out: readonly (number | string)[] };
  /** Shows everything there is, oldest first, and takes nothing. */
  browse: { in: null; out: readonly (number | string)[] };
};

export type Enqueue = OperationOf<QueueSignature, "enqueue">;
export type Taking = OperationOf<QueueSignature, "dequeue" | "drain" | "browse"> & { readonly type: "ok" };
type Value = number | string;

export type Look = Taking & { readonly f: "browse" };

/**
 * The last browse of each replica, if no operation removed anything after it. Such a browse is equivalent to a drain.
 * Equal results are listed once, and the shortest comes first, since it shows a loss.
 */
function lastLooks(history: History<QueueSignature>): Look[] {
  const looks = history.byFunction("browse").filter((each) => each.type === "ok");
  const end = history.client.reduce(
    (most, { f, completeIndex }) => (f === "browse" ? most : Math.max(most, completeIndex)),
    -1,
  );
  const finals = new Map(
    looks.filter(({ invokeIndex }) => invokeIndex > end).map((each) => [each.askedNode, each]),
  );
  const isDisturbed = (look: Look): boolean =>
    (["dequeue", "drain"] as const).some((f) =>
      history.byFunction(f).some((by) => by.type === "ok" && by.completeIndex > look.invokeIndex),
    );
  const last = finals.size > 0 ? [...finals.values()] : looks.slice(-1).filter((look) => !isDisturbed(look));
  return [...groupBy(last, ({ output }) => JSON.stringify(output)).values()]
    .map(([first]) => first as Look)
    .sort((a, b) => a.output.length - b.output.length);
}

/** A checker that checks the history once with the last browse of each replica, and reports the first violation. */
export function withEachLook(
  name: string,
  check: (history: History<QueueSignature>, look: Look | undefined) => Verdict,
): Checker<QueueSignature> {
  return {
    name,
    check(history) {
      const [first, ...others] = lastLooks(history);
      const verdicts = [first, ...others].map((look) => check(history, look));
      return verdicts.find(({ validity }) => validity === "invalid") ?? (verdicts[0] as Verdict);
    },
  };
}

/** Everything that was taken out and by whom, by invocation; a drain takes several. */
export function* taken(
  history: History<QueueSignature>,
  look: Look | undefined,
): Generator<{ readonly value: Value; readonly by: Taking }> {
  for (const by of history.client) {
    if (by.type !== "ok") continue;
    if (by.f === "dequeue") {
      if (by.output !== null) yield { value: by.output, by };
    } else if (by.f === "drain") for (const value of by.output) yield { value, by };
  }
  if (look !== undefined) for (const value of look.output) yield { value, by: look };
}

/** The verb for an operation in a message. A browse removes nothing. */
export function did({ f }: Taking): string {
  return f === "browse" ? "found" : "dequeued";
}

/** What became of all elements of one value. */
interface Fate {
  /** Enqueues that were acknowledged, that failed, and that may have taken effect. */
  readonly acknowledged: Enqueue[];
  readonly failed: Enqueue[];
  readonly unknown: Enqueue[];
  readonly taken: Taking[];
}

export const totalQueue: Checker<QueueSignature> = withEachLook("total-queue", checkTotal);

/** For a queue without the checker `queue`: this one also reports an element that came out before it went in. */
export const unorderedQueue: Checker<QueueSignature> = withEachLook("total-queue", (history, look) => {
  const findings = new Findings();
  for (const { acknowledged, unknown, taken: takings } of fatesOf(history, look).values()) {
    const [first] = [...acknowledged, ...unknown].sort((a, b) => a.invokeIndex - b.invokeIndex);
    if (first !== undefined) for (const by of takings) checkCause(first, by, findings);
  }
  return checkTotal(history, look, findings);
});

export function checkCause(enqueue: Enqueue, by: Taking | undefined, findings: Findings): void {
  if (by === undefined || by.completeIndex > enqueue.invokeIndex) return;
  findings.add(
    "dequeued before it was enqueued",
    "queue: nothing from nowhere",
    [by.completeIndex, enqueue.invokeIndex],
    () =>
      `${who(by)} ${did(by)} ${JSON.stringify(enqueue.input)} before ${who(enqueue)} began to enqueue it.`,
    { element: enqueue.input, against: enqueue.invokeIndex, culprit: by.completeIndex },
  );
}

function checkTotal(
  history: History<QueueSignature>,
  look: Look | undefined,
  findings = new Findings(),
): Verdict {
  const fates = fatesOf(history, look);
  const missing: Enqueue[] = [];
  const counts = { acknowledged: 0, dequeued: 0, recovered: 0, excused: 0 };
  for (const [value, fate] of fates) {
    counts.acknowledged += fate.acknowledged.length;
    counts.dequeued += fate.taken.length;
    checkOrigin(value, fate, findings);
    const surplus = Math.max(0, fate.taken.length - fate.acknowledged.length);
    counts.recovered += Math.min(surplus, fate.unknown.length);
    for (const enqueue of fate.acknowledged.slice(fate.taken.length)) missing.push(enqueue);
  }

  const drains = history.byFunction("drain");
  const lastDrain = look ?? drains.filter((drain) => drain.type === "ok").at(-1);
  if (lastDrain === undefined)
    return findings.verdict("total-queue", counts.dequeued, "elements", {
      doubt: "the queue was never drained, so what is missing may still be in it",
      evidence: counts,
    });
  // What was acknowledged only after the drain had begun may have come after it.
  const gone = missing.filter((enqueue) => enqueue.completeIndex < lastDrain.invokeIndex);
  const excuse = drains.some((drain) => drain.type === "info")
    ? Number.POSITIVE_INFINITY
    : history.byFunction("dequeue").filter((dequeue) => dequeue.type === "info").length;
  counts.excused = Math.min(gone.length, excuse);
  const acknowledged = history.byFunction("enqueue").filter(({ type }) => type === "ok").length;
  for (const enqueue of gone.length > excuse ? gone : [])
    findings.add(
      "lost element",
      "queue: what goes in comes out",
      [enqueue.completeIndex, lastDrain.invokeIndex, lastDrain.completeIndex],
      () =>
        `Element ${JSON.stringify(enqueue.input)} was enqueued by ${who(enqueue)}, yet no client ever dequeued it and the last ${lastDrain.f}, by ${who(lastDrain)}, did not find it${excuse > 0 ? `; ${gone.length} elements are missing, and only ${excuse} dequeues had an unknown outcome` : ""}.`,
      { element: enqueue.input, ...(excuse === 0 && { affected: gone.length, outOf: acknowledged }) },
    );
  return findings.verdict("total-queue", counts.dequeued, "elements", {
    doubt:
      excuse === Number.POSITIVE_INFINITY && gone.length > 0
        ? `${gone.length} elements are missing, but a drain of unknown outcome may have taken them`
        : undefined,
    excused: [
      {
        guarantee: "queue: what goes in comes out",
        unit: "elements",
        checked: acknowledged - missing.length + gone.length - counts.excused,
        causes: { "a dequeue of unknown outcome may have taken them": counts.excused },
        isWhole: true,
      },
    ],
    evidence: counts,
  });
}

function fatesOf(history: History<QueueSignature>, look: Look | undefined): ReadonlyMap<Value, Fate> {
  const fates = new Map<Value, Fate>();
  const fateOf = (value: Value): Fate => {
    let fate = fates.get(value);
    if (fate === undefined) {
      fate = { acknowledged: [], failed: [], unknown: [], taken: [] };
      fates.set(value, fate);
    }
    return fate;
  };
  for (const enqueue of history.byFunction("enqueue")) {
    const { acknowledged, failed, unknown } = fateOf(enqueue.input);
    (enqueue.type === "ok" ? acknowledged : enqueue.type === "fail" ? failed : unknown).push(enqueue);
  }
  for (const { value, by } of taken(history, look)) fateOf(value).taken.push(by);
  return fates;
}

/**
 * A value must not be dequeued more often than its enqueues may have taken effect. The last dequeues are suspected
 * first.
 */
function checkOrigin(value: Value, fate: Fate, findings: Findings): void {
  const effective = fate.acknowledged.length + fate.unknown.length;
  const [failed] = fate.failed;
  for (const by of fate.taken.slice(effective)) {
    const name = JSON.stringify(value);
    if (failed !== undefined)
      findings.add(
        "aborted read",
        "queue: a failed enqueue has no effect",
        [failed.completeIndex, by.completeIndex],
        () =>
          `${who(by)} ${did(by)} ${name}, although its enqueue by ${who(failed)} had definitely failed (${failed.error}).`,
        { value },
      );
    else if (effective === 0)
      findings.add(
        "unexpected element",
        "queue: nothing from nowhere",
        [by.completeIndex],
        () => `${who(by)} ${did(by)} ${name}, which no client had enqueued.`,
        { value },
      );
    else {
      const other = fate.taken[0] as Taking;
      findings.add(
        "duplicated element",
        "queue: each element once",
        [other.completeIndex, by.completeIndex],
        () =>
          `${who(by)} ${did(by)} ${name}, which ${who(other)} had also ${did(other)}; it was enqueued ${effective === 1 ? "once" : `${effective} times`}.`,
        { value },
      );
    }
  }
}
