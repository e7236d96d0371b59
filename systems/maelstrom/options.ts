/** The settings of a plan for a Maelstrom node. The mean latency is the plan's `network.latencyMs`. */
import { z } from "zod";
import type { NodeId } from "../../core/history/op.ts";
import { inert } from "../../core/plan/inert.ts";
import type { Plan } from "../../core/plan.ts";
import { optionsOf } from "../../core/system.ts";
import { SERVICES } from "./services.ts";
import { TOPOLOGIES } from "./topology.ts";

export const NAME = "maelstrom";
export const DISTRIBUTIONS = ["constant", "uniform", "exponential"] as const;

/** Names become those of files. */
const nodeName = z
  .string()
  .regex(/^\w[\w.-]{0,63}$/, "a name has up to 64 letters, digits, dots and dashes")
  .refine(
    (name) => !/^(?:c\d+|clients|tester)$/.test(name) && !SERVICES.includes(name),
    "that name is taken",
  );

export const MaelstromOptions = z.strictObject({
  program: inert(z.string())
    .default("")
    .describe(
      "records which program was tested; to start that program, you must name it with `--system maelstrom:PROGRAM`",
    ),
  names: z
    .array(inert(nodeName))
    .refine((names) => new Set(names).size === names.length, "a name is there twice")
    .optional()
    .describe("names of the nodes; n0, n1, … if left out"),
  latencyDist: z
    .enum(DISTRIBUTIONS)
    .default("constant")
    .describe("distribution of latencies, whose mean is `network.latencyMs`"),
  topology: z.enum(TOPOLOGIES).default("grid").describe("the topology that `broadcast` suggests"),
  staleReads: z.boolean().default(true).describe("`seq-kv` may return old values"),
  maxMsgsPerOp: z.number().min(0).optional().describe("limit on messages between servers per operation"),
  log: z
    .array(z.enum(["stderr", "send", "recv"]))
    .default([])
    .describe("what is copied to the terminal: `stderr`, `send`, `recv`"),
});
export type MaelstromOptions = z.infer<typeof MaelstromOptions>;

export function maelstromOptions(plan: Plan): MaelstromOptions {
  return optionsOf({ name: NAME, options: MaelstromOptions }, plan);
}

export function nodeNames(plan: Plan): readonly NodeId[] {
  return (
    maelstromOptions(plan).names?.slice(0, plan.nodes) ??
    Array.from({ length: plan.nodes }, (_, i) => `n${i}`)
  );
}
