/** Sends unique messages to logs and polls them by offset; at the end, each node's consumer reads the logs whole. */
import { z } from "zod";
import { kafkaWithoutEnds } from "../../checkers/collections/kafka.ts";
import type { ConsumerSignature, Messages } from "../../checkers/collections/offsets.ts";
import { withPollLag } from "../../checkers/collections/poll-lag.ts";
import { USUAL_PATIENCE } from "../../checkers/convergence/replicas.ts";
import { withSameOffsets } from "../../checkers/repeats/same-offsets.ts";
import type { Checker } from "../../core/checker.ts";
import type { Handlers } from "../../core/client.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { eachThread, onThreads } from "../../core/generator/threads.ts";
import type { Call, Process } from "../../core/history/op.ts";
import { between, int, share } from "../../core/plan/bounds.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { type Expected, isInteger, returned } from "../client-errors.ts";
import { type ClientWorkload, overClient } from "../client-workload.ts";
import type { LogClient } from "../clients.ts";
import type { Connection, SystemConnection } from "../connection.ts";
import { FINAL_ATTEMPTS } from "../final-reads.ts";
import { consumerFunctions } from "../functions.ts";
import { parseOptions, settlingMs } from "../options.ts";
import { comparingLogs, lastOffsets, POLL, readWhole } from "../polls.ts";
import { repeatOptions, withRequestIds } from "../repeats/workload.ts";
import { stateful } from "../stateful.ts";
import { STABLE } from "./consistency.ts";

const Options = z.strictObject({
  keys: int(1, 100).default(1).describe("how many logs there are, named k0, k1, …"),
  sends: share.default(0.5).describe("share of the operations that send"),
  settleMs: between(0, 600_000)
    .default(2_000)
    .describe("how long a poll may lag behind a send; after a fault, it may lag for 30 s more"),
  ...repeatOptions,
});

type Entries = Messages[string];

const offset: Expected<number> = {
  description: "the message's offset, an integer from 0",
  matches: (value): value is number => isInteger(value) && value >= 0,
};
const entries: Expected<Entries> = {
  description: "an array of [offset, message], both integers",
  matches: (value): value is Entries =>
    Array.isArray(value) &&
    value.every((pair) => Array.isArray(pair) && offset.matches(pair[0]) && isInteger(pair[1])),
};

export const genericLog: WorkloadFactory<SystemConnection<LogClient>> = {
  name: "log",
  summary: "sends to a log and polls it by offset: no message is lost, skipped or moved",
  client: "log",
  probe: (connection) => connection.probe((client) => client.poll(0, "k0")),
  swarm: { options: { sends: [0.5, 0.9] } },
  create(run) {
    const options = parseOptions("log", Options, run.options);
    const settleMs = settlingMs(run, options.settleMs);
    const settle = Math.round(settleMs * MILLISECOND);
    const keys = Array.from({ length: options.keys }, (_, i) => `k${i}`);
    const assign: Call<ConsumerSignature> = { f: "assign", value: { keys, from: "beginning" } };
    const whole = readWhole(keys, FINAL_ATTEMPTS);
    const workload: ClientWorkload<ConsumerSignature, LogClient> = {
      name: "log",
      functions: () => consumerFunctions("k0", z.enum(keys)),
      generator: sendsAndPolls(keys, options.sends, assign),
      ...comparingLogs(
        {
          within: Math.max(settle, USUAL_PATIENCE.within),
          stable: Math.max(settle, STABLE),
          delay: 0,
          option: "settleMs",
        },
        () => onThreads((thread) => thread >= 0 && thread < run.nodes.length, eachThread(whole)),
        (wholeLog) => [
          withPollLag(wholeLog, settle),
          kafkaWithoutEnds as unknown as Checker<ConsumerSignature>,
        ],
      ),
      probes: () => [
        {
          f: "send",
          isRead: false,
          isUnconditional: true,
          draw: (serial) => ({ value: [["send", "k0", serial]] }),
        },
      ],
      // A poll needs an `assign`, which makes the same request.
      sessionProbes: [{ f: "assign", isRead: true, play: (send) => send(assign) }],
      setup: (client) => client.setup?.(keys),
      handlers(connection, _, { clock }) {
        return consumer(connection, () => {
          const until = clock.monotonic() + run.timeout / 4;
          return () => clock.monotonic() < until;
        });
      },
    };
    const repeating = withRequestIds(workload, run, { ...options, positions: { send: 2 } });
    const remembered = Math.round(options.repeatWithinMs * MILLISECOND);
    const checkers = repeating.checkers.map((each) =>
      each.name === kafkaWithoutEnds.name ? withSameOffsets(each, remembered) : each,
    );
    return overClient({ ...repeating, checkers });
  },
};

