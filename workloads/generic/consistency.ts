/** Options of workloads that also suit systems whose reads lag behind. */
import { z } from "zod";

export const consistencyOptions = {
  /** With `eventual`, reads may be stale, but the final ones must show every acknowledged write. */
  consistency: z.enum(["linearizable", "eventual"]).default("linearizable"),
  /** With `eventual`: how long the healed nodes get to converge before the final reads. */
  settleMs: z.number().min(0).max(600_000).default(5_000),
};
