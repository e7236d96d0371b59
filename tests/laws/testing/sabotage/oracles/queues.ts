/** The oracles of queues and logs. */
import { inRealTime, someOrder } from "../../../../../checkers/testdata/brute-force.ts";
import type { History, Operation } from "../../../../../core/history/history.ts";
import { distantStore, storeWithIds } from "../distant-store.ts";
import { same } from "../parts.ts";
import type { Oracle, Subject } from "../subject.ts";
import { isDistinct, isOk, lastReads, mayPrecede, requestsOf, sorted } from "./operations.ts";

/** Without `fifo`, the elements are a bag, and a dequeue of unknown outcome leaves a credit for one missing element. */
function queue(fifo: boolean): Oracle {
  const step = (elements: number[], { f, type, input, output }: Operation): number[] | undefined => {
    if (f === "enqueue") return [...elements, Number(input)];
    if (f === "browse") return same(output, elements) ? elements : undefined;
    return type !== "ok" || output === elements[0] ? elements.slice(1) : undefined;
  };
  const isFifo = (load: readonly Operation[], browse: Operation): boolean => {
    // Elements that are left over went in in the order in which they are shown. That keeps the search short.
    const place = ({ f, input }: Operation): number =>
      f === "enqueue" ? [browse.output].flat().indexOf(input) : -1;
    const precedes = (a: Operation, b: Operation): boolean =>
      inRealTime(a, b) || (place(a) >= 0 && place(a) < place(b));
    return someOrder({ client: [...load, browse] }, [], step, precedes);
  };
  const isBag = (all: readonly Operation[], browse: Operation): boolean => {
    const takings = [...all.filter(({ f, type }) => f === "dequeue" && type === "ok"), browse];
    const taken = takings.flatMap(({ output }) => [output].flat());
    const enqueues = all.filter(({ f }) => f === "enqueue");
    const missing = enqueues.filter((each) => isOk(each) && !taken.includes(each.input));
    return (
      isDistinct(taken) &&
      takings.every((by) =>
        [by.output]
          .flat()
          .every((element) => enqueues.some((each) => each.input === element && mayPrecede(each, by))),
      ) &&
      missing.length <= all.filter(({ f, type }) => f === "dequeue" && type === "info").length
    );
  };
  // Dequeues that return null have their own rule.
  const checked = (history: History): Operation[] =>
    requestsOf(history).filter(({ f, output }) => f !== "dequeue" || output !== null);
  return {
    isLegal(history) {
      const all = checked(history);
      const load = all.filter(({ f }) => f !== "browse");
      if (fifo && hasFalseEmpty(requestsOf(history))) return false;
      return lastReads(history, "browse").every((browse) =>
        fifo ? isFifo(load, browse) : isBag(load, browse),
      );
    },
    isPossible: (history) => lastReads(history, "browse").length > 0,
  };
}

/** Whether a dequeue returned null while more elements waited than other dequeues may have hidden. */
function hasFalseEmpty(all: readonly Operation[]): boolean {
  const dequeues = all.filter(({ f }) => f === "dequeue");
  const waits = (enqueue: Operation, empty: Operation): boolean => {
    const finders = all.filter(
      (by) => by.f !== "enqueue" && isOk(by) && [by.output].flat().includes(enqueue.input),
    );
    return (
      inRealTime(enqueue, empty) &&
      finders.some((by) => inRealTime(empty, by)) &&
      finders.every((by) => by.f === "browse" || inRealTime(empty, by))
    );
  };
  return dequeues
    .filter((each) => isOk(each) && each.output === null)
    .some((empty) => {
      const waiting = all.filter((each) => each.f === "enqueue" && isOk(each) && waits(each, empty));
      const hiding = dequeues.filter(
        ({ type, invokeIndex, completeIndex }) =>
          invokeIndex < empty.completeIndex &&
          (type === "info" || (type === "fail" && completeIndex > empty.invokeIndex)),
      );
      return waiting.length > hiding.length;
    });
}

/** The operation of the same client before this one. */
function previous({ client }: History, { process, invokeIndex }: Operation): Operation | undefined {
  return client.findLast((each) => each.process === process && each.invokeIndex < invokeIndex);
}

function ackQueue(confirmsAcks: boolean): Oracle {
  return {
    isLegal(history) {
      const enqueues = history.byFunction("enqueue");
      const acksOf = (element: unknown): Operation[] =>
        history
          .byFunction("ack")
          .filter((ack) => ack.type !== "fail" && previous(history, ack)?.output === element);
      const deliveries = history.byFunction("dequeue").filter(({ output }) => typeof output === "number");
      return (
        enqueues.filter(isOk).every(({ input }) => acksOf(input).length > 0) &&
        deliveries.every((by) => enqueues.some((each) => each.input === by.output && mayPrecede(each, by))) &&
        !(confirmsAcks && deliveries.some((by) => acksOf(by.output).some((ack) => inRealTime(ack, by))))
      );
    },
    isPossible: (history) =>
      history.byFunction("ack").every((ack) => typeof previous(history, ack)?.output === "number"),
  };
}

/** A message at its offset, as the result of `by` shows it. */
interface Entry {
  readonly key: string;
  readonly offset: number;
  readonly message: number;
  readonly by: Operation;
}

function entriesOf(by: Operation): Entry[] {
  const [[f, ...rest]] = (Array.isArray(by.output) ? by.output : [[]]) as [unknown[]];
  const logs = (f === "send" ? { [String(rest[0])]: [rest[1]] } : (rest[0] ?? {})) as Record<
    string,
    [number, number][]
  >;
  return Object.entries(logs).flatMap(([key, pairs]) =>
    pairs.map(([offset, message]) => ({ key, offset, message, by })),
  );
}

