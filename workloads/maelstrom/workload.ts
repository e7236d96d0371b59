/** What all of Maelstrom's workloads have in common. */

import { z } from "zod";
import { LONGEST_SETTLE_MS, type Patience } from "../../checkers/convergence/replicas.ts";
import { successRate } from "../../checkers/progress/success-rate.ts";
import type { Checker } from "../../core/checker.ts";
import type { Handlers } from "../../core/client.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { eachThread, onThreads } from "../../core/generator/threads.ts";
import type { NodeId, Signature } from "../../core/history/op.ts";
import { between, share } from "../../core/plan/bounds.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import {
  type ShrinkHints,
  untyped,
  type Workload,
  type WorkloadFactory,
  type WorkloadOptions,
} from "../../core/workload.ts";
import { parseOptions, settlingMs } from "../options.ts";
import type { MaelstromClient } from "./client.ts";

export interface MaelstromWorkload extends WorkloadFactory<MaelstromClient> {
  /** The names of its options. */
  readonly options: readonly string[];
}

const availability = share.optional().describe("least share of the operations that must succeed");

const SETTLE_MS = 10_000;
export const settleMs = between(0, LONGEST_SETTLE_MS)
  .default(SETTLE_MS)
  .describe("how long healed nodes get to converge before the final reads");

export interface Load<S extends Signature>
  extends Pick<
    Workload<S, unknown>,
    | "functions"
    | "prober"
    | "generator"
    | "final"
    | "readBack"
    | "settlesWithin"
    | "converges"
    | "comparesNodes"
    | "omissions"
  > {
  readonly checkers: readonly (Checker<S> | Checker)[];
  /** Unless the options say otherwise. */
  readonly availability?: number;
  /** For one process. */
  handlers(client: MaelstromClient): Handlers<S>;
}

export function maelstromWorkload<Shape extends z.ZodRawShape, S extends Signature>(
  about: Pick<MaelstromWorkload, "name" | "summary"> & ShrinkHints,
  shape: Shape,
  load: (options: z.infer<z.ZodObject<Shape>>, run: WorkloadOptions) => Load<S>,
): MaelstromWorkload {
  const { name } = about;
  const schema = z.strictObject({ ...shape, availability });
  return {
    ...about,
    client: "maelstrom",
    options: Object.keys(schema.shape),
    create(run) {
      const options = parseOptions(
        name,
        schema,
        "settleMs" in shape ? withSettling(run) : run.options,
      ) as z.infer<z.ZodObject<Shape>> & {
        readonly availability?: number;
      };
      const { checkers, handlers, availability: usual, ...generators } = load(options, run);
      const least = options.availability ?? usual;
      return untyped<S, MaelstromClient>({
        name,
        ...generators,
        checkers: [...checkers, ...(least === undefined ? [] : [successRate(least)])] as Checker<S>[],
        open: (client) => ({ invoke: handlers(client), close: () => client.close() }),
      });
    },
  };
}

function withSettling(run: WorkloadOptions): WorkloadOptions["options"] {
  return { settleMs: Math.min(settlingMs(run, SETTLE_MS), LONGEST_SETTLE_MS), ...run.options };
}

/**
 * As in Maelstrom, the nodes are left alone until the deadline. Earlier reads would add to the stable latencies, and would
 * help a node that reads stale values from `seq-kv` to catch up.
 */
export function patienceOf(settleMs: number): Patience {
  const within = Math.round(settleMs * MILLISECOND);
  return { within, delay: within, stable: 0, option: "settleMs" };
}

/** Few, since each may take a whole timeout of real time. */
export const ATTEMPTS = 3;

/** By one client of each node. */
export function onEachNode<S extends Signature>(
  nodes: readonly NodeId[],
  generator: OpGenerator<S>,
): OpGenerator<S> {
  return onThreads((thread) => thread < nodes.length, eachThread(generator));
}
