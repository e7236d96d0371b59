/**
 * A draft: the choices from which a plan was drawn. Hunts vary and store drafts, not plans. A choice is taken over only
 * if it is still on offer, so a varied or outdated draft gives a plan that the system declares it survives.
 */
import { z } from "zod";
import { NO_WAIT, WAITS } from "../../../core/cluster/waits.ts";
import type { Json } from "../../../core/history/op.ts";
import { Reseed } from "../../../core/plan.ts";

/** Seeds are drawn below this. */
export const SEEDS = 1_000_000_000;

/** How large a trial is: the operations of each round, and how many of them start together. */
const Size = z.object({
  operations: z.number().int().min(1),
  burst: z.number().int().min(1).max(100),
  rounds: z.number().int().min(1).max(1_000).optional(),
});
export type Size = z.infer<typeof Size>;

export interface Draft {
  readonly seed: number;
  readonly workload: string;
  readonly faults: readonly string[];
  /** For each label, the value that was picked. */
  readonly choices: { readonly [label: string]: Json };
  /** Missing for the full size. */
  readonly size?: Size | undefined;
  /** Seconds, if its fault or its idle period is to outlast a clock. */
  readonly outlasts?: number | undefined;
  /** The target of that fault, if it is to outlast a failover. */
  readonly target?: string | undefined;
  /** Only drafts of release 0.4.0 have it: the plan's `bootSeed`, and further `linuxPrograms`. */
  readonly boot?:
    | { readonly seed: number; readonly linuxPrograms?: readonly string[] | undefined }
    | undefined;
  /** Only drafts of release 0.3.0 have it: the run began after a clean restart of all nodes. */
  readonly isRestored?: boolean | undefined;
  /** Only drafts of release 0.2.0 have these moments, at which the run is reseeded. */
  readonly branches?: readonly Reseed[] | undefined;
}

const Seed = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);

export const Draft: z.ZodType<Draft> = z.object({
  seed: Seed,
  workload: z.string(),
  faults: z.array(z.string()),
  choices: z.record(z.string(), z.json()),
  size: Size.optional(),
  outlasts: z.literal([NO_WAIT, ...WAITS]).optional(),
  target: z.string().optional(),
  boot: z.object({ seed: Seed, linuxPrograms: z.array(z.string()).optional() }).optional(),
  isRestored: z.boolean().optional(),
  branches: z.array(Reseed).optional(),
});