/** Each key is one log. Every consumer goes through it in order without a gap, and the final consumers reach its end. */
const log: Oracle = {
  isLegal(history) {
    const sends = requestsOf(history).filter(({ f }) => f === "send");
    const acknowledged = sends.flatMap(entriesOf);
    const known = history.client.flatMap(entriesOf);
    const pairsIn = (entries: readonly Entry[]): [Entry, Entry][] =>
      entries.flatMap((a) => entries.filter(({ key }) => key === a.key).map((b): [Entry, Entry] => [a, b]));
    const finals = lastReads(history, "assign");
    const isConsumed = (assign: Operation): boolean => {
      const later = history.client.filter(
        (each) => each.process === assign.process && inRealTime(assign, each) && isOk(each),
      );
      const next = later.find(({ f }) => f === "assign")?.invokeIndex ?? Infinity;
      const polled = later
        .filter(({ f, invokeIndex }) => f === "poll" && invokeIndex < next)
        .flatMap(entriesOf);
      return Object.entries(assign.output as Record<string, number>).every(([key, start]) => {
        const offsetsIn = (entries: readonly Entry[]): number[] =>
          entries.filter((each) => each.key === key).map(({ offset }) => offset);
        const end = Math.max(...offsetsIn(polled), ...offsetsIn(finals.includes(assign) ? acknowledged : []));
        const due = sorted(new Set(offsetsIn(known))).filter((offset) => start <= offset && offset <= end);
        const commits = history.byFunction("commit").filter((each) => mayPrecede(each, assign));
        return (
          same(offsetsIn(polled), due) &&
          (start === 0 || commits.some(({ input }) => start <= Object(input)[key] + 1))
        );
      });
    };
    return (
      known.every(({ key, message, by }) =>
        sends.some((send) => same(send.input, [["send", key, message]]) && mayPrecede(send, by)),
      ) &&
      pairsIn(known).every(([a, b]) => (a.offset === b.offset) === (a.message === b.message)) &&
      pairsIn(acknowledged).every(([a, b]) => !inRealTime(a.by, b.by) || a.offset < b.offset) &&
      history.byFunction("assign").filter(isOk).every(isConsumed)
    );
  },
  // The client itself sets the offsets of a consumer that starts from the beginning, and polls only after an `assign`.
  // The client also copies the message of a send into its result.
  isPossible: (history) =>
    history.client.every((each) => {
      const request = each.f === "repeat" ? Object(each.input).value : each.input;
      return (
        each.f === "poll" ||
        entriesOf(each).every(({ key, message }) => same(request, [["send", key, message]]))
      );
    }) &&
    history.byFunction("assign").every(({ type, input, output, process, invokeIndex }) => {
      const { keys, from } = input as { keys: string[]; from: string };
      if (type !== "ok")
        return (
          history.client.find(
            (each) => each.process === process && each.invokeIndex > invokeIndex && each.f !== "send",
          )?.f !== "poll"
        );
      const offsets = Object.entries(output as object);
      return (
        same(offsets.map(([key]) => key).sort(), keys.toSorted()) &&
        (from === "committed" || offsets.every(([, offset]) => offset === 0))
      );
    }),
};

/** The workload `log` also bounds the lag of polls. A fault may excuse a longer lag. */
function timelyLog(settleMs: number): Oracle {
  const lags = (history: History): boolean => {
    const polls = history.byFunction("poll").filter(isOk);
    const polled = polls.flatMap(entriesOf);
    const sent = requestsOf(history)
      .filter(({ f }) => f === "send")
      .flatMap(entriesOf);
    return polls.some((poll) => {
      const own = history.client.filter(
        (each) => each.process === poll.process && isOk(each) && each.invokeIndex <= poll.invokeIndex,
      );
      const since = own.slice(own.findLastIndex(({ f }) => f === "assign")).filter(({ f }) => f === "poll");
      return sent.some(
        ({ key, offset, message, by }) =>
          poll.invokeTime - by.completeTime > settleMs * 1e6 &&
          polled.some((each) => each.message === message) &&
          since
            .flatMap(entriesOf)
            .every((each) => each.key !== key || (each.by !== poll && each.offset < offset)),
      );
    });
  };
  return {
    ...log,
    isLegal: (history, plan) => log.isLegal(history, plan) && (plan.faults.length > 0 || !lags(history)),
    mustPass: (history) => !lags(history),
  };
}

export const queues: readonly Subject[] = [
  ...[true, false].flatMap((flag) => [
    {
      workload: "queue",
      client: "queue",
      options: { fifo: flag, enqueues: 0.7 },
      registry: flag ? distantStore : storeWithIds,
      oracle: queue(flag),
    },
    {
      workload: "ack-queue",
      client: "ack-queue",
      options: { confirmsAcks: flag, redeliveryMs: 100 },
      registry: distantStore,
      oracle: ackQueue(flag),
    },
  ]),
  { workload: "queue", client: "etcd", options: { enqueues: 0.7 }, oracle: queue(true) },
  {
    workload: "log",
    client: "log",
    options: { keys: 2, settleMs: 100 },
    registry: distantStore,
    oracle: timelyLog(100),
  },
  {
    workload: "log",
    client: "log",
    options: { repeats: 0.5 },
    registry: storeWithIds,
    oracle: timelyLog(2_000),
  },
  {
    workload: "kafka",
    client: "maelstrom",
    options: { keys: 2 },
    plan: { duration: 2 },
    registry: distantStore,
    oracle: log,
  },
];
