/**
 * What a hunt with a queue or a shard writes down. Each trial is drawn from the results before it, so its task is
 * recorded when it is begun: after a kill, the open ones are run again as they were.
 */

import { z } from "zod";
import type { PlanInput } from "../../core/plan.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import type { Space } from "../campaign/hunt/space.ts";
import { type HuntResult, type HuntTask, huntTrial } from "../campaign/hunt/trial.ts";
import type { CampaignDirectory } from "../store/campaign-directory.ts";
import { gate } from "./gate.ts";

const HuntFields = z.object({
  seed: z.number().int().min(0).optional(),
  /** Seconds. */
  budget: z.number().positive().optional(),
  trials: z.number().int().min(1).optional(),
  keepGoing: z.boolean(),
  corpus: z.boolean(),
});
export type HuntSettings = z.infer<typeof HuntFields> & { readonly input: PlanInput };

/** Throws UsageError. */
export function huntSettings(directory: CampaignDirectory): HuntSettings {
  return directory.settings(HuntFields.extend({ input: gate().schema(directory.path) }));
}

/** What the shard's machine could draw from; that of a merge may lack the system's programs. */
export type StoredSpace = Pick<Space, "place" | "workloads" | "leftOut"> & {
  readonly faults: readonly string[];
};

export interface Spent {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

type Line =
  | { readonly space: StoredSpace }
  | { readonly trial: number; readonly task: HuntTask }
  | ({ readonly trial: number; readonly result: HuntResult } & Spent);

const named = z.array(z.object({ name: z.string() }));
const lineOutline = (plan: z.ZodType<PlanInput>): z.ZodType =>
  z.union([
    z.object({ trial: z.number(), task: huntTrial.task(plan) }),
    z.object({
      trial: z.number(),
      task: z.never().optional(),
      result: z.object({ validity: z.enum(["valid", "invalid", "unknown", "broken"]) }),
      seconds: z.number(),
      cpuSeconds: z.number(),
    }),
    z.object({
      task: z.never().optional(),
      space: z.object({ place: z.string(), workloads: named, leftOut: named, faults: z.array(z.string()) }),
    }),
  ]);

export class HuntJournal {
  readonly directory: CampaignDirectory;
  /** These four are complete once `replay` has ended. */
  begun = 0;
  spent: Spent = { seconds: 0, cpuSeconds: 0 };
  readonly seeds = new Set<number>();
  readonly #open = new Map<number, HuntTask>();

  constructor(directory: CampaignDirectory) {
    this.directory = directory;
  }

  /** Each shard has its own. Without `--seed`, the time of the start stands in for it. */
  get seed(): number {
    const { started, shard } = this.directory.campaign;
    const { seed = Date.parse(started) % 1_000_000_000 } = this.directory.settings(HuntFields);
    return shard === undefined || shard.count === 1
      ? seed
      : seededRandom(seed).fork("shard").fork(shard.index).below(1_000_000_000);
  }

  /** Undefined if the hunt never began. */
  get space(): StoredSpace | undefined {
    const [first] = this.#lines();
    return first !== undefined && "space" in first ? first.space : undefined;
  }

  get open(): readonly HuntTask[] {
    return [...this.#open.values()];
  }

  /** The trials that ended, each once, in that order. Throws UsageError. */
  *replay(): Generator<readonly [HuntTask, HuntResult]> {
    for (const line of this.#lines()) {
      if ("task" in line) {
        this.#open.set(line.trial, line.task);
        this.seeds.add(line.task.draft.seed);
        this.begun = Math.max(this.begun, line.trial);
      } else if ("result" in line) {
        const task = this.#open.get(line.trial);
        this.#open.delete(line.trial);
        this.spent = { seconds: line.seconds, cpuSeconds: line.cpuSeconds };
        if (task !== undefined) yield [task, line.result];
      }
    }
  }

  start({ place, workloads, leftOut, faults }: Space): void {
    if (this.space === undefined)
      this.#append({ space: { place, workloads, leftOut, faults: faults.map(({ name }) => name) } });
  }

  begin(task: HuntTask): void {
    this.#open.set(++this.begun, task);
    this.#append({ trial: this.begun, task });
  }

  end(task: HuntTask, result: HuntResult, spent: Spent): void {
    const [trial = 0] = [...this.#open].find(([, open]) => open === task) ?? [];
    this.#open.delete(trial);
    this.#append({ trial, result, ...spent });
  }

  #lines(): Iterable<Line> {
    return this.directory.trials<Line>(lineOutline(gate().schema(this.directory.path)));
  }

  #append(line: Line): void {
    this.directory.append(line);
  }
}
