/** Logs like Kafka's: clients send to keys, poll them from offsets of their own, commit those, and resume from there. */

import { kafkaWithoutEnds, POLL_LAG } from "../../checkers/collections/kafka.ts";
import {
  type ConsumerSignature,
  type Messages,
  type Offsets,
  offsetsChecker,
} from "../../checkers/collections/offsets.ts";
import { omitting } from "../../checkers/omitting.ts";
import type { Checker } from "../../core/checker.ts";
import type { Handlers } from "../../core/client.ts";
import { concat } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Process } from "../../core/history/op.ts";
import { int } from "../../core/plan/bounds.ts";
import { consumerFunctions, word } from "../functions.ts";
import { comparingLogs, lastOffsets, POLL, readWhole } from "../polls.ts";
import { stateful } from "../stateful.ts";
import {
  acknowledged,
  type Body,
  field,
  integer,
  list,
  type MaelstromClient,
  object,
  readOnly,
  WrongReply,
} from "./client.ts";
import { ATTEMPTS, type Load, maelstromWorkload, onEachNode, patienceOf, settleMs } from "./workload.ts";

const kafkaOptions = {
  keys: int(1, 1000).default(4).describe("keys in use at a time"),
  writesPerKey: int(1, 1_000_000).default(16).describe("sends to a key before it is replaced"),
  settleMs,
};

/** Share of a consumer's turns in which it takes up the keys that are in use now. */
const REASSIGNS = 0.15;
/** Keys of one final poll. */
const DRAINED = 8;

export const kafka = maelstromWorkload(
  { name: "kafka", summary: "logs with offsets: no message is lost, skipped or moved" },
  kafkaOptions,
  (options, { nodes }): Load<ConsumerSignature> => ({
    functions: () => consumerFunctions("0", word),
    generator: sendsAndPolls(options.keys, options.writesPerKey),
    ...comparingLogs(
      patienceOf(options.settleMs),
      (keys) => onEachNode(nodes, drainOf(keys)),
      (wholeLog) => [
        kafkaWithoutEnds as unknown as Checker<ConsumerSignature>,
        offsetsChecker,
        omitting(wholeLog, POLL_LAG),
      ],
      true,
    ),
    handlers: consumer,
  }),
);

interface Memory {
  readonly slots: readonly { readonly key: number; readonly sends: number }[];
  /** The next message. */
  readonly message: number;
  /** Processes that have keys assigned, each with what it has polled and not committed. */
  readonly consumers: ReadonlyMap<Process, Offsets>;
}

function sendsAndPolls(keys: number, writesPerKey: number): OpGenerator<ConsumerSignature> {
  const slots = Array.from({ length: keys }, (_, key) => ({ key, sends: 0 }));
  const withConsumer = (memory: Memory, process: Process, polled: Offsets): Memory => ({
    ...memory,
    consumers: new Map(memory.consumers).set(process, polled),
  });
  return stateful<ConsumerSignature, Memory>(
    { slots, message: 1, consumers: new Map() },
    {
      draw(memory, thread, random, context) {
        const process = context.process(thread);
        const polled = memory.consumers.get(process);
        if (polled !== undefined && Object.keys(polled).length > 0)
          return { call: { f: "commit", value: polled }, memory: withConsumer(memory, process, {}) };
        if (random.chance(0.5)) {
          const i = random.below(keys);
          const { key, sends } = memory.slots[i] as Memory["slots"][number];
          const slot = sends + 1 < writesPerKey ? { key, sends: sends + 1 } : { key: key + keys, sends: 0 };
          return {
            call: { f: "send", value: [["send", String(key), memory.message]] },
            memory: { ...memory, slots: memory.slots.with(i, slot), message: memory.message + 1 },
          };
        }
        if (polled !== undefined && !random.chance(REASSIGNS)) return { call: POLL, memory };
        const chosen = random.shuffle(memory.slots).slice(0, random.between(1, Math.min(keys, DRAINED)));
        const from = random.pick(["committed", "beginning"] as const);
        return { call: { f: "assign", value: { keys: chosen.map(({ key }) => String(key)), from } }, memory };
      },
      learn(memory, event) {
        if (event.type !== "ok") return memory;
        if (event.f === "assign") return withConsumer(memory, event.process, {});
        return event.f === "poll"
          ? withConsumer(memory, event.process, lastOffsets(event.value[0][1]))
          : memory;
      },
    },
  );
}

/** Reads every key from its beginning, a few keys at a time. */
function drainOf(keys: readonly string[]): OpGenerator<ConsumerSignature> {
  return concat(
    ...Array.from({ length: Math.ceil(keys.length / DRAINED) }, (_, i) =>
      readWhole(keys.slice(i * DRAINED, (i + 1) * DRAINED), ATTEMPTS),
    ),
  );
}

function consumer(client: MaelstromClient): Handlers<ConsumerSignature> {
  let offsets: { [key: string]: number } = {};
  return {
    send([[, key, msg]]) {
      return client.request({ type: "send", key, msg }, (reply) => {
        const offset = offsetOf(field(reply, "offset"), '"offset"');
        return [["send", key, [offset, msg]]] as const;
      });
    },
    poll: () =>
      readOnly(
        client.request({ type: "poll", offsets }, (reply) => {
          const messages = messagesOf(reply, Object.keys(offsets));
          for (const [key, last] of Object.entries(lastOffsets(messages)))
            offsets[key] = Math.max(offsets[key] ?? 0, last + 1);
          return [["poll", messages]] as const;
        }),
      ),
    commit: (polled) => client.request({ type: "commit_offsets", offsets: polled }, acknowledged),
    assign: ({ keys, from }) =>
      readOnly(
        client.request({ type: "list_committed_offsets", keys }, (reply) => {
          const listed = object(field(reply, "offsets"), '"offsets"');
          const start = (key: string): number =>
            Math.max(0, integer(listed[key] ?? 0, 'each value of "offsets"'));
          offsets = Object.fromEntries(keys.map((key) => [key, from === "committed" ? start(key) : 0]));
          return { ...offsets };
        }),
      ),
  };
}

/** A consumer begins at 0, and would never see what is before. */
function offsetOf(value: Body[string] | undefined, what: string): number {
  const offset = integer(value, what);
  if (offset < 0) throw new WrongReply(`has a negative number as ${what}`);
  return offset;
}

/** Only those of `keys` that have messages. */
function messagesOf(reply: Body, keys: readonly string[]): Messages {
  const msgs = object(field(reply, "msgs"), '"msgs"');
  const entries = keys.map((key) => {
    const pairs = list(msgs[key] ?? null, 'each value of "msgs"').map((pair) => {
      const [offset, message] = list(pair, "each [offset, msg]");
      return [
        offsetOf(offset, "the offset of each [offset, msg]"),
        integer(message, "the msg of each [offset, msg]"),
      ] as const;
    });
    return [key, pairs] as const;
  });
  return Object.fromEntries(entries.filter(([, pairs]) => pairs.length > 0));
}
