/** What `faultline bisect` has found out about a finding. */
import { z } from "zod";
import { Hash } from "./commit.ts";

/** The result of `faultline bisect`. The commit has brought the bug if there are no `others` and it is not `isOpen`. */
export interface Bisection {
  /** The oldest commit that has shown the bug, with the paths that it changed. */
  readonly commit: { readonly hash: string; readonly subject: string; readonly files: readonly string[] };
  /** The commits just before it that may have brought the bug instead, newest first. */
  readonly others: readonly { readonly hash: string; readonly subject: string }[];
  /** True if any earlier commit may have brought it. */
  readonly isOpen: boolean;
}

const named = { hash: Hash, subject: z.string() };

export const Bisection: z.ZodType<Bisection> = z.object({
  commit: z.object({ ...named, files: z.array(z.string()) }),
  others: z.array(z.object(named)),
  isOpen: z.boolean(),
});

export function namesCommit({ others, isOpen }: Bisection): boolean {
  return others.length === 0 && !isOpen;
}
