/**
 * The one list of small scripts, which the search runs first and the shrinker tries in place of a failing run. Each has
 * one round: it injects a fault, and then lets clients work. `writer.ts` turns a round into steps.
 */

/** What a round injects. One that lasts takes its nodes away, and the others end at once. */
interface Hit {
  readonly fault: "partition" | "pause" | "kill" | "power";
  readonly target: string;
  readonly lasts: boolean;
}

export interface Round extends Hit {
  /**
   * What differs from the usual round, which has one write. An idle round has no reads either, since a read may add an
   * entry to the log. The nodes that it takes away are then as up to date as the others, and can win an election. A long
   * round outlasts the usual timeouts, and its ending begins by cutting off another follower in place of the leader.
   */
  readonly variation?: "idle" | "long" | "slow disks" | "clock back" | "clock forward";
  /** A function such as `delete` that the round calls in place of its write. */
  readonly operation?: string | undefined;
  /** An operator's request, which is made while the fault lasts, or just before a restart. */
  readonly request?: string | undefined;
}

const lasting = (fault: Hit["fault"], target: string): Hit => ({ fault, target, lasts: true });
const restarts = (targets: readonly string[]): Hit[] =>
  targets.flatMap((target) => (["power", "kill"] as const).map((fault) => ({ fault, target, lasts: false })));

/** A cut link takes a node from the leader, but not from the others. */
const CUT_LINK = "follower|leader";
/** The number of splits doubles with each node, so any further nodes stay with the first. */
const MOST_SPLIT_NODES = 5;

export function plainRounds(nodes: number): Round[] {
  return [
    lasting("partition", "leader"),
    lasting("kill", "leader"),
    lasting("pause", "leader"),
    lasting("partition", "follower"),
    lasting("kill", "follower"),
    ...(nodes > 2 ? [lasting("partition", CUT_LINK)] : []),
    ...(nodes > 4 ? [lasting("partition", "leader,follower")] : []),
    ...restarts(["all", "followers", "leader", "follower"]),
  ];
}

/** The rounds that hit one named node, for a store whose nodes have different tasks. */
export function roundsOfNode(node: string): Round[] {
  return [lasting("partition", node), lasting("kill", node), { fault: "power", target: node, lasts: false }];
}

/**
 * One side of each way to split the nodes into two sides of at least two nodes. In a store with a controller, it matters
 * on which side that node is.
 */
export function sidesOfSplits(nodes: readonly string[]): string[] {
  const [, ...others] = nodes.slice(0, MOST_SPLIT_NODES);
  return Array.from({ length: 1 << others.length }, (_, bits) => others.filter((_, i) => bits & (1 << i)))
    .filter(({ length }) => length > 1 && length < nodes.length - 1)
    .map((side) => side.join());
}

/** The rounds in which a node misses something, or all nodes have only their disks. Requests are tried in these. */
export const ROUNDS_OF_REQUESTS: readonly Round[] = [lasting("partition", "follower"), ...restarts(["all"])];

/** Whether the node that it takes away may go on believing that it leads. */
export function strandsLeader({ fault, target, lasts }: Hit): boolean {
  return lasts && fault !== "kill" && target.startsWith("leader");
}

/** Whether it says the most among the rounds like it: a partition leaves a node running, and a power loss is a kill too. */
export function isTelling({ fault, target, lasts, variation }: Round): boolean {
  if (variation === undefined) return lasts || fault === "power" || target === "all";
  if (variation === "idle") return target === CUT_LINK;
  return fault === "partition" && (variation === "long" || variation === "clock back");
}

export function variedRounds(nodes: number): Round[] {
  const hits = plainRounds(nodes);
  const varied = (variation: NonNullable<Round["variation"]>, suits: (hit: Hit) => boolean): Round[] =>
    hits.filter(suits).map((hit) => ({ ...hit, variation }));
  return [
    ...varied("idle", ({ fault }) => fault === "partition"),
    ...varied("clock back", strandsLeader),
    ...varied("clock forward", strandsLeader),
    ...varied("slow disks", ({ fault }) => fault === "power"),
    ...varied("long", ({ fault, target }) => fault === "partition" && target !== CUT_LINK),
  ];
}

/** Whether a round is the other one, or a variation that does all that it does. */
export function contains(own: Round, other: Round): boolean {
  return (
    own.fault === other.fault &&
    own.target === other.target &&
    own.lasts === other.lasts &&
    own.operation === other.operation &&
    own.request === other.request &&
    (other.variation === undefined ? own.variation !== "idle" : own.variation === other.variation)
  );
}
