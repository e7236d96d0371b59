/** Lists the cases of a replicated store under one workload, the likeliest first. Some follow from earlier results. */

import { nodeNames } from "../../../../core/plan/services.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { NO_LEADER } from "../../../../core/script/cast.ts";
import type { Step } from "../../../../core/script/steps.ts";
import type { Operations } from "../../../search/scripts/operations.ts";
import {
  LEADER_WITH_OLD_CLOCK,
  plainRounds,
  type Round,
  roundsOfNode,
  roundsOfRequests,
} from "../../../search/scripts/rounds.ts";
import { type CrashPoint, type Occasion, ScriptWriter, type Style } from "../../../search/scripts/writer.ts";
import { type ScriptObservation, withEffect } from "./trial.ts";

/** The kinds of case, in their order. */
export const KINDS = [
  "no fault",
  "failover",
  "one round",
  "request",
  "election",
  "crash point",
  "stall point",
  "long",
  "recovery",
  "drawn",
  "aimed",
] as const;
export type Kind = (typeof KINDS)[number];

/** A script with the calls of a register, before it is translated for its workload. */
export interface Pending {
  /** Undefined for a run that only finds out which cases there are. */
  readonly event?: Kind;
  readonly rank: number;
  /** The name of a listed script, or the moves of a drawn script, by which bench/search/hunts.ts measures what each finds. */
  readonly names?: readonly string[];
  readonly steps: readonly Step[];
  /** Set if the steps have been translated already. */
  readonly isTranslated?: boolean;
  /** Set if an earlier script has held a thread at the same stall point. */
  readonly repeatsPoint?: boolean;
  readonly settings?: PlanInput;
  readonly round?: Round | undefined;
  learn?(result: ScriptObservation): void;
}

export const RANKS = { first: 0, telling: 1, crashPoint: 2, varied: 3, stall: 4, drawn: 5 };

type ScriptStrategy = "listed-scripts" | "drawn-scripts" | "stalls";

export function strategyOf({ rank }: Pick<Pending, "rank">): ScriptStrategy {
  return rank === RANKS.drawn ? "drawn-scripts" : rank === RANKS.stall ? "stalls" : "listed-scripts";
}

/** A workload, with what its first cases have shown. */
export interface Subject {
  readonly workload: string;
  style: Style;
  operations: Operations;
  /** The faults that its scripts may inject, and those among them that are an operator's requests. */
  readonly faults: readonly string[];
  readonly requests: readonly string[];
  /** Whether the first cases have shown the style. */
  isStyled: boolean;
}

const OCCASIONS: readonly Occasion[] = ["follower's write", "leader's write", "election"];
/** The most calls of one kind at which a node crashes on one occasion. A leader sends each message to two followers. */
const MOST_NTH = 2;
/** A load with which rare functions occur within a second, and many calls are under way at once. */
const DENSE_LOAD: PlanInput = { rate: 50, concurrency: 9 };

/** The script that shows which functions the client has. */
export function surveyOf(style: Style): Pick<Pending, "steps" | "settings"> {
  return { steps: new ScriptWriter(style).survey(), settings: DENSE_LOAD };
}

export class StoreCases {
  readonly #subject: Subject;
  readonly #add: (pending: Pending) => void;

  constructor(subject: Subject, add: (pending: Pending) => void) {
    this.#subject = subject;
    this.#add = add;
  }

  /** The first cases have no fault, and are tried again until the style fits. Then `next` is called. */
  begin(next: () => void): void {
    const subject = this.#subject;
    const writer = new ScriptWriter({ ...subject.style, hasEnding: false });
    const again = (change: Partial<Style>): void => {
      subject.style = { ...subject.style, ...change };
      this.begin(next);
    };
    const surveyed: Pending["learn"] = ({ validity, lack, successes = {} }) => {
      if (lack === NO_LEADER) return again({ hasLeader: false });
      const { single, further } = subject.operations;
      subject.operations = { ...subject.operations, further: further.filter((f) => successes[f]) };
      if (single !== undefined || validity === "valid") next();
    };
    const first = { event: "no fault", rank: RANKS.first } as const;
    const survey = { ...first, ...surveyOf(subject.style), learn: surveyed };
    const learn: Pending["learn"] = ({ validity, lack }) => {
      const { hasLeader, readsFollowers } = subject.style;
      if (validity === "invalid" && hasLeader && readsFollowers) again({ readsFollowers: false });
      else if (lack === NO_LEADER) again({ hasLeader: false });
      else if (validity === "valid") this.#add(survey);
    };
    this.#add(subject.operations.single ? { ...first, steps: writer.calm(), learn } : survey);
  }

