/** Enqueues unique elements. Consumers acknowledge most of what they dequeue, and abandon the rest with their connection. */
import { z } from "zod";
import {
  type AckQueueSignature,
  awaitsRedelivery,
  redeliveryChecker,
  untilAcksAreFinal,
} from "../../checkers/collections/redelivery.ts";
import { DefiniteError, type Handlers } from "../../core/client.ts";
import { once } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { eachThread, onThreads } from "../../core/generator/threads.ts";
import type { History } from "../../core/history/history.ts";
import type { Process } from "../../core/history/op.ts";
import { between, share } from "../../core/plan/bounds.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { ReadBack, WorkloadFactory } from "../../core/workload.ts";
import { integerOrNull, returned } from "../client-errors.ts";
import { completed, overClient } from "../client-workload.ts";
import type { AckQueueClient } from "../clients.ts";
import type { Connection, SystemConnection } from "../connection.ts";
import { FINAL_ATTEMPTS, settled } from "../final-reads.ts";
import { NEW_NUMBER, whole } from "../functions.ts";
import { parseOptions } from "../options.ts";
import { inStages } from "../read-back.ts";
import { stateful } from "../stateful.ts";
import { queueOptions } from "./queue.ts";

const Options = z.strictObject({
  ...queueOptions,
  abandons: share.default(0.1).describe("share of the deliveries whose consumer disconnects without an ack"),
  redeliveryMs: between(0, 600_000)
    .default(60_000)
    .describe("how long the queue may take to deliver an element again; a loss shows after that"),
  confirmsAcks: z
    .boolean()
    .default(false)
    .describe(
      "`ack` waits for a confirmation, so the element must not come again; the run waits `redeliveryMs` to see that",
    ),
});

/** The pauses between the drains that wait for a redelivery double, up to a quarter of the time that it may take. */
const FIRST_PAUSE_MS = 250;
const MOST_DRAINS = 25;
/** The drain after a wait may acknowledge an element whose earlier ack had no response, which takes another wait. */
const MOST_WAITS = 2;

export const genericAckQueue: WorkloadFactory<SystemConnection<AckQueueClient>> = {
  name: "ack-queue",
  summary: "enqueues, dequeues and acknowledges: an element is delivered until it is acknowledged",
  client: "ack-queue",
  // No method of such a queue leaves it as it was.
  probe: (connection) => connection.probe(() => undefined),
  swarm: { options: { enqueues: [0.3, 0.5, 0.7], abandons: [0.1, 0.5] } },
  create({ options }) {
    const { enqueues, abandons, redeliveryMs, confirmsAcks } = parseOptions("ack-queue", Options, options);
    const within = Math.round(redeliveryMs * MILLISECOND);
    const awaitOwed: ReadBack<AckQueueSignature> = (history, pass) => {
      if (pass === MOST_DRAINS || (pass > 0 && !awaitsRedelivery(history, within))) return undefined;
      const pause = Math.min(FIRST_PAUSE_MS * (1 << pass), Math.max(FIRST_PAUSE_MS, redeliveryMs / 4));
      return drainAfter(pause, history);
    };
    const awaitAcknowledged: ReadBack<AckQueueSignature> = (history, pass) => {
      const left = pass < MOST_WAITS ? untilAcksAreFinal(history, within) : undefined;
      return left === undefined ? undefined : drainAfter(left / MILLISECOND + FIRST_PAUSE_MS, history);
    };
    return overClient<AckQueueSignature, AckQueueClient>({
      name: "ack-queue",
      functions: () => ({
        enqueue: NEW_NUMBER,
        dequeue: { result: whole.nullable() },
        ack: { result: whole },
        abandon: {},
      }),
      generator: load(enqueues, abandons),
      final: eachThread(once<AckQueueSignature>({ f: "abandon", value: null })),
      readBack: inStages(awaitOwed, confirmsAcks ? awaitAcknowledged : undefined),
      settlesWithin: within,
      probes: () => [
        { f: "enqueue", isRead: false, isUnconditional: true, draw: (value) => ({ value }) },
        { f: "dequeue", isRead: false },
      ],
      sessionProbes: [
        {
          f: "ack",
          isRead: false,
          async play(send, serial) {
            await send({ f: "enqueue", value: serial() });
            const { type, value } = { value: null, ...(await send({ f: "dequeue", value: null })) };
            return type === "ok" && value !== null ? send({ f: "ack", value: null }) : undefined;
          },
        },
      ],
      checkers: [redeliveryChecker({ within, confirmsAcks })],
      setup: (client) => client.setup?.(),
      handlers,
    });
  },
};

