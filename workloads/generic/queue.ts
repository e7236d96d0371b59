/** Enqueues unique elements and dequeues them; at the end, what is left is read or taken out. */
import { z } from "zod";
import { withEmptyDequeues } from "../../checkers/collections/empty-dequeues.ts";
import { queue as fifoChecker } from "../../checkers/collections/queue.ts";
import { type QueueSignature, totalQueue, unorderedQueue } from "../../checkers/collections/total-queue.ts";
import { type Precondition, requiring } from "../../checkers/preconditions.ts";
import { isDefinite } from "../../core/client.ts";
import { concurrencyLimit, phases } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { share } from "../../core/plan/bounds.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { describeFailure, integerOrNull, returned, returnedIntegers } from "../client-errors.ts";
import { type ClientWorkload, completed, lacking, overClient } from "../client-workload.ts";
import type { QueueClient } from "../clients.ts";
import type { SystemConnection } from "../connection.ts";
import { deferred } from "../deferred.ts";
import { FINAL_ATTEMPTS, finalRead, onEachReplica, persisting } from "../final-reads.ts";
import { NEW_NUMBER, whole } from "../functions.ts";
import { parseOptions } from "../options.ts";
import { repeatOptions, withRequestIds } from "../repeats/workload.ts";
import { stateful } from "../stateful.ts";

export const queueOptions = {
  enqueues: share.default(0.5).describe("share of the operations that enqueue"),
};
const TWO_ELEMENTS: Precondition = {
  what: "queue order",
  why: "fewer than two elements were enqueued",
  remedy: "enqueue a second element",
  isListed: true,
  isMet: (history) => history.byFunction("enqueue").filter(({ type }) => type !== "fail").length > 1,
};

const Options = z.strictObject({
  ...queueOptions,
  fifo: z.boolean().default(true).describe("check the order, besides losses and duplicates"),
  ...repeatOptions,
});

const BROWSE = { f: "browse", value: null } as const;

export const genericQueue: WorkloadFactory<SystemConnection<QueueClient>> = {
  name: "queue",
  summary: "enqueues and dequeues unique elements: what goes in comes out once, oldest first",
  client: "queue",
  probe: (connection) => connection.probe((client) => client.browse?.()),
  swarm: { options: { enqueues: [0.3, 0.5, 0.7] } },
  create(run) {
    const options = parseOptions("queue", Options, run.options);
    const workload = queueWorkload(options, run.nodes.length);
    return overClient(withRequestIds(workload, run, { ...options, positions: { enqueue: 1 } }));
  },
};

export function queueWorkload(
  { enqueues, fifo }: Pick<z.infer<typeof Options>, "enqueues" | "fifo">,
  replicas = 1,
): ClientWorkload<QueueSignature, QueueClient> {
  let browses = true;
  let enqueued = 0;
  return {
    name: "queue",
    functions: () => ({
      enqueue: NEW_NUMBER,
      browse: { isRead: true, result: z.array(whole) },
      dequeue: { result: whole.nullable() },
      drain: { result: z.array(whole) },
    }),
    generator: stateful<QueueSignature, number>(0, {
      draw: (next, _thread, random) =>
        random.chance(enqueues)
          ? { call: { f: "enqueue", value: next }, memory: next + 1 }
          : { call: { f: "dequeue", value: null }, memory: next },
    }),
    // Browsing takes nothing, so that nothing is lost with its response.
    final: deferred(() => {
      if (browses && replicas > 1) return onEachReplica<QueueSignature>(replicas, [BROWSE]);
      return concurrencyLimit(1, browses ? finalRead<QueueSignature>(BROWSE) : draining(enqueued));
    }),
    probes: () => [
      { f: "enqueue", isRead: false, isUnconditional: true, draw: (value) => ({ value }) },
      { f: "dequeue", isRead: false },
    ],
    checkers: fifo
      ? [totalQueue, requiring(withEmptyDequeues(fifoChecker, true), TWO_ELEMENTS)]
      : [withEmptyDequeues(unorderedQueue, false)],
    setup(client) {
      browses = client.browse !== undefined;
      return client.setup?.();
    },
    handlers: (connection) => ({
      enqueue(element) {
        enqueued++;
        return connection.write((client) => completed(client.enqueue(Number(element))));
      },
      dequeue: () => connection.write(dequeue),
      drain: () => connection.write((client) => drain(client, enqueued)),
      async browse() {
        if (!browses) throw lacking("browse");
        return connection.read(async (client) => returnedIntegers("browse", await client.browse?.()));
      },
    }),
  };
}

async function dequeue(client: QueueClient): Promise<number | null> {
  return returned("dequeue", await client.dequeue(), integerOrNull);
}

/** Single dequeues first: a drain has one timeout for all elements, and one of unknown outcome excuses any loss. */
function draining(enqueued: number): OpGenerator<QueueSignature> {
  const dequeues = persisting<QueueSignature, number>(enqueued, {
    attempts: FINAL_ATTEMPTS,
    call: (left) => (left > 0 ? { f: "dequeue", value: null } : undefined),
    after: (left, { value }) => (value === null ? 0 : left - 1),
  });
  return phases(dequeues, finalRead<QueueSignature>({ f: "drain", value: null }));
}

/** Stops at more elements than were enqueued, which is an anomaly already. */
async function drain(client: QueueClient, enqueued: number): Promise<number[]> {
  const taken: number[] = [];
  try {
    while (taken.length <= enqueued) {
      const element = await dequeue(client);
      if (element === null) break;
      taken.push(element);
    }
    return taken;
  } catch (error) {
    throw taken.length > 0 && isDefinite(error) ? new Error(describeFailure(error)) : error;
  }
}
