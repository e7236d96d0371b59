/** The option that the workloads with local reads share. */
import { z } from "zod";

export const settleOption = z
  .number()
  .min(0)
  .max(600_000)
  .default(30_000)
  .describe("how long servers may differ or lack a write without any progress");
