/** Holds streams, tokens and old revisions until the server ends them. The simulator has no server around its nodes. */

import { z } from "zod";
import {
  compactionBound,
  type LapseSettings,
  type LapseSignature,
  type Lapsing,
  lapse,
  tokenBound,
} from "../../../checkers/progress/lapse.ts";
import { stagger, timeLimit } from "../../../core/generator/timing.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { int } from "../../../core/plan/bounds.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { routine } from "../../../core/scope.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { untyped, type WorkloadFactory, type WorkloadOptions } from "../../../core/workload.ts";
import { PLAIN_READ } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { stateful } from "../../stateful.ts";
import { enableAuthentication, LapseClient, type ServerApi } from "./lapse-client.ts";

const CHECKS = ["streams", "token", "history"] as const;

/** Mean time between two operations once the faults are healed. */
const PACE = 25 * MILLISECOND;
/** Between two compactions by revision. etcd has no flag for it. */
export const ETCD_COMPACTION_SECONDS = 300;

const Options = z.strictObject({
  checks: z
    .array(z.enum(CHECKS))
    .min(1)
    .default([...CHECKS])
    .describe("what to check"),
  electionMs: int(1, 50_000).default(1_000).describe("at least the election timeout of the nodes"),
  tokens: z
    .enum(["jwt", "simple"])
    .default("jwt")
    .describe("`jwt` expires after its TTL, `simple` when it is unused for that long"),
  tokenTtlSeconds: int(2, 3_600).default(3).describe("TTL of tokens"),
  compaction: z.enum(["periodic", "revision"]).default("periodic").describe("mode of auto-compaction"),
  retentionSeconds: int(1, 3_600).default(1).describe("the history that periodic compaction keeps"),
  retentionRevisions: int(1, 1_000).default(10).describe("revisions that compaction by revision keeps"),
  compactionSeconds: int(1, 3_600)
    .default(1)
    .describe("time between two compactions by revision; etcd takes only 300, for which a run does not wait"),
});

/** Throws UsageError. */
export function lapseOptions(options: WorkloadOptions["options"]): z.infer<typeof Options> {
  return parseOptions("lapse", Options, options);
}

function settingsOf(options: z.infer<typeof Options>): LapseSettings {
  const { checks, electionMs, tokens, tokenTtlSeconds, compaction } = options;
  const { retentionSeconds, retentionRevisions: revisions, compactionSeconds } = options;
  return {
    checks,
    election: electionMs * MILLISECOND,
    tokens,
    tokenTtl: tokenTtlSeconds * SECOND,
    retention:
      compaction === "periodic"
        ? { mode: compaction, time: retentionSeconds * SECOND }
        : { mode: compaction, revisions, interval: compactionSeconds * SECOND },
  };
}

/** Faults may leave no calm long enough: time for an election, and for either bound to pass. */
function calmFor(settings: LapseSettings): Nanos {
  const { election, retention } = settings;
  // Nobody expects a short run to wait for etcd's five minutes.
  const compaction =
    retention.mode === "periodic" || retention.interval < ETCD_COMPACTION_SECONDS * SECOND
      ? compactionBound(retention) + (retention.mode === "revision" ? 4 * PACE * retention.revisions : 0)
      : 0;
  return 2 * election + Math.max(tokenBound(settings) + SECOND, compaction) + 2 * SECOND;
}

export const lapseWorkload: WorkloadFactory<ServerApi> = {
  name: "lapse",
  summary: "on real nodes: streams end without a leader, tokens expire, and auto-compaction runs",
  client: "etcd-server",
  swarm: {
    weight: 0,
    realWeight: 1,
    options: {
      // Most faults leave every node its leader, and then it has nothing to say of streams.
      checks: [["token", "history"], ["token", "history"], ["token", "history"], [...CHECKS]],
      tokens: ["jwt", "simple"],
      tokenTtlSeconds: [2, 3],
      compaction: ["periodic", "revision"],
      retentionSeconds: [1, 2],
      retentionRevisions: [1, 10, 30],
      compactionSeconds: [1, 2],
    },
  },
  create({ options, nodes, concurrency }) {
    const settings = settingsOf(lapseOptions(options));
    const { checks } = settings;
    // Writes and logins block on a node without a leader, so one thread of each node only polls its streams.
    const others: readonly Lapsing[] = checks.filter((check) => check !== "streams");
    const pollers = checks.includes("streams") ? nodes.length : 0;
    if (others.length > 0 && concurrency <= pollers)
      throw new UsageError(
        `concurrency: workload lapse needs more clients than nodes; raise it above ${pollers}`,
      );
    const generator = stateful<LapseSignature, null>(null, {
      draw(memory, thread, random) {
        const f = others.length === 0 || Number(thread) < pollers ? "streams" : random.pick(others);
        return { call: { f, value: null }, memory };
      },
    });
    return untyped<LapseSignature, ServerApi>({
      name: "lapse",
      functions: () => ({ streams: PLAIN_READ, token: PLAIN_READ, history: {} }),
      generator,
      quiet: timeLimit(others.length === 0 ? 0 : calmFor(settings), stagger(PACE, generator)),
      omissions: () => ({
        notCompared: routine([
          { what: "the final state of the workload lapse", why: "it writes only to advance the revision" },
        ]),
      }),
      checkers: [lapse(settings)],
      setup: async (api) => (checks.includes("token") ? enableAuthentication(api) : undefined),
      open: (api, _process, runtime) => new LapseClient(api, runtime.clock, settings),
    });
  },
};
