/** Writes unique values to a few keys, and watches them: each watch gets every write to its key, once and in order. */

import { z } from "zod";
import { watchCheckerFor } from "../../../checkers/watch/checker.ts";
import { STOPPED } from "../../../checkers/watch/signature.ts";
import { LONGEST_SILENCE } from "../../../checkers/watch/silence.ts";
import type { Checker } from "../../../core/checker.ts";
import type { Handlers } from "../../../core/client.ts";
import type { Outcome } from "../../../core/history/op.ts";
import { between, int, share } from "../../../core/plan/bounds.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Omissions } from "../../../core/scope.ts";
import type { WorkloadFactory } from "../../../core/workload.ts";
import { LOOK } from "../../awaited-watches.ts";
import { describeFailure, type Expected, isDefect, isInteger, returned } from "../../client-errors.ts";
import { overClient } from "../../client-workload.ts";
import type { WatchClient } from "../../clients.ts";
import type { Connection, SystemConnection } from "../../connection.ts";
import { watchForm, word } from "../../functions.ts";
import { parseOptions, settlingMs } from "../../options.ts";
import { ending, load, PROBE_VALUES, type Shape, type Signature } from "./generators.ts";
import { linesOf } from "./lines.ts";
import { deliveryProbe } from "./probe.ts";
import { type Gaps, Subscription, type Surroundings } from "./subscription.ts";
import { Writes } from "./writes.ts";

const Options = z.strictObject({
  keys: int(1, 20).default(2).describe("how many keys there are, named k0, k1, …"),
  reconnects: share.default(0.1).describe("share of the looks at a watch after which its client closes it"),
  settleMs: between(0, 600_000)
    .default(LONGEST_SILENCE / MILLISECOND)
    .describe("how long a watch that lacks an acknowledged write may stay silent without a fault"),
  delivery: z
    .enum(["all", "latest"])
    .default("all")
    .describe("`latest` if a watch may skip values on its way to the latest one, as a blocking query does"),
});

/** No watch is on it. */
const PROBE_KEY = "probe";

const revision: Expected<number> = {
  description: "the write's revision, an integer from 1, since the client has `hasRevisions`",
  matches: (value): value is number => isInteger(value) && value > 0,
};

export const genericWatch: WorkloadFactory<SystemConnection<WatchClient>> = {
  name: "watch",
  summary: "writes keys and watches them: no event is lost, repeated or reordered",
  client: "watch",
  // No method of such a client both ends and leaves the store as it was.
  probe: (connection) => connection.probe(() => undefined),
  swarm: { options: { keys: [1, 2], reconnects: [0.02, 0.1, 0.5] } },
  create(run) {
    const options = parseOptions("watch", Options, run.options);
    const writes = new Writes();
    const gaps: Gaps = { isUnconfirmed: false, hasUnknownWrites: false, isUnresumed: true };
    const isLatestOnly = options.delivery === "latest";
    const watchers = new WeakMap<Connection<WatchClient>, Watcher>();
    const shape: Shape = {
      keys: Array.from({ length: options.keys }, (_, i) => `k${i}`),
      reconnects: options.reconnects,
      settle: Math.round(settlingMs(run, options.settleMs) * MILLISECOND),
      writers: Math.min(run.nodes.length, run.concurrency),
      overlaps: () => writes.hasRevisions,
    };
    const workload = overClient<Signature, WatchClient>({
      name: "watch",
      waits: ["watch"],
      functions: () => ({
        put: {
          argument: z.strictObject({
            key: word,
            value: z.string().regex(/^(0|[1-9]\d*)$/, "expected digits in quotes"),
          }),
          draw: (serial) => ({ key: "k0", value: String(serial) }),
        },
        watch: watchForm("k0"),
      }),
      generator: load(shape),
      readBack: ending(shape),
      settlesWithin: 2 * shape.settle,
      probes: () => [
        {
          f: "put",
          isRead: false,
          isUnconditional: true,
          draw: (serial) => ({ value: { key: PROBE_KEY, value: String(PROBE_VALUES + serial) } }),
        },
      ],
      sessionProbes: [deliveryProbe(shape.settle)],
      checkers: [
        watchCheckerFor({ isLatestOnly, longestSilence: shape.settle }) as unknown as Checker<Signature>,
      ],
      setup(client) {
        writes.hasRevisions = client.hasRevisions === true;
        return client.setup?.();
      },
      handlers(connection, _, runtime) {
        const watcher = new Watcher(connection as SystemConnection<WatchClient>, {
          writes,
          gaps,
          runtime,
          isLatestOnly,
        });
        watchers.set(connection, watcher);
        return {
          put: async (call, { signal }) => put(connection, writes, call, signal),
          watch: async (call) => watcher.watch(call),
        };
      },
    });
    return {
      ...workload,
      open(connection, process, runtime) {
        const client = workload.open(connection, process, runtime);
        const close = (): void => {
          watchers.get(connection)?.close();
          client.close();
        };
        return { ...client, close };
      },
      timeouts: { watch: run.timeout + Math.max(shape.settle, LOOK) },
      omissions: () => omissionsOf(writes, gaps),
    };
  },
};

