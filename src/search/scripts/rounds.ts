/**
 * The list of small scripts that the search runs first. Each has one round: it injects a fault, and then lets clients work.
 * `writer.ts` turns a round into steps. src/campaign/README.md names the bug for which each round is on the list.
 */

export interface Round {
  readonly fault: "partition" | "pause" | "kill" | "power";
  readonly target: string;
  /** A fault that lasts takes its nodes away, and any other fault ends at once. */
  readonly lasts: boolean;
  /** Whether the clock of the target jumps back too, which keeps a leader within a lease that has expired for the others. */
  readonly setsClockBack?: boolean;
  /** A function such as `delete` that the round calls in place of its write. */
  readonly operation?: string | undefined;
  /** An operator's request, which is made while the fault lasts, or just before a restart. */
  readonly request?: string | undefined;
}

export const outage = (fault: Round["fault"], target: string): Round => ({ fault, target, lasts: true });
export const restart = (fault: "power" | "kill", target: string): Round => ({ fault, target, lasts: false });

export const LEADER_CUT_OFF = outage("partition", "leader");
export const LEADER_WITH_OLD_CLOCK: Round = { ...LEADER_CUT_OFF, setsClockBack: true };

/** A power loss is a kill too, so a kill only stands in for a power loss that the `faults` do not allow. */
function restartOfAll(faults: readonly string[]): Round {
  return restart(faults.includes("kill") && !faults.includes("power") ? "kill" : "power", "all");
}

export function plainRounds(faults: readonly string[]): Round[] {
  return [
    LEADER_CUT_OFF,
    outage("kill", "leader"),
    outage("pause", "leader"),
    outage("partition", "follower"),
    outage("kill", "follower"),
    restartOfAll(faults),
  ];
}

/** The rounds that hit one named node, for a store whose nodes have different tasks. */
export function roundsOfNode(node: string): Round[] {
  return [outage("partition", node), outage("kill", node), restart("power", node)];
}

/** Most mistakes of a request or an operation show when a node has missed it, or when all nodes have only their disks. */
export function roundsOfRequests(faults: readonly string[]): Round[] {
  return [outage("partition", "follower"), restartOfAll(faults)];
}

/** Whether the node that it takes away may go on believing that it leads. */
export function strandsLeader({ fault, target, lasts }: Round): boolean {
  return lasts && fault !== "kill" && target === "leader";
}

/** Whether a round does all that the other round does. */
export function contains(own: Round, other: Round): boolean {
  return (
    own.fault === other.fault &&
    own.target === other.target &&
    own.lasts === other.lasts &&
    own.operation === other.operation &&
    own.request === other.request &&
    (own.setsClockBack === true || other.setsClockBack !== true)
  );
}
