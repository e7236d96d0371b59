/** The zoo as a campaign: every planted bug hunted from several starts, then the same plans without a bug. */

import { z } from "zod";
import type { PlanInput } from "../../../core/plan.ts";
import { hashLabel } from "../../../core/runtime/random.ts";
import { mergeScopes, routine, type Scope } from "../../../core/scope.ts";
import { sumOf } from "../../../core/statistics.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { isInterrupted } from "../../findings/session.ts";
import { type Registry, systemOf } from "../../registry.ts";
import { requireRunnable } from "../../run/resolve.ts";
import type { Shard } from "../../settings/shard.ts";
import type { Campaign } from "../engine.ts";
import type { CampaignKind } from "../lifecycle.ts";
import { type Listed, ListedTrials, listedEntry } from "../listed.ts";
import { omitted, undecided } from "../scope.ts";
import type { Session } from "../session.ts";
import { spaceOf } from "../space/space.ts";
import { blindPlan, huntingPlan } from "./hunt.ts";
import { type Control, control, type Row, row, score, type Zoo } from "./matrix.ts";
import { type BugTarget, equivalentsIn, isAimed, type Planted, plantedIn, systemWith } from "./targets.ts";
import { ZooResult, type ZooTask, zooTrial } from "./trial.ts";

const ZooSettings = z.object({
  system: z.string(),
  /** The names of the bugs; empty for all. */
  bugs: z.array(z.string()).readonly(),
  blind: z.boolean(),
  seed: z.number().int().min(0),
  starts: z.number().int().min(1),
  limit: z.number().positive(),
  shrinkBudget: z.number().min(0),
  control: z.number().min(0),
  /** Percent. */
  require: z.number().min(0).max(100),
  /** Plan fields by their path, which every run has. */
  overrides: z.record(z.string(), z.json()).optional(),
});
type ZooSettings = z.infer<typeof ZooSettings>;

export interface ZooChoices {
  /**
   * The system whose bugs are hunted. The default is the project's first if it declares bugs, and otherwise `raftkv`.
   */
  readonly system?: string | undefined;
  /** The names of the bugs; all by default. */
  readonly bugs?: readonly string[] | undefined;
  /** If true, the hunts ignore the workload and the plan that are declared to expose a bug. */
  readonly blind?: boolean | undefined;
  /**
   * How many times each bug is hunted. Each of these hunts, called a start, has its own seeds. The default is 10, or 1
   * if `blind` is true.
   */
  readonly starts?: number | undefined;
  readonly seed?: number | undefined;
  /** CPU-seconds for each start; 60 by default. */
  readonly budget?: number | undefined;
  readonly shrinkBudget?: number | undefined;
  /**
   * The CPU-seconds for each control, which runs the plan of a hunt with the bug switched off, to detect false alarms.
   * The default is 20, and 0 skips the controls.
   */
  readonly control?: number | undefined;
  /**
   * The percentage of the bugs that must be found for the campaign not to fail; 0 by default. A bug counts as found if
   * more than half of the hunts for that bug find it.
   */
  readonly require?: number | undefined;
}

/** Reports that the row of a bug or a control is complete. They come in the order of the table. */
export type ZooEvent =
  | {
      readonly kind: "row";
      readonly position: number;
      readonly row: Row;
      readonly isBlind: boolean;
      readonly falseAlarms: readonly PlanInput[];
    }
  | { readonly kind: "control"; readonly control: Control };

/** The distance between the first seeds of two starts, so that no start reaches the next. */
const STRIDE = 100_000;
/** How many starts continue until clients see the bug. If clients cannot, each takes its whole budget. */
const ASKED = 3;

/** Throws UsageError. */
export function zooSettings(choices: ZooChoices, project: Registry): ZooSettings {
  const { bugs = [], blind = false, seed = 0, budget: limit = 60, control = 20, require = 0 } = choices;
  const { starts = blind ? 1 : 10, shrinkBudget = blind ? 0 : 60 } = choices;
  if (require > 100)
    throw new UsageError(`--require: ${require} is more than 100 %; give a percentage, such as 95`);
  const system = systemWith(bugs, choices.system, project).name;
  return { system, bugs, blind, seed, starts, limit, shrinkBudget, control, require };
}

/** A shard has no conclusion: it holds only some starts of each bug. */
export const zoos: CampaignKind<ZooSettings, Listed<ZooResult>, Zoo, ZooEvent> = {
  command: "zoo",
  settings(directory, gate) {
    const stored = directory.settings(ZooSettings);
    if (stored.overrides) gate.require([blindPlan({ ...stored, name: "" })], directory.path);
    return stored;
  },
  entry: () => listedEntry(ZooResult),
  open(settings, session, { shard }) {
    const zoo = new ZooRun(settings, session, shard);
    for (const plan of zoo.plans)
      if (plan.bug === undefined) spaceOf(plan, session.project);
      else requireRunnable(plan, session.project);
    return zoo;
  },
  join: (settings, session, shards) => new ZooRun(settings, session).requireAll(shards),
};

