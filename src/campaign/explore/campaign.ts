/** Exploring as a campaign of its own. */

import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { ScopeSchema, ValiditySchema } from "../../../core/result/schemas.ts";
import { mergeScopes } from "../../../core/scope.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { ShownFinding, TrackedFinding } from "../../findings/finding.ts";
import { hasAccepted, reviewFindings, type Scope, scopeOf } from "../../findings/review.ts";
import { isInterrupted } from "../../findings/session.ts";
import { Sightings } from "../../findings/sightings.ts";
import { kindOf } from "../../findings/violation.ts";
import { systemOf } from "../../registry.ts";
import type { Spent } from "../../run/cpu-budget.ts";
import type { Shelf } from "../../store/campaign-files.ts";
import { withFormats } from "../../store/formats.ts";
import { MIGRATIONS } from "../../store/migrations/table.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { Campaign, Engine } from "../engine.ts";
import type { CampaignKind, Origin } from "../lifecycle.ts";
import { publish } from "../output/files.ts";
import { withPictures } from "../output/summary.ts";
import type { Tally } from "../progress.ts";
import { INTERRUPTED, unmet, whyIncomplete } from "../scope.ts";
import type { Session } from "../session.ts";
import { type Sighted, sightedIn } from "../sighted.ts";
import { CaseEntry } from "./explorer.ts";
import { summaryOfExploration } from "./output.ts";
import { type CaseSource, explorerOf } from "./source.ts";
import { ExploreCoverage } from "./summary.ts";

const ExploreOutcomeFields = z.object({
  /** The findings that trials showed: new ones first, accepted ones last. */
  findings: z.array(ShownFinding).readonly(),
  /** The findings of earlier campaigns that no trial of this one showed. */
  earlier: z.array(TrackedFinding).readonly(),
  system: z.string(),
  /** It is "valid" only if every case was run, apart from a store's drawn scripts. */
  validity: ValiditySchema,
  /** Why it is unknown. */
  reason: z.string().optional(),
  scope: ScopeSchema,
  coverage: ExploreCoverage,
  /** How many cases ended in an internal error. */
  broken: z.number(),
  seconds: z.number(),
  cpuSeconds: z.number(),
  /** The paths of index.html and summary.md, unless they could not be written. */
  page: z.string().optional(),
  markdown: z.string().optional(),
});
/** The result of {@link explore}. */
export interface ExploreOutcome extends Readonly<z.infer<typeof ExploreOutcomeFields>> {}
export const ExploreOutcome: z.ZodType<ExploreOutcome> = withFormats(ExploreOutcomeFields, MIGRATIONS.search);

const Fields = z.object({
  budget: z.number().positive().optional(),
  trials: z.int().min(1).optional(),
  keepGoing: z.boolean(),
});
type ExploreSettings = z.infer<typeof Fields> & { readonly input: PlanInput };

/** In seconds. */
const BUDGET = 600;
export const EXPLORATIONS: Shelf<ExploreOutcome> = {
  folder: "explorations",
  file: "summary.json",
  schema: ExploreOutcome,
};
export const UNSHARDED = "exploring has no shards, since each case leads to others; use --queue";

export const explorations: Omit<CampaignKind<ExploreSettings, CaseEntry, ExploreOutcome>, "join"> = {
  command: "explore",
  settings: (directory, gate) => directory.settings(Fields.extend({ input: gate.schema(directory.path) })),
  entry: () => CaseEntry,
  open: (settings, session, origin) => new Exploration(settings, session, origin),
};

class Exploration implements Campaign<CaseEntry, ExploreOutcome> {
  readonly plans: readonly PlanInput[];
  readonly budget: number;
  readonly #session: Session;
  readonly #scope: Scope;
  readonly #explorer: CaseSource;
  readonly endsAtFinding: boolean;
  /** The most cases that run. */
  readonly #trials: number;
  readonly #sightings = new Sightings();
  readonly #counts = { valid: 0, invalid: 0, unknown: 0, broken: 0 };
  #refusal: string | undefined;
  #cases = 0;
  #running = 0;

