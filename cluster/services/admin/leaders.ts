/** Asks nodes whether they lead. A fault that finds no leader hits a random node, so a run has to say if it never found one. */
import type { Verdict } from "../../../core/checker.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { nodesOf } from "../../../core/plan/services.ts";
import type { Plan } from "../../../core/plan.ts";
import { aimsAtLeaders } from "../../../core/runner/store/leaders.ts";
import type { Omission } from "../../../core/scope.ts";

export class LeaderSearch {
  /** The leaders of a system that has no `leads`, as far as the runner can tell. */
  inferred: () => readonly NodeId[] = () => [];
  /** How often a search has waited for an election. That time is the store's, and no delay by the tester. */
  vacancies: number = 0;
  #found: boolean | undefined;
  #defect: Error | undefined;

  /** Those of `nodes` that claim to lead, the newest term first. A node that does not answer makes no claim. */
  async among(nodes: readonly NodeId[], ask: (node: NodeId) => Promise<unknown>): Promise<readonly NodeId[]> {
    const refused = (error: unknown): void => {
      if (isDefect(error)) this.#defect ??= error;
    };
    return this.claimed(nodes, await Promise.all(nodes.map((node) => ask(node).catch(refused))));
  }

  /** The same, for what `leads` has returned for each node. */
  claimed(nodes: readonly NodeId[], claims: readonly unknown[]): readonly NodeId[] {
    const claiming = nodes
      .map((node, i) => ({ node, term: termOf(claims[i]) }))
      .filter(({ term }) => term !== undefined)
      .sort((a, b) => Number(b.term) - Number(a.term))
      .map(({ node }) => node);
    const leaders = claiming.length > 0 ? claiming : this.inferred();
    this.#found ||= leaders.length > 0;
    return leaders;
  }

  /** Whether there was a search, and no leader was ever found. */
  get isInVain(): boolean {
    return this.#found === false;
  }

  /** An error that passes, such as one during an election, leaves the verdict alone. */
  verdicts(): Verdict[] {
    if (!this.isInVain || this.#defect === undefined) return [];
    const reason = `it found no leader, and has a defect: ${this.#defect.name}: ${this.#defect.message}`;
    return [{ checker: "leads", validity: "unknown", reason, checked: 0, anomalies: [] }];
  }

  notTried(plan: Plan): Omission[] {
    // The only node is hit, whether it leads or not.
    if (!this.isInVain || nodesOf(plan).length === 1) return [];
    const lacking = (what: string, result: string): Omission => ({
      what,
      why: `no node ever said that it leads, so ${result}`,
      remedy: "Give the system a function `leads` that is true for its leader.",
    });
    return [
      ...(aimsAtLeaders(plan) ? [lacking("faults on a leader", "the faults hit random nodes")] : []),
      ...(plan.faults.includes("transfer")
        ? [lacking("whether a transfer moves the leadership", "each accepted transfer counts")]
        : []),
    ];
  }
}

/** The node that claims the newest term. A node whose `ask` fails makes no claim. */
export async function newestClaim(
  nodes: readonly NodeId[],
  ask: (node: NodeId) => Promise<unknown>,
): Promise<NodeId | undefined> {
  const claims = await Promise.all(nodes.map((node) => ask(node).catch(() => undefined)));
  return new LeaderSearch().claimed(nodes, claims)[0];
}

/** The term in the result of a system's `leads`, which is 0 in a system without terms. */
export function termOf(leads: unknown): number | undefined {
  return typeof leads === "number" ? leads : leads === true ? 0 : undefined;
}

/** `fetch` reports a failure of the network as a TypeError with a cause. */
function isDefect(error: unknown): error is Error {
  return error instanceof Error && /^(Type|Reference|Client)Error$/.test(error.name) && !("cause" in error);
}
