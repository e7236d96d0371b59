/** Clients cache one znode, and renew the cache when its one-shot watch has fired. Others write it. */

import { z } from "zod";
import type { Client } from "../../../core/client.ts";
import { type Noter, noter } from "../../../core/cluster/client-notes.ts";
import { MILLISECOND, type Runtime } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { durableRegisters } from "../../../workloads/durable-registers.ts";
import { parseOptions } from "../../../workloads/options.ts";
import { stateful } from "../../../workloads/stateful.ts";
import { CurrentSession, ensure, type Server } from "../client/server.ts";
import type { Session, Znode } from "../client/session.ts";
import { CLIENT, reading, writing } from "./outcome.ts";
import { settleOption } from "./settle.ts";
import { type WatchSignature, znodeWatch } from "./watch-checker.ts";

const Options = z.strictObject({
  writes: z.number().min(0).max(1).default(0.3).describe("share of the operations that write"),
  rearm: z
    .enum(["with-read", "after-read"])
    .default("with-read")
    .describe("when the next watch is set; `after-read`, when the value was handled, is a bug"),
  handleMs: z.number().min(0).max(10_000).default(20).describe("how long a client takes to handle a value"),
  settleMs: settleOption,
});
type Options = z.infer<typeof Options>;

const PATH = "/watched";

export const watch: WorkloadFactory<Server> = {
  name: "watch",
  summary: "caches a znode by one-shot watches: a change is notified once, before it can be read",
  client: CLIENT,
  swarm: { options: { writes: [0.1, 0.3], handleMs: [0, 20] } },
  create(run) {
    const asked = parseOptions("watch", Options, run.options);
    const durable = durableRegisters<WatchSignature>(
      run,
      { f: "compare", value: null },
      ({ f, output }) =>
        f === "write" ? { writes: output?.version } : { reads: output && (output.current || null) },
      { isGrowing: true, settleMs: asked.settleMs },
    );
    return untyped<WatchSignature, Server>({
      name: "watch",
      functions: () => ({
        write: { argument: z.int(), draw: (serial) => serial },
        compare: { isRead: true },
      }),
      generator: stateful<WatchSignature, number>(1, {
        draw: (next, _thread, random) =>
          random.chance(asked.writes)
            ? { call: { f: "write", value: next }, memory: next + 1 }
            : { call: { f: "compare", value: null }, memory: next },
      }),
      ...durable,
      checkers: [znodeWatch, ...durable.checkers],
      setup: (server) => ensure(server, [PATH]),
      open: (server, process, runtime) => open(server, runtime, asked, noter(runtime, process)),
    });
  },
};

function open(
  server: Server,
  runtime: Runtime,
  { rearm, handleMs }: Options,
  note: Noter,
): Client<WatchSignature> {
  const current = new CurrentSession(server);
  /** Until its watch is seen to have fired. Watches go with their connection. */
  let cache: { readonly session: Session; readonly znode: Znode } | undefined;

  async function fill(session: Session): Promise<Znode> {
    const znode = await session.get(PATH, rearm === "with-read");
    note({ did: "cache", revision: znode.version });
    await wait(runtime, Math.round(handleMs * MILLISECOND));
    if (rearm === "after-read") {
      const { version } = await session.get(PATH, true);
      note({ did: "watch", revision: znode.version, start: version + 1, head: version });
    }
    return znode;
  }

  return {
    invoke: {
      write: (value) =>
        writing(async () => {
          const { version } = await (await current.get()).set(PATH, String(value));
          return { version };
        }),
      compare: () =>
        reading(async () => {
          const session = await current.get();
          if (cache?.session !== session) cache = { session, znode: await fill(session) };
          const { znode: cached } = cache;
          const now = await session.get(PATH);
          const notifications = now.notifications - cached.notifications;
          if (notifications > 0) cache = undefined;
          return { cached: cached.version, current: now.version, notifications, data: now.data };
        }),
    },
    close: () => current.close(),
  };
}
