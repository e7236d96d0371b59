/** What an acceptance has excused besides its own bug, or cannot tell from that bug. */
import { playOf } from "../../../core/script/play.ts";
import { nameOf } from "../../../reports/explain/name.ts";
import { listed } from "../../../reports/html/format.ts";
import type { Bug } from "../finding.ts";
import { sorted } from "../traits.ts";
import { namesSite } from "../violation.ts";

/** How `node:assert`, chai, Jest and vitest word a failure that has no message, in the detail of a pattern. */
const GENERATED =
  /^[^:]*: (Expected (values|"actual") to be |expected (#|'[^']*') (not )?to |expect\(received\)|\S+ [!=]=+ \S+$|Failed$)/;

/** One sentence for each gap that applies to this campaign's runs. `canShrink` says whether it could shrink them. */
export function acceptanceGaps(
  { patterns, cases, failing, isRough, reduction }: Bug,
  canShrink: boolean,
): string[] {
  const violations = [...cases, ...(failing ? [failing] : [])].map(({ violation }) => violation);
  if (violations.length === 0) return [];
  const followed = sorted(violations.flatMap(({ consequences = [] }) => consequences));
  const names = sorted(followed.map((signature) => nameOf({ signature })));
  // A case of exploring is minimal as it is, and the place of a crash identifies its bug.
  const needsShrinking = cases.some(
    ({ plans: [plan], violation }) => playOf(plan).kind !== "case" && !namesSite(violation.failure),
  );
  return [
    names.length > 0 ? `the acceptance has also excused what followed this bug: ${listed(names)}` : [],
    followed.includes("liveness: no recovery")
      ? "the system did not recover from this bug, so the final reads may have missed lost data"
      : [],
    needsShrinking && (!canShrink || (isRough && !reduction?.isMinimal))
      ? "these runs were not shrunk, so the acceptance may hide another bug with the same violation"
      : [],
    violations.some(({ stalled }) => stalled) && patterns.some(({ detail, stalled }) => !detail && !stalled)
      ? "the acceptance names no operation, so it covers every operation that keeps failing"
      : [],
    patterns.some(({ detail = "" }) => GENERATED.test(detail))
      ? "the assertion has no message, so the acceptance may hide other assertions of the same check; give each a message"
      : [],
  ].flat();
}
