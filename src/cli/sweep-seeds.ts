/** Which seeds a sweep runs, and what it keeps of each so that it can be resumed or merged. */

import { z } from "zod";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { Guidance } from "../../core/search/guidance.ts";
import type { PairRun } from "../../core/search/pairs.ts";
import type { Executor } from "../campaign/executor/executor.ts";
import { type Attempt, type SeedResult, sweepTrial } from "../campaign/sweep/trial.ts";
import { resolve } from "../run/resolve.ts";
import { WHOLE } from "../settings/shard.ts";
import type { CampaignDirectory } from "../store/campaign-directory.ts";
import { gate } from "./gate.ts";
import { project } from "./project.ts";

const validity = z.enum(["valid", "invalid", "unknown"]);

const SweepFields = z.object({
  first: z.number().int().min(0),
  count: z.number().int().min(1),
  /** After a result like one of these, no later seeds are begun. */
  stopsAt: z.array(validity).readonly(),
  /** Keep every run, since none can be had again. */
  keep: z.boolean().optional(),
  /** Vary plans that came to rare states. What a seed does then depends on those before it. */
  guided: z.boolean().optional(),
  /** If so, the sweep makes these runs for each pair of faults, `count` in all, instead of the seeds of one plan. */
  runsPerPair: z.number().int().min(1).optional(),
  requireSites: z.boolean().optional(),
});
export type SweepSettings = z.infer<typeof SweepFields> & { readonly input: PlanInput };

/** Throws UsageError. */
export function sweepSettings(directory: CampaignDirectory): SweepSettings {
  return directory.settings(SweepFields.extend({ input: gate().schema(directory.path) }));
}

/** What a seed came to, and what was run with it. */
export type Tried = SeedResult & { readonly input: PlanInput };

/** A line of trials.jsonl. */
interface SeedRecord extends Attempt {
  readonly input: PlanInput;
  /** Of the whole sweep so far. */
  readonly cpuSeconds: number;
}

const RecordOutline = z.object({
  cells: z.array(z.string()),
  cpuSeconds: z.number(),
  result: z.object({
    seed: z.number(),
    validity,
    counts: z.object({}),
    faults: z.array(z.object({})),
    reached: z.object({}),
  }),
});

/** Seeds per task: enough to hide the cost of handing it over, few enough to stop soon. */
const CHUNK = 4;

export class Sweep {
  readonly settings: SweepSettings;
  readonly pairs: readonly PairRun[] | undefined;
  readonly #directory: CampaignDirectory | undefined;
  readonly #guidance: Guidance | undefined;
  readonly #tried = new Map<number, Tried>();
  /** No seed from this one on is begun. */
  #end: number;
  #cpuSeconds = 0;

  /** Goes on from what `directory` holds. Throws UsageError. */
  constructor(
    settings: SweepSettings,
    pairs: readonly PairRun[] | undefined,
    directory: CampaignDirectory | undefined,
  ) {
    this.settings = settings;
    this.pairs = pairs;
    this.#directory = directory;
    this.#guidance = settings.guided
      ? new Guidance(settings.input, (each) => resolve(each, project()))
      : undefined;
    this.#end = settings.first + settings.count;
    if (directory === undefined) return;
    const outline = RecordOutline.extend({ input: gate().schema(directory.path) });
    for (const record of directory.trials<SeedRecord>(outline)) this.#absorb(record);
  }

  /** In the order in which they ended. */
  get tried(): readonly Tried[] {
    return [...this.#tried.values()];
  }

  get cpuSeconds(): number {
    return this.#cpuSeconds;
  }

  /** How many seeds it has if none fails. */
  get planned(): number {
    const { index, count } = this.#directory?.campaign.shard ?? WHOLE;
    return Math.max(0, Math.ceil((this.settings.count - index + 1) / count));
  }

  get isComplete(): boolean {
    return this.#due().next().done === true;
  }

  async run(executor: Executor): Promise<void> {
    const { input, first, stopsAt, keep = false } = this.settings;
    const before = this.#cpuSeconds;
    const due = this.#due();
    await executor.saturate(async () => {
      const inputs: PlanInput[] = [];
      while (inputs.length < (keep ? 1 : CHUNK)) {
        const seed = due.next().value;
        if (seed === undefined) break;
        inputs.push(this.pairs?.[seed - first]?.input ?? this.#guidance?.next(seed) ?? { ...input, seed });
      }
      if (inputs.length === 0) return false;
      const done = await executor.run(sweepTrial, {
        inputs,
        stopsAt,
        cells: this.#guidance !== undefined,
        keep,
      });
      done.forEach((attempt, i) => {
        const record = {
          ...attempt,
          input: inputs[i] as PlanInput,
          cpuSeconds: before + executor.cpuSeconds(),
        };
        this.#directory?.append(record);
        this.#absorb(record);
      });
      return true;
    });
  }

  *#due(): Generator<number, undefined> {
    const { index, count } = this.#directory?.campaign.shard ?? WHOLE;
    for (let seed = this.settings.first + index - 1; seed < this.#end; seed += count)
      if (!this.#tried.has(this.#seedOf(seed))) yield seed;
  }

  /** The runs of pairs are numbered like seeds, but have their own: those that would not draw the pair are skipped. */
  #seedOf(number: number): number {
    return this.pairs?.[number - this.settings.first]?.input.seed ?? number;
  }

  #absorb({ input, result, cells, cpuSeconds }: SeedRecord): void {
    this.#guidance?.learn(input as Plan, cells);
    this.#tried.set(result.seed, { ...result, input });
    this.#cpuSeconds = cpuSeconds;
    if (!this.settings.stopsAt.includes(result.validity)) return;
    const index = this.pairs?.findIndex((run) => run.input.seed === result.seed);
    this.#end = Math.min(this.#end, index === undefined ? result.seed : this.settings.first + index);
  }
}

/**
 * By seed. Simulated seeds after the failure that ends a sweep are left out: how many of them were under way depends on
 * the number of jobs, workers or shards. Real runs all count, since they cannot be had again.
 */
export function countedSeeds(tried: readonly Tried[], { stopsAt, keep }: SweepSettings): readonly Tried[] {
  const sorted = tried.toSorted((a, b) => a.seed - b.seed);
  const last =
    keep || !stopsAt.includes("invalid") ? -1 : sorted.findIndex((each) => each.validity === "invalid");
  return last < 0 ? sorted : sorted.slice(0, last + 1);
}
