/** What `faultline bisect` has found out about a finding. */
import { z } from "zod";
import { Hash } from "./commit.ts";

const named = { hash: Hash, subject: z.string() };

const BisectionFields = z.object({
  /** The oldest commit that has shown the bug, with the paths that it changed. */
  commit: z.object({ ...named, files: z.array(z.string()).readonly() }).readonly(),
  /** The commits just before it that may have brought the bug instead, newest first. */
  others: z.array(z.object(named).readonly()).readonly(),
  /** True if any earlier commit may have brought it. */
  isOpen: z.boolean(),
});
/** The result of `faultline bisect`. The commit has brought the bug if there are no `others` and it is not `isOpen`. */
export interface Bisection extends Readonly<z.infer<typeof BisectionFields>> {}
export const Bisection: z.ZodType<Bisection> = BisectionFields;

export function namesCommit({ others, isOpen }: Bisection): boolean {
  return others.length === 0 && !isOpen;
}
