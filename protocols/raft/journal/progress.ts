/** The verdict on the stalls that the rules of progress have found inside nodes. */
import type { Verdict } from "../../../core/checker.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";

export class Stalls {
  /** How often a node was looked at. */
  samples = 0;
  /** The first of each kind. */
  readonly #stalls = new Map<string, { explanation: string; node: NodeId; time: Nanos }>();

  add(name: string, explanation: string, node: NodeId, time: Nanos): void {
    this.#stalls.getOrInsert(name, { explanation, node, time });
  }

  /** Once a Raft invariant is broken, from `brokenAt` on, progress is not required. `more` ends the reason of a pass. */
  verdict(brokenAt: Nanos, more = ""): Verdict | undefined {
    const anomalies = [...this.#stalls]
      .filter(([, { time }]) => time < brokenAt)
      .map(([name, { explanation, node, time }]) => {
        return { name, guarantee: "liveness: progress", explanation, witness: [], time, facts: { node } };
      });
    const [first] = anomalies;
    const base = { checker: "progress-invariants", checked: this.samples, anomalies };
    if (first !== undefined) {
      const reason = `${first.name}: ${first.explanation}`;
      return { ...base, validity: "invalid", reason, evidence: { time: first.time } };
    }
    if (this.samples === 0 || Number.isFinite(brokenAt)) return undefined;
    const reason = `nothing was overdue in ${this.samples} samples of nodes${more}`;
    return { ...base, validity: "valid", reason };
  }
}
