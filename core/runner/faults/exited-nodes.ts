/**
 * An error of a node that has exited by itself, or whose endpoint is lost, is no refusal, even if it is declared as definite.
 * core/timeline/absences.ts has the rule, and applies it to the nodes that a fault keeps away.
 */
import type { Processes } from "../../cluster.ts";
import type { NodeId, Outcome } from "../../history/op.ts";
import { asUnanswered, failsLikeResponse } from "../../timeline/absences.ts";
import type { Ownership } from "./ownership.ts";

export class ExitedNodes {
  readonly #processes: Processes | undefined;
  readonly #ownership: Ownership;
  readonly #isLost: (node: NodeId) => boolean;
  /** The errors that each node's clients got while it was down. They last until it serves, since a start takes time. */
  readonly #errors = new Map<NodeId, Set<string>>();
  /** Whether a call has succeeded while its node was down. The clients then ask other nodes too. */
  #clientsAskOthers = false;

  constructor(processes: Processes | undefined, ownership: Ownership, isLost: (node: NodeId) => boolean) {
    this.#processes = processes;
    this.#ownership = ownership;
    this.#isLost = isLost;
  }

  /** To be called when a request is sent. The function that it returns gives the outcome to record. */
  observe(node: NodeId): (outcome: Outcome) => Outcome {
    const isDown = (): boolean => this.#processes?.state(node) === "dead";
    const [wasDown, wasLost] = [isDown(), this.#isLost(node)];
    return (outcome) => {
      const stayedDown = wasDown && isDown();
      if (outcome.type === "ok") {
        this.#errors.delete(node);
        this.#clientsAskOthers ||= stayedDown;
        return outcome;
      }
      if (this.#clientsAskOthers) return outcome;
      const { error } = outcome;
      const isAway = stayedDown || (wasLost && this.#isLost(node));
      if (isAway && !this.#ownership.isHalted(node) && failsLikeResponse(outcome))
        this.#errors.set(node, (this.#errors.get(node) ?? new Set<string>()).add(error));
      return this.#errors.get(node)?.has(error) ? { ...outcome, error: asUnanswered(error) } : outcome;
    };
  }
}