async function put(
  connection: Connection<WatchClient>,
  writes: Writes,
  { key, value }: Signature["put"]["in"],
  signal: AbortSignal,
): ReturnType<Handlers<Signature>["put"]> {
  const write =
    key === PROBE_KEY ? { revision: writes.number(), outcome: "" } : writes.begin(key, Number(value));
  if (typeof write === "string") return { type: "fail", error: write };
  // The events behind that of a pending write are held back, so a write that hangs must not stay pending.
  const giveUp = (): void => {
    write.outcome = "info";
  };
  signal.addEventListener("abort", giveUp);
  const outcome = await connection.write(async (client) => {
    const result = await client.write(key, Number(value));
    return { revision: writes.hasRevisions ? returned("write", result, revision) : write.revision };
  });
  signal.removeEventListener("abort", giveUp);
  if (write.outcome === "info") return outcome;
  write.outcome = outcome.type;
  if (outcome.type === "ok") write.revision = outcome.value.revision;
  return outcome;
}

type Watched = Outcome<Signature["watch"]["out"]>;

/** The one watch of a process. A script may continue one that was never opened, which then counts as ended. */
class Watcher {
  readonly #connection: SystemConnection<WatchClient>;
  readonly #around: Surroundings;
  #current: Subscription | undefined;

  constructor(connection: SystemConnection<WatchClient>, around: Surroundings) {
    this.#connection = connection;
    this.#around = around;
  }

  async watch({
    watches: [request],
    lifetime,
    until,
    continues,
    keep,
  }: Signature["watch"]["in"]): Promise<Watched> {
    const { writes, runtime } = this.#around;
    const invoked = runtime.clock.monotonic();
    if (!continues || this.#current?.key !== request?.key) this.close();
    if (request === undefined) return { type: "fail", error: "no key to watch" };
    const failure = continues ? undefined : await this.#open(request.key, Math.max(0, request.start - 1));
    if (failure !== undefined) return failure;
    const own = this.#current;
    await own?.listen(lifetime, until);
    const error = own?.end?.error;
    if (error !== undefined && (isDefect(error) || !(continues || own?.hasEvents))) {
      this.close();
      return this.#connection.read(() => Promise.reject(error));
    }
    const responses = own?.take(invoked) ?? [];
    const reached = own?.reached ?? 0;
    const byClient = keep ? "" : STOPPED;
    const ended = error !== undefined ? describeFailure(error) : own && !own.end ? byClient : "closed";
    if (ended !== "") this.close();
    const due = own?.dueFrom === undefined ? {} : { dueFrom: own.dueFrom - invoked };
    const where = own?.redirectedTo.size ? { redirectedTo: [...own.redirectedTo] } : {};
    const canResume = writes.cursors.has(reached);
    return {
      type: "ok",
      value: { watches: [{ responses, ended, ...due, ...where, reached, canResume }] },
    };
  }

  close(): void {
    this.#current?.close();
    this.#current = undefined;
  }

  /** Resolves to the outcome if it could not be opened. */
  async #open(key: string, after: number): Promise<Watched | undefined> {
    const { writes } = this.#around;
    if (after > 0 && !writes.cursors.has(after))
      return { type: "fail", error: `no event of revision ${after} has come with a cursor` };
    const own = new Subscription(key, after, this.#around);
    const outcome = await this.#connection.read((client) => {
      own.open(client, (path, signal) => linesOf(this.#connection.context, path, signal, own.redirectedTo));
      return null;
    });
    if (outcome.type !== "ok") return outcome;
    this.#current = own;
    return undefined;
  }
}

function omissionsOf({ cursors, hasRevisions }: Writes, gaps: Gaps): Omissions {
  const unresumed = {
    what: "events between two watches",
    ...(cursors.size === 0
      ? { why: "a watch cannot resume", remedy: "Let the client give each event a `cursor`." }
      : {
          why: "no watch that resumed from a cursor delivered an event",
          remedy:
            "Check that the store accepts the cursor in `after`, and that workloadOptions.reconnects is above 0.",
        }),
  };
  const unconfirmed = {
    what: "events before the first of a watch",
    why: "it is not known when the watch began",
    remedy: "Let the client call `confirm` once the watch has begun.",
  };
  const unknown = { what: "events of writes with an unknown outcome", why: "their order is not known" };
  const stored = {
    what: "the stored values",
    why: "a watch shows only changes, so a lost write may go unnoticed",
    remedy: "Also run the workload `register`.",
  };
  const overlapping = {
    what: "concurrent writes to a key",
    why: "their order would not be known",
    remedy: "Declare `hasRevisions` in the client, if its writes have revisions.",
  };
  return {
    notCompared: [
      ...(gaps.isUnresumed ? [unresumed] : []),
      ...(gaps.isUnconfirmed ? [unconfirmed] : []),
      ...(gaps.hasUnknownWrites ? [unknown] : []),
      stored,
    ],
    notTried: hasRevisions ? [] : [overlapping],
  };
}