  constructor(
    { input: { seed, ...input }, budget = BUDGET, trials = Infinity, keepGoing }: ExploreSettings,
    session: Session,
    origin: Origin,
  ) {
    if (origin.shard.count > 1) throw new UsageError(UNSHARDED);
    this.#explorer = explorerOf({ ...input, seed }, session.project);
    RunDirectory.requireWritable(session.store);
    this.plans = [input];
    this.budget = budget;
    this.#trials = trials;
    this.#session = session;
    this.#scope = {
      ...scopeOf(systemOf(input, session.project).name, "simulated", input, origin),
      command: "explore",
      shrinks: true,
      lengthOf: () => ({ cases: this.#explorer.finished.length, trials: 0 }),
      covers: ({ plans: [plan] }) =>
        plan?.exploredCase !== undefined &&
        input.faults === undefined &&
        this.#explorer.workloads.some((workload) => workload === plan.workload) &&
        this.#explorer.doubt() === undefined,
      retest: ({ plans: [plan] }) =>
        (plan?.exploredCase ?? plan?.scriptSteps) === undefined ? undefined : { given: input, counts: false },
    };
    this.endsAtFinding = !keepGoing && !hasAccepted(this.#scope);
  }

  get tally(): Tally {
    const { finished, open, undrawn = 0 } = this.#explorer;
    const { invalid, broken } = this.#counts;
    const done = finished.length;
    return { done, planned: done + open.size + undrawn, cases: this.#cases, invalid, broken };
  }

  sightingIn(entry: CaseEntry): Sighted | undefined {
    return "case" in entry ? sightedIn(entry.outcome) : undefined;
  }

  next(engine: Engine<CaseEntry>): Promise<void> | undefined {
    if (this.#refusal !== undefined || (this.#counts.invalid > 0 && this.endsAtFinding)) return undefined;
    if (this.#cases + this.#running >= this.#trials) return undefined;
    const begun = this.#explorer.next(
      engine,
      this.#sightings.all.map(({ violation }) => kindOf(violation)),
    );
    if (begun !== undefined) this.#running++;
    return begun?.finally(() => this.#running--);
  }

  absorb(entry: CaseEntry): void {
    const finished = this.#explorer.absorb(entry);
    if (finished === undefined) return;
    const { job, plan, result } = finished;
    this.#counts[result.validity]++;
    if (job.event !== undefined) this.#cases++;
    if (result.validity !== "broken")
      this.#sightings.add(this.tally.done, job.subject.workload, plan, result);
    else if (result.refused) this.#refusal ??= result.summary;
  }

  async conclude(spent: Spent): Promise<ExploreOutcome> {
    if (this.#refusal !== undefined && this.#counts.invalid === 0) throw new UsageError(this.#refusal);
    const { findings, earlier, pictures } = await reviewFindings(
      this.#sightings.all,
      this.#scope,
      this.#session,
    );
    const fails = [...findings, ...earlier].some((finding) => finding.fails);
    const wasInterrupted = isInterrupted(this.#session);
    const limit = this.#cases >= this.#trials ? "trials" : "budget";
    const hasStopped = this.#counts.invalid > 0 && this.endsAtFinding;
    const end = wasInterrupted ? "interruption" : hasStopped ? "finding" : limit;
    const runs = this.#explorer.finished.flatMap(({ result }) =>
      result.validity === "broken" ? [] : result,
    );
    const scope = mergeScopes([this.#explorer.scope(end), { notTried: unmet(runs) }]);
    const doubt = wasInterrupted ? INTERRUPTED : (whyIncomplete([{ scope }]) ?? this.#explorer.doubt(limit));
    const reason = fails ? undefined : doubt;
    const { system, started } = this.#scope;
    const outcome: ExploreOutcome = {
      system,
      validity: fails ? "invalid" : reason === undefined ? "valid" : "unknown",
      reason,
      scope,
      coverage: this.#explorer.coverage(scope),
      findings,
      earlier,
      broken: this.#counts.broken,
      ...spent,
    };
    return publish(EXPLORATIONS, outcome, this.#session, () => {
      const summary = summaryOfExploration(outcome);
      return { ...summary, started, findings: withPictures(summary.findings, pictures) };
    });
  }
}