function sendsAndPolls(
  keys: readonly string[],
  sends: number,
  assign: Call<ConsumerSignature>,
): OpGenerator<ConsumerSignature> {
  return stateful<ConsumerSignature, { readonly next: number; readonly consumers: readonly Process[] }>(
    { next: 0, consumers: [] },
    {
      draw(memory, thread, random, context) {
        const { next, consumers } = memory;
        if (random.chance(sends))
          return {
            call: { f: "send", value: [["send", random.pick(keys), next]] },
            memory: { next: next + 1, consumers },
          };
        return { call: consumers.includes(context.process(thread)) ? POLL : assign, memory };
      },
      learn: (memory, { f, type, process }) =>
        f === "assign" && type === "ok" ? { ...memory, consumers: [...memory.consumers, process] } : memory,
    },
  );
}

/** A poll asks again until it has so many messages of a key, so that a client may return one at a time. */
const BATCH = 50;

/** `timed` begins a poll, and returns whether it has time for another request. */
function consumer(
  connection: Connection<LogClient>,
  timed: () => () => boolean,
): Handlers<ConsumerSignature> {
  let offsets: { [key: string]: number } = {};
  /** What the request of `assign` has returned. The next poll begins with it, so that it is checked too. */
  let fetched: Messages = {};
  return {
    send: ([[, key, message]]) =>
      connection.write(async (client) => {
        const at = returned("send", await client.send(message, key), offset);
        return [["send", key, [at, message]]] as const;
      }),
    async assign({ keys }) {
      const start = Object.fromEntries(keys.map((key) => [key, 0]));
      // It asks the node, since a success counts as a sign that the node serves.
      const key = keys[0] ?? "k0";
      const outcome = await connection.read((client) => pollOnce(client, key, 0));
      if (outcome.type !== "ok") return outcome;
      [offsets, fetched] = [{ ...start }, { [key]: outcome.value }];
      return { type: "ok", value: start };
    },
    async poll() {
      const outcome = await connection.read(async (client) => {
        const hasTime = timed();
        const messages: { [key: string]: Entries } = {};
        for (const [key, from] of Object.entries(offsets)) {
          const batch = await batchOf(client, key, from, fetched[key] ?? [], hasTime);
          if (batch.length > 0) messages[key] = batch;
        }
        return [["poll", messages]] as const;
      });
      if (outcome.type !== "ok") return outcome;
      fetched = {};
      for (const [key, last] of Object.entries(lastOffsets(outcome.value[0][1])))
        offsets[key] = Math.max(offsets[key] ?? 0, last + 1);
      return outcome;
    },
    commit: async () => ({ type: "fail", error: "this workload commits no offsets" }),
  };
}

async function pollOnce(client: LogClient, key: string, from: number): Promise<Entries> {
  return returned("poll", await client.poll(from, key), entries).map(([at, message]) => [at, message]);
}

async function batchOf(
  client: LogClient,
  key: string,
  first: number,
  fetched: Entries,
  hasTime: () => boolean,
): Promise<Entries> {
  const batch = [...fetched];
  for (let from = (batch.at(-1)?.[0] ?? first - 1) + 1; ;) {
    for (const entry of await pollOnce(client, key, from)) batch.push(entry);
    const [last = -1] = batch.at(-1) ?? [];
    if (last < from || batch.length >= BATCH || !hasTime()) return batch;
    from = last + 1;
  }
}
