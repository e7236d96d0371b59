/** Options of workloads that also suit systems whose reads lag behind. */
import { z } from "zod";
import { between } from "../../core/bounds.ts";

export const consistencyOptions = {
  consistency: z
    .enum(["linearizable", "eventual"])
    .default("linearizable")
    .describe("with `eventual`, only the final reads must show every acknowledged add"),
  settleMs: between(0, 600_000)
    .default(5_000)
    .describe("with `eventual`, the time to converge before the final reads"),
};