function load(enqueues: number, abandons: number): OpGenerator<AckQueueSignature> {
  return stateful<AckQueueSignature, { readonly next: number; readonly holders: readonly Process[] }>(
    { next: 0, holders: [] },
    {
      draw({ next, holders }, thread, random, context) {
        const others = holders.filter((process) => process !== context.process(thread));
        const memory = { next, holders: others };
        if (others.length < holders.length)
          return { call: { f: random.chance(abandons) ? "abandon" : "ack", value: null }, memory };
        return random.chance(enqueues)
          ? { call: { f: "enqueue", value: next }, memory: { ...memory, next: next + 1 } }
          : { call: { f: "dequeue", value: null }, memory };
      },
      learn: (memory, { f, type, value, process }) =>
        f === "dequeue" && type === "ok" && value !== null
          ? { ...memory, holders: [...memory.holders, process] }
          : memory,
    },
  );
}

function drainAfter(ms: number, history: History<AckQueueSignature>): OpGenerator<AckQueueSignature> {
  const most = 2 * history.byFunction("enqueue").length + FINAL_ATTEMPTS;
  return settled(
    ms,
    onThreads((thread) => thread === 0, draining(most)),
  );
}

/** Dequeues and acknowledges until the queue is empty, but at most `most` elements. It is for one thread. */
function draining(most: number): OpGenerator<AckQueueSignature> {
  const start = { left: most, failures: 0, holds: false };
  return stateful<AckQueueSignature, typeof start>(start, {
    draw: (memory) =>
      memory.holds || (memory.left > 0 && memory.failures < FINAL_ATTEMPTS)
        ? { call: { f: memory.holds ? "ack" : "dequeue", value: null }, memory }
        : undefined,
    learn(memory, { f, type, value }) {
      if (type === "invoke" || (f !== "dequeue" && f !== "ack")) return memory;
      if (type !== "ok") return { ...memory, failures: memory.failures + 1, holds: false };
      if (f === "ack") return { ...memory, failures: 0, holds: false };
      return { ...memory, left: value === null ? 0 : memory.left - 1, holds: value !== null };
    },
  });
}

/** A shrunk run may have lost an operation: a client still holds at most one element, and acknowledges only its own. */
function handlers(connection: Connection<AckQueueClient>): Handlers<AckQueueSignature> {
  let held: { readonly client: AckQueueClient; readonly element: number } | undefined;
  const abandon = (): void => {
    held = undefined;
    connection.close();
  };
  return {
    enqueue: (element) => connection.write((client) => completed(client.enqueue(element))),
    dequeue() {
      if (held !== undefined) abandon();
      return connection.write(async (client) => {
        const element = returned("dequeue", await client.dequeue(), integerOrNull);
        if (element !== null) held = { client, element };
        return element;
      });
    },
    async ack() {
      const own = held;
      if (own === undefined) return { type: "fail", error: "not holding an element" };
      held = undefined;
      const outcome = await connection.write(async (client) => {
        if (client !== own.client) throw new DefiniteError("not holding an element");
        await client.ack(own.element);
        return own.element;
      });
      if (outcome.type === "fail") abandon();
      return outcome;
    },
    async abandon() {
      abandon();
      return { type: "ok", value: null };
    },
  };
}
