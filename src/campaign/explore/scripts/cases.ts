/** Lists the cases of a replicated store, the likeliest first. Some follow from the results of earlier ones. */
import type { PlanInput } from "../../../../core/plan.ts";
import { NO_LEADER } from "../../../../core/script/cast.ts";
import type { Step } from "../../../../core/script/steps.ts";
import { isTelling, plainRounds, type Round, variedRounds } from "./rounds.ts";
import { type ScriptResult, withEffect } from "./trial.ts";
import { type CrashPoint, type Occasion, ScriptWriter, type Style } from "./writer.ts";

/** The kinds of case, in their order. */
export const KINDS = [
  "no fault",
  "failover",
  "one round",
  "election",
  "crash point",
  "long",
  "drawn",
  "aimed",
] as const;
export type Kind = (typeof KINDS)[number];

export interface Pending {
  readonly workload: string;
  /** Undefined for a run that only finds out which cases there are. */
  readonly event?: Kind;
  readonly rank: number;
  readonly steps: readonly Step[];
  readonly settings?: PlanInput;
  readonly round?: Round | undefined;
  learn?(result: Exclude<ScriptResult, { readonly validity: "broken" }>): void;
}

export const RANKS = { first: 0, telling: 1, crashPoint: 2, varied: 3, costly: 4, drawn: 5 };

export const REGISTER = "register";
const OCCASIONS: readonly Occasion[] = ["follower's write", "leader's write", "election"];
/** The most calls of one kind at which a node crashes on one occasion. A leader sends each message to two followers. */
const MOST_NTH = 2;
/** Long enough for a write to be acknowledged while a sync that nothing waits for is still under way. */
const SLOW_DISKS: PlanInput = { disk: { syncMs: 50 } };
const LOAD: PlanInput = { rate: 20 };

export class StoreCases {
  style: Style;
  /** Whether the first cases have shown the style. */
  isStyled = false;
  readonly #workloads: readonly string[];
  readonly #add: (pending: Pending) => void;

  constructor(workloads: readonly string[], style: Style, add: (pending: Pending) => void) {
    this.style = style;
    this.#workloads = workloads;
    this.#add = add;
  }

  /** The first case has no fault, and is tried again until the style fits. */
  begin(): void {
    const [workload = REGISTER] = this.#workloads;
    const writer = new ScriptWriter({ ...this.style, hasEnding: false });
    const steps = workload === REGISTER ? writer.calm() : writer.underLoad();
    const learn: Pending["learn"] = ({ validity, lack }) => {
      const { hasLeader, readsFollowers } = this.style;
      const isWrong = validity === "invalid" && workload === REGISTER && hasLeader && readsFollowers;
      if (!isWrong && lack !== NO_LEADER)
        return validity === "valid" ? this.#tryFailover(plainRounds(this.style.nodes)[0]) : undefined;
      this.style = { ...this.style, ...(isWrong ? { readsFollowers: false } : { hasLeader: false }) };
      this.begin();
    };
    this.#add({
      workload,
      event: "no fault",
      rank: RANKS.first,
      steps,
      ...(workload !== REGISTER && { settings: LOAD }),
      learn,
    });
  }

  /** The plainest round comes before the ending alone, since a failure of that repeats on any backend. */
  #tryFailover(round?: Round): void {
    const writer = new ScriptWriter({ ...this.style, hasEnding: round === undefined });
    const learn: Pending["learn"] = ({ validity, lack }) => {
      const failsOver = lack === undefined;
      this.style = { ...this.style, failsOver, hasEnding: round ? failsOver : validity === "valid" };
      if (round && failsOver) this.#tryFailover();
      else this.#addAll();
    };
    const steps = round ? writer.ofRound(round) : writer.calm();
    if (!this.style.hasEnding || this.#workloads[0] !== REGISTER) this.#addAll();
    else this.#add({ workload: REGISTER, event: "failover", rank: RANKS.first, steps, round, learn });
  }

  #addAll(): void {
    this.isStyled = true;
    const { nodes, hasLeader, failsOver } = this.style;
    const writer = new ScriptWriter(this.style);
    for (const workload of this.#workloads.filter((name) => name !== REGISTER))
      for (const round of plainRounds(nodes))
        this.#add({
          workload,
          event: "one round",
          rank: RANKS.costly,
          steps: writer.underLoad(round),
          settings: LOAD,
        });
    if (!this.#workloads.includes(REGISTER)) return;
    for (const round of [...plainRounds(nodes), ...variedRounds(nodes)])
      this.#add({
        workload: REGISTER,
        event: "one round",
        rank: isTelling(round) ? RANKS.telling : RANKS.varied,
        round,
        steps: writer.ofRound(round),
        ...(round.variation === "slow disks" && { settings: SLOW_DISKS }),
      });
    if (!failsOver || nodes < 3) return;
    if (hasLeader) {
      this.#add({
        workload: REGISTER,
        event: "one round",
        rank: RANKS.telling,
        steps: writer.withoutMajority(),
      });
      for (const steps of writer.ofElections())
        this.#add({ workload: REGISTER, event: "election", rank: RANKS.telling, steps });
    }
    for (const occasion of OCCASIONS.filter((each) => hasLeader || each !== "election")) {
      const learn: Pending["learn"] = ({ calls = [] }) => {
        for (const point of crashPointsAt(withEffect(calls)))
          this.#add({
            workload: REGISTER,
            event: "crash point",
            rank: point.power && point.nth === 1 ? RANKS.crashPoint : RANKS.varied,
            steps: writer.atCrashPoint(occasion, point),
          });
      };
      this.#add({ workload: REGISTER, rank: RANKS.crashPoint, steps: writer.atCrashPoint(occasion), learn });
    }
  }
}

function crashPointsAt(calls: readonly { name: string; target: string; count: number }[]): CrashPoint[] {
  return calls.flatMap(({ name, target, count }) =>
    Array.from({ length: Math.min(count, MOST_NTH) }, (_, i) => i + 1).flatMap((nth) =>
      [true, false].map((power) => ({ name, target, nth, power })),
    ),
  );
}
