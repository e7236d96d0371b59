/** What a night says of each known bug: whether its script has held, and how much that proves. */

import { z } from "zod";
import type { Omission } from "../../../../core/scope.ts";
import { counted, listed } from "../../../../reports/html/format.ts";
import { acceptCommand } from "../../../findings/accept.ts";
import type { TrackedFinding } from "../../../findings/finding.ts";
import type { KnownBug } from "../../../findings/set/bug-set.ts";
import { commandFor, saveCommand } from "../../../findings/set/save.ts";
import { isDeterministic } from "../../../registry.ts";
import { quote } from "../../../run/repeat-line.ts";
import type { Session } from "../../session.ts";
import { broken, type Declaration, held, notChecked } from "../declarations.ts";
import { REAL_SHARE } from "./script-runs.ts";

/** The passes of a bug's script in one night, and how many passes the bug's rate asks for. */
export const ScriptPasses = z.object({ id: z.string(), passes: z.number(), needed: z.number() }).readonly();
export type ScriptPasses = z.infer<typeof ScriptPasses>;

export function passesOf(findings: readonly TrackedFinding[]): ScriptPasses[] {
  return findings.flatMap(({ id, evidence }) =>
    evidence === undefined || evidence.explored !== undefined
      ? []
      : { id, passes: evidence.counted, needed: evidence.needed },
  );
}

/** A bug that is accepted or listed as known holds, whatever its script does. */
export function declarationOf({
  id,
  headline,
  fails,
  isUndecided,
  why = "",
  step = "",
  cells,
}: TrackedFinding): Declaration {
  const subject = { kind: "bug", name: id, ...(cells?.[0] !== undefined && { test: cells[0] }) } as const;
  return fails ? broken(subject, headline) : isUndecided ? notChecked(subject, why, step) : held(subject);
}

/** What settles a bug whose script has decided nothing. */
export function stepFor(
  { id, evidence, why }: TrackedFinding,
  bug: KnownBug,
  isMerge: boolean,
  session: Session,
): string {
  const { backend, suite } = bug.record;
  const isShort = !isDeterministic({ place: backend }) && /^(too few runs|the budget)/.test(why ?? "");
  if (!isShort)
    return `If the bug is fixed, run ${commandFor("retire", [id], session.store)}. Otherwise restore what its script needs, or run ${acceptCommand(id, session.store)}`;
  const runs = counted(evidence?.needed ?? 0, "run");
  if (isMerge && !evidence?.counted)
    return `Only the shards run real scripts, so give them the folder store/findings, or run ${saveCommand([id], session.store)}`;
  const finder = suite ? `the test "${suite.cell}" of ${quote(suite.file)}` : "the test that found it";
  if (session.project.backends.some((each) => each.name === backend && each.isShared))
    return `It was found on the backend ${backend}, where no suite repeats a stored script, and it counts for every suite of its system with this results folder. Run ${finder} on that backend once with --trials ${evidence?.needed}, or give this suite its own --store`;
  return session.queue === undefined
    ? `The script needs ${runs} in one night, and scripts are sure of only ${100 * REAL_SHARE}% of --budget, so run the suite once with a larger --budget`
    : `Run the suite once without --queue, so that this machine makes ${runs} of the script`;
}

/** The scripts that have passed less often than their bugs' rates ask for, or have waited for their turn. */
export function shortfallsIn(findings: readonly TrackedFinding[]): Omission[] {
  const short = passesOf(
    findings.filter(({ state, accepted }) => state === "gone" && accepted === undefined),
  ).filter(({ passes, needed }) => passes < needed);
  const [waited, few] = [true, false].map((isNone) =>
    short.filter(({ passes }) => (passes === 0) === isNone),
  );
  const omission = (all: readonly ScriptPasses[] = [], what: string, why: string): Omission[] =>
    all[0] === undefined
      ? []
      : [
          {
            what: `${what} of ${listed(all.map(({ id }) => id))}`,
            why,
            remedy: `To test one of them fully, run \`npx faultline repro ${all[0].id}\`.`,
          },
        ];
  return [
    ...omission(
      waited,
      "the scripts",
      "real runs are slow, so the scripts that have passed before take turns",
    ),
    ...omission(
      few,
      "all the passes that would rule out a rare failure",
      "the time for the scripts of known bugs ran out",
    ),
  ];
}