  /** The rounds with one plain fault, and the operator's requests. */
  addPlain(rank: number): void {
    for (const round of plainRounds(this.#subject.faults)) this.#addRound(round, rank);
    this.#addRequests(rank);
  }

  #addRequests(rank: number): void {
    const { style, operations, requests } = this.#subject;
    const writer = new ScriptWriter(style);
    for (const request of requests)
      for (const operation of operations.single ? [undefined, ...operations.further] : [undefined])
        this.#add({
          event: "request",
          rank,
          names: ["request"],
          steps: writer.ofRequest(request, operation),
        });
  }

  /** Unless the store `isOwed` service by any majority, its nodes may have different tasks, and scripts name each. */
  addAll(isOwed: boolean): void {
    const { style, operations, faults, requests } = this.#subject;
    const { nodes, hasLeader, failsOver } = style;
    const writer = new ScriptWriter(style);
    for (const round of [...plainRounds(faults), LEADER_WITH_OLD_CLOCK]) this.#addRound(round, RANKS.telling);
    // Reads of followers that fail without any fault would hide what these scripts look for.
    const writers = isOwed && hasLeader ? [] : nodeNames(nodes);
    for (const node of style.readsFollowers ? writers : [])
      this.#addNamed("lone writer", RANKS.crashPoint, [writer.withLoneWriter(node)]);
    const hasMajority = failsOver && nodes > 2;
    if (hasMajority && hasLeader) {
      this.#addNamed("no majority", RANKS.telling, [writer.withoutMajority()]);
      this.#addNamed("lost winner", RANKS.telling, writer.ofElections(), "election");
    }
    this.#addRequests(RANKS.telling);
    for (const operation of [undefined, ...operations.further])
      for (const request of operation === undefined ? requests : [undefined, ...requests])
        for (const round of roundsOfRequests(faults))
          this.#addRound({ ...round, operation, request }, RANKS.telling);
    // Without a leader, the plain rounds have named the first two nodes.
    for (const node of !isOwed || !hasLeader ? nodeNames(nodes).slice(hasLeader ? 0 : 2) : [])
      for (const round of roundsOfNode(node)) this.#addRound(round, RANKS.crashPoint);
    if (style.readsFollowers) this.#addNamed("one stale node", RANKS.crashPoint, [writer.withOneStaleNode()]);
    for (const size of hasMajority && !hasLeader ? [1, nodes - 1] : [])
      this.#addNamed("no second phase", RANKS.crashPoint, [writer.withoutSecondPhase(size)]);
    const occasions = hasMajority
      ? OCCASIONS.filter((each) => hasLeader || each !== "election")
      : ["write" as const];
    for (const occasion of [...requests.map((request) => ({ request })), ...occasions]) {
      const learn: Pending["learn"] = ({ calls = [] }) => {
        for (const point of crashPointsAt(withEffect(calls)))
          this.#add({
            event: "crash point",
            names: [`crash point in ${typeof occasion === "string" ? occasion : "request"}`],
            rank: point.power && point.nth === 1 ? RANKS.crashPoint : RANKS.varied,
            steps: writer.atCrashPoint(occasion, point),
          });
      };
      this.#add({ rank: RANKS.crashPoint, steps: writer.atCrashPoint(occasion), learn });
    }
  }

  #addNamed(name: string, rank: number, scripts: readonly Step[][], event: Kind = "one round"): void {
    for (const steps of scripts) this.#add({ event, names: [name], rank, steps });
  }

  #addRound(round: Round, rank: number): void {
    const steps = new ScriptWriter(this.#subject.style).ofRound(round);
    this.#add({ event: "one round", names: [nameOf(round)], rank, round, steps });
  }
}

function nameOf({ fault, target, lasts, setsClockBack, operation, request }: Round): string {
  const hit = `${fault === "kill" && !lasts ? "restart" : fault} ${target}`;
  return [hit, setsClockBack && "clock back", operation, request && "request"].filter(Boolean).join(" + ");
}

function crashPointsAt(calls: readonly { name: string; target: string; count: number }[]): CrashPoint[] {
  return calls.flatMap(({ name, target, count }) =>
    Array.from({ length: Math.min(count, MOST_NTH) }, (_, i) => i + 1).flatMap((nth) =>
      [true, false].map((power) => ({ name, target, nth, power })),
    ),
  );
}
