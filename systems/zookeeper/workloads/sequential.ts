/** Writes and local reads of a few znodes, each with the zxid of the version that it made or saw. */

import { z } from "zod";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { durableRegisters } from "../../../workloads/durable-registers.ts";
import { parseOptions } from "../../../workloads/options.ts";
import { stateful } from "../../../workloads/stateful.ts";
import { CurrentSession, ensure, type Server } from "../client/server.ts";
import { CLIENT, reading, writing } from "./outcome.ts";
import { orderedSequential, type SequentialSignature } from "./sequential-checker.ts";
import { settleOption } from "./settle.ts";

const Options = z.strictObject({
  keys: z.number().int().min(1).max(100).default(3).describe("number of znodes"),
  reads: z.number().min(0).max(1).default(0.7).describe("share of the operations that read"),
  settleMs: settleOption,
});

export const sequential: WorkloadFactory<Server> = {
  name: "sequential",
  summary: "writes znodes and reads them locally: writes are linearizable, reads sequentially consistent",
  client: CLIENT,
  swarm: { options: { keys: [1, 3] } },
  create(run) {
    const { keys, reads, settleMs } = parseOptions("sequential", Options, run.options);
    const names = Array.from({ length: keys }, (_, i) => `k${i}`);
    const durable = durableRegisters<SequentialSignature>(
      run,
      { f: "read", value: null },
      ({ f, input, output }) => (f === "write" ? { writes: input } : { reads: output?.value }),
      { settleMs },
    );
    return untyped<SequentialSignature, Server>({
      name: "sequential",
      functions: () => ({
        write: {
          key: "k0",
          keys: z.enum(names),
          argument: z.int(),
          draw: (serial) => serial,
          unique: (value) => [value],
        },
        read: {
          key: "k0",
          keys: z.enum(names),
          isRead: true,
          result: z.int().nullable(),
          resultOf: ({ value }) => value,
        },
      }),
      generator: stateful<SequentialSignature, number>(1, {
        draw(next, _thread, random) {
          const key = random.pick(names);
          return random.chance(reads)
            ? { call: { f: "read", value: null, key }, memory: next }
            : { call: { f: "write", value: next, key }, memory: next + 1 };
        },
      }),
      ...durable,
      checkers: [orderedSequential, ...durable.checkers],
      setup: (server) =>
        ensure(
          server,
          names.map((name) => `/${name}`),
        ),
      open(server) {
        // A process outlives its session, but stays with its server, which serves again only once it has caught up.
        const current = new CurrentSession(server);
        return {
          invoke: {
            write: (value, { key }) =>
              writing(async () => {
                const { zxid } = await (await current.get()).set(`/${key}`, String(value));
                return { zxid };
              }),
            read: (_, { key }) =>
              reading(async () => {
                const { data, zxid } = await (await current.get()).get(`/${key}`);
                return { value: data === "" ? null : Number(data), zxid };
              }),
          },
          close: () => current.close(),
        };
      },
    });
  },
};
