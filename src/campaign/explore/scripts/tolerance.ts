/**
 * Learns from a store's first scripts which outages it serves through.
 *
 * A store with `quorum: "majority"` owes service while a minority is away, so its scripts wait for that service, and
 * convict the store if it does not come. Any other store owes nothing while a fault lasts. Its scripts wait a few times as
 * long as a failover has taken, and then go on. They do not wait at all while a node is away that the store cannot do
 * without, such as a controller or the only owner of a shard.
 */

import { nodeNames } from "../../../../core/plan/services.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import type { Step } from "../../../../core/script/steps.ts";
import type { SystemDefinition } from "../../../../systems/define.ts";
import { LEADER_CUT_OFF } from "../../../search/scripts/rounds.ts";
import { ScriptWriter, type Style } from "../../../search/scripts/writer.ts";
import { type Pending, RANKS, type Subject } from "./cases.ts";
import type { ScriptObservation } from "./trial.ts";

/** The seconds for which a script waits for service that the store does not owe. The first scripts wait the most. */
const WAIT = { least: 5, most: 60, failovers: 3 };

type Lesson = Pick<Pending, "steps" | "settings" | "round">;

export class Tolerance {
  /** The nodes without which the store did not serve. */
  essentialNodes: readonly string[];
  /** Whether the store owes service while a minority is away, and has not been seen to fail in that. */
  isOwed: boolean;
  readonly #nodes: readonly string[];
  #slowest = 0;

  constructor({ quorum }: SystemDefinition, nodes: number, essentialNodes: readonly string[] = []) {
    this.#nodes = nodeNames(nodes);
    this.isOwed = quorum === "majority" && nodes > 2;
    this.essentialNodes = quorum === "all" ? this.#nodes : essentialNodes;
  }

  /** The fields that the plan of a script on so many nodes gets. */
  settings(nodes: number): PlanInput {
    if (this.isOwed) return {};
    const outageWait = Math.min(WAIT.most, Math.max(WAIT.least, Math.ceil(WAIT.failovers * this.#slowest)));
    const essentialNodes = this.needsAll ? nodeNames(nodes) : [...this.essentialNodes];
    return { outageWait, ...(essentialNodes.length > 0 && { essentialNodes }) };
  }

  get needsAll(): boolean {
    return this.essentialNodes.length === this.#nodes.length;
  }

  /** Runs the scripts that show all this, and corrects the subject's style. `add` says whether the search may run one. */
  learn(subject: Subject, add: (pending: Pending) => boolean, next: () => void): void {
    const lessons = this.#lessons(subject);
    const resume = (result?: ScriptObservation): void => {
      const { done, value } = lessons.next(result);
      if (done) next();
      else if (!add({ event: "failover", rank: RANKS.first, ...value, learn: resume })) resume();
    };
    resume();
  }

  /** Yields each script, and gets its result. There is none if the search may not inject the script's faults. */
  *#lessons(subject: Subject): Generator<Lesson, void, ScriptObservation | undefined> {
    const restyle = (change: Partial<Style>): void => {
      subject.style = { ...subject.style, ...change };
    };
    const { nodes, hasLeader } = subject.style;
    const writer = new ScriptWriter({ ...subject.style, hasEnding: false });
    const patient = (steps: Step[]): Lesson => ({
      steps,
      settings: this.isOwed ? {} : { outageWait: WAIT.most },
    });
    // The plainest round comes before the ending alone, since a failure of that round repeats on any backend.
    if (subject.style.failsOver && (this.isOwed || hasLeader)) {
      const round = LEADER_CUT_OFF;
      const failsOver = this.#hasServed(yield { ...patient(writer.ofRound(round)), round });
      restyle({ failsOver });
      // That failure is a finding already, and would hide any other in the scripts that follow.
      if (this.isOwed && !failsOver) [this.isOwed, this.essentialNodes] = [false, this.#nodes];
    }
    // Clients may still reach a node that is cut off from its peers, so a kill says more than a partition.
    const fault = ["kill", "pause", "partition"].find((each) => subject.faults.includes(each));
    if (!this.isOwed && subject.operations.hasProbe && fault !== undefined) {
      for (const node of this.#nodes.filter((each) => !this.essentialNodes.includes(each)))
        if (!this.#hasServed(yield patient(writer.withoutNodes([node], fault))))
          this.essentialNodes = [...this.essentialNodes, node];
      if (!hasLeader && this.essentialNodes.length > 0) restyle({ failsOver: false });
      // A controller may be needed only for a failover. If every node is, the store just needs a majority.
      if (hasLeader && subject.style.failsOver && nodes > 3 && this.essentialNodes.length === 0) {
        const needed: string[] = [];
        for (const node of this.#nodes)
          if (!this.#hasServed(yield { steps: writer.withoutNodes([node, "leader"], fault) }))
            needed.push(node);
        if (2 * needed.length < nodes) this.essentialNodes = needed;
      }
    }
    const ending = yield { steps: new ScriptWriter(subject.style).calm() };
    restyle({ hasEnding: ending?.validity === "valid" && ending.isHit });
  }

  #hasServed(result: ScriptObservation | undefined): boolean {
    const { lack, outages = 0, longestWait = 0 } = result ?? {};
    const hasServed = lack === undefined && outages === 0;
    if (hasServed) this.#slowest = Math.max(this.#slowest, longestWait);
    return hasServed;
  }
}
