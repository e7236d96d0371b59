/** What a trial of the workload `isolation` stores: for each phenomenon, how many probes ended in each way. */
import { z } from "zod";
import type { Tallies, Tally } from "../../../checkers/isolation/checker.ts";
import { PHENOMENA } from "../../../checkers/isolation/phenomena.ts";
import { byName, schemaOf } from "../../../core/result/schemas.ts";

export const PROBES = {
  occurred: z.number(),
  aborted: z.number(),
  blocked: z.number(),
  isolated: z.number(),
};

export const TalliesSchema: z.ZodType<Tallies> = byName(
  PHENOMENA,
  schemaOf<Tally>()({ allowed: z.boolean(), ...PROBES }).exactOptional(),
);
