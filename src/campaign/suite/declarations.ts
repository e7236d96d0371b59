/**
 * The verdict of a night, of a merge and of a comparison with a commit. Each of them lists what the user has declared,
 * with the result of each declaration, and passes only if every declaration has held.
 */
import { z } from "zod";
import type { Validity } from "../../../core/checker.ts";

const Subject = z.object({
  /** `night` stands for what keeps a whole night from counting, such as an interruption or a file that cannot be read. */
  kind: z.enum(["test", "limit", "bug", "night"]),
  /** The name of the test, the metric that has the limit, the id of the bug, or what is wrong with the night. */
  name: z.string(),
  /** The test on which the limit is checked, or whose settings the script of the bug has got. */
  test: z.string().exactOptional(),
});
export type Subject = z.infer<typeof Subject>;

export const Declaration = z
  .discriminatedUnion("result", [
    Subject.extend({ result: z.literal("held") }),
    Subject.extend({ result: z.literal("broken"), why: z.string() }),
    /** `step` is a whole sentence, which says what the user can do so that the declaration is checked. */
    Subject.extend({ result: z.literal("not checked"), why: z.string(), step: z.string() }),
  ])
  .readonly();
/** One test, one limit on one test, or one known bug, with its result. */
export type Declaration = z.infer<typeof Declaration>;
export type Unchecked = Extract<Declaration, { result: "not checked" }>;

export function held(subject: Subject): Declaration {
  return { ...subject, result: "held" };
}

export function broken(subject: Subject, why: string): Declaration {
  return { ...subject, result: "broken", why };
}

export function notChecked(subject: Subject, why: string, step: string): Declaration {
  return { ...subject, result: "not checked", why, step };
}

export function uncheckedIn(declarations: readonly Declaration[]): readonly Unchecked[] {
  return declarations.filter((each) => each.result === "not checked");
}

/** A list in which no test has held has shown nothing, so it does not pass either. */
export function settle(declarations: readonly Declaration[]): Validity {
  if (declarations.some(({ result }) => result === "broken")) return "invalid";
  const hasTest = declarations.some(({ kind }) => kind === "test");
  return hasTest && uncheckedIn(declarations).length === 0 ? "valid" : "unknown";
}