class ZooRun
  extends ListedTrials<ZooTask, ZooResult>
  implements Campaign<Listed<ZooResult>, Zoo | undefined>
{
  readonly plans: readonly PlanInput[];
  readonly isTimed = true;
  protected readonly kind = zooTrial;
  protected readonly count: number;
  readonly #settings: ZooSettings;
  readonly #session: Session<ZooEvent>;
  readonly #bugs: readonly Planted[];
  /** The bugs, then the controls. */
  readonly #targets: readonly BugTarget[];
  readonly #rows: Row[] = [];
  readonly #controls: Control[] = [];

  constructor(settings: ZooSettings, session: Session<ZooEvent>, shard?: Shard) {
    super(shard);
    const { bugs, blind, starts, overrides } = settings;
    const system = systemOf(settings, session.project);
    const known = ({ name, workload, plan }: BugTarget): BugTarget => ({
      system: system.name,
      name,
      ...(overrides && { overrides }),
      ...(!blind && { ...(workload && { workload }), ...(plan && { plan }) }),
    });
    this.#settings = settings;
    this.#session = session;
    this.#bugs = plantedIn(system, bugs);
    // Equivalent mutants are controls for the whole score, not for single bugs.
    const sound = [
      ...this.#bugs.map((bug) => ({ ...bug, name: "" })),
      ...(bugs.length ? [] : equivalentsIn(system)),
    ];
    const controls = new Map(sound.map(known).map((each) => [JSON.stringify(each), each]));
    this.#targets = [...this.#bugs.map(known), ...(settings.control === 0 ? [] : controls.values())];
    this.count = this.#targets.length + this.#bugs.length * (starts - 1);
    const unaimed = this.#targets.some((target) => !isAimed(target))
      ? [blindPlan({ system: system.name, name: "", overrides })]
      : [];
    this.plans = [...this.#targets.filter(isAimed).map((target) => huntingPlan(target)), ...unaimed];
  }

  protected isInvalid({ found }: ZooResult): boolean {
    return found !== undefined;
  }

  protected taskAt(trial: number): ZooTask {
    const { seed, starts, limit, shrinkBudget, control } = this.#settings;
    const rest = trial - this.#bugs.length * starts;
    const start = rest < 0 ? trial % starts : 0;
    const target = this.#targets[
      rest < 0 ? Math.floor(trial / starts) : this.#bugs.length + rest
    ] as BugTarget;
    // Blind hunts with one seed would make the same trials, so that one lucky start would count for every bug.
    const first = seed + start * STRIDE + (isAimed(target) ? 0 : hashLabel(0, target.name) % STRIDE);
    if (rest >= 0) return { target, first, limit: control, patience: 0, shrinkBudget: 0 };
    const patience = start < ASKED && isAimed(target) ? limit : 0;
    return { target, first, limit, patience, shrinkBudget: start === 0 ? shrinkBudget : 0 };
  }

  override absorb(entry: Listed<ZooResult>): void {
    super.absorb(entry);
    while (this.#report());
  }

  /** Adds the next line of the table, if its trials are done. */
  #report(): boolean {
    const { starts } = this.#settings;
    const bug = this.#bugs[this.#rows.length];
    const first = this.#rows.length * starts + this.#controls.length;
    const wanted = bug === undefined ? 1 : starts;
    const results = Array.from({ length: wanted }, (_, i) => this.results.get(first + i) ?? []).flat();
    if (first >= this.count || results.length < wanted) return false;
    const { target } = this.taskAt(first);
    if (bug === undefined) {
      const one = control(target, results[0] as ZooResult);
      this.#controls.push(one);
      this.#session.notify({ kind: "control", control: one });
    } else {
      const asked = isAimed(target) ? Math.min(starts, ASKED) : starts;
      const one = row({ ...target, checker: bug.checker ?? "" }, results, asked, results[0]?.shrunk);
      const falseAlarms = results.flatMap((each) => each.falseAlarms);
      const position = this.#rows.push(one) - 1;
      this.#session.notify({ kind: "row", position, row: one, isBlind: !isAimed(target), falseAlarms });
    }
    return true;
  }

  async conclude(): Promise<Zoo | undefined> {
    // The score of some bugs would read as that of all.
    if (this.shard.count > 1 || isInterrupted(this.#session)) return undefined;
    const { system, blind, limit, require, overrides } = this.#settings;
    const falseAlarms = [...this.results.values()].flatMap((each) => each.falseAlarms);
    const [rows, controls] = [this.#rows, this.#controls];
    return {
      system,
      blind,
      limit,
      require,
      ...(overrides && { overrides }),
      bugs: this.#bugs,
      rows,
      controls,
      falseAlarms,
      score: score(rows),
      scope: this.#scope(),
    };
  }

  #scope(): Scope {
    const { starts, control } = this.#settings;
    const sum = (of: (each: Control) => number): number => sumOf(this.#controls.map(of));
    const others = plantedIn(systemOf(this.#settings, this.#session.project), [])
      .map(({ name }) => name)
      .filter((name) => this.#bugs.every((bug) => bug.name !== name));
    const unknown = sum(({ seeds, valid, alarm }) => seeds - valid - Number(alarm !== undefined));
    return mergeScopes([
      {
        checked: [
          { kind: "case", what: "hunt for a planted bug", count: starts * this.#rows.length },
          { kind: "case", what: "run without a bug", count: sum(({ seeds }) => seeds) - unknown },
        ],
        notCompared: undecided("control run", unknown),
        notTried: [
          ...omitted(control === 0 ? ["runs without a bug"] : [], "--control is 0"),
          ...routine(omitted(others, "planted bugs that were not named")),
        ],
      },
    ]);
  }
}
