/** The result of `suite --against` as plain data, and its summary. */

import { z } from "zod";
import { counted, minute } from "../../reports/html/format.ts";
import { quote } from "../../reports/html/shell-word.ts";
import { type Summary, span, type Text } from "../campaign/output/summary.ts";
import { Declaration } from "../campaign/suite/declarations.ts";
import { ComparisonFields, type Sides } from "../compare/comparison.ts";
import { withFindings } from "../compare/findings.ts";
import { pageOfComparison } from "../compare/output.ts";
import { NightFinding } from "../findings/finding.ts";
import type { Shelf } from "../store/campaign-files.ts";
import { Commit, shortHash } from "../store/commit.ts";
import { withFormats } from "../store/formats.ts";
import { MIGRATIONS } from "../store/migrations/table.ts";

const Outcome = ComparisonFields.extend({
  /** The suite's name. */
  name: z.string(),
  /** In ISO 8601. */
  started: z.string(),
  seconds: z.number(),
  /** invalid: B is worse. unknown: that could not be decided. */
  state: z.enum(["valid", "invalid", "unknown"]),
  /** Each test, limit and bug, from which the state is settled. Missing if they were not recorded. */
  declarations: z.array(Declaration).readonly().exactOptional(),
  /** For side B, this is the commit on which the working tree is based. */
  commits: z.object({ a: Commit, b: Commit }),
  trials: z.object({ a: z.number(), b: z.number() }),
  /** The bugs that make B worse, and those that only B has shown, but too rarely to call them new. */
  tracked: z.array(NightFinding).readonly(),
  undecided: z.array(NightFinding).readonly(),
}).readonly();
export type Outcome = z.infer<typeof Outcome>;

export const COMPARISONS: Shelf<Outcome> = {
  folder: "comparisons",
  file: "summary.json",
  schema: withFormats(Outcome, MIGRATIONS.comparison),
};

export const SIDES: Sides = { a: "the commit", b: "the working tree" };

export async function summaryOfOutcome(outcome: Outcome): Promise<Summary> {
  const { name, started, seconds, trials, tracked, undecided } = outcome;
  const [a, b] = [`${outcome.a} (${counted(trials.a, "run")})`, `${outcome.b} (${counted(trials.b, "run")})`];
  const notes = undecided.flatMap(({ id, headline, stored, shrunk: run = stored }): Text[] => [
    ["This bug may be new: ", span("strong", `${id} ${headline}`)],
    ...(run
      ? [
          ["report: ", { text: run.report, path: run.report }],
          ["repeat: ", span("code", run.repeat)],
        ]
      : []),
  ]);
  const compared = withFindings({ ...outcome, a, b }, (row) =>
    [...tracked, ...undecided].filter((each) =>
      [each, ...(each.also ?? [])].some(({ signature }) => signature === row.name),
    ),
  );
  // A finding has commands of its own.
  const steps: Text[] =
    outcome.worse && tracked.length === 0
      ? [
          [
            "Look for the cause among the changes: ",
            span("code", `git diff ${quote(shortHash(outcome.commits.a.hash))}`),
          ],
        ]
      : [];
  return {
    ...(await pageOfComparison(compared, SIDES, notes, steps)),
    crumbs: ["comparisons", name, `${minute(started)} UTC`],
    title: `comparison by suite ${name}`,
    subject: name,
    started,
    seconds,
    ...(tracked.length > 0 && { findings: tracked }),
  };
}
