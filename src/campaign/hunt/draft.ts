/**
 * A draft: the choices from which a plan was drawn. Hunts vary and store drafts, not plans. A choice is taken over only
 * if it is still on offer, so a varied or outdated draft gives a plan that the system declares it survives.
 */
import { z } from "zod";
import { NO_WAIT, WAITS } from "../../../core/cluster/waits.ts";
import { AnyJson } from "../../../core/result/schemas.ts";

/** Seeds are drawn below this. */
export const SEEDS = 1_000_000_000;

/** How large a trial is: the operations of each round, and how many of them start together. */
const Size = z.object({
  operations: z.number().int().min(1),
  burst: z.number().int().min(1).max(100),
  rounds: z.number().int().min(1).max(1_000).optional(),
});
export type Size = z.infer<typeof Size>;

/** What an aimed trial does, and what the hunt knew of the store when it drew that trial. */
const Aim = z.object({
  /** Several listed scripts, many outages, one or two outages, or a fast load without outages: on one node, or on one key. */
  kind: z.enum(["scripts", "dense", "brief", "calm", "busy"]),
  /** How many such trials its workload has had before. */
  turn: z.number().int().min(0),
  /** The time of a failover, over the time that the system declares. */
  failoverRatio: z.number().positive(),
  /** Whether requests get a long timeout, because earlier trials could not be decided. */
  isPatient: z.boolean(),
  hasLeader: z.boolean(),
});
export type Aim = z.infer<typeof Aim>;

const Seed = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);

export const Draft = z.object({
  seed: Seed,
  workload: z.string(),
  faults: z.array(z.string()).readonly(),
  /** For each label, the value that was picked. */
  choices: z.record(z.string(), AnyJson),
  /** Missing for the full size. */
  size: Size.optional(),
  /** Seconds, if its fault or its idle period is to outlast a clock. */
  outlasts: z.literal<number[]>([NO_WAIT, ...WAITS]).optional(),
  /** The target of that fault, if it is to outlast a failover. */
  target: z.string().optional(),
  aim: Aim.optional(),
  /** For a dense run that is not aimed: what `Aim` has under this name. */
  failoverRatio: Aim.shape.failoverRatio.optional(),
});
export type Draft = Readonly<z.infer<typeof Draft>>;
