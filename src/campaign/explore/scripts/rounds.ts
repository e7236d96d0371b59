/** The small scripts as rounds: each injects one fault, and then lets clients work. */

/** What a round injects. One that lasts takes its nodes away, and the others end at once. */
export interface Hit {
  readonly fault: "partition" | "pause" | "kill" | "power";
  /** "former" is the leader that the first round has hit. */
  readonly target: string;
  readonly lasts: boolean;
}

export interface Round extends Hit {
  /** It comes `after` the round before, `with` it at once, or `instead` of it, at the instant of that round's heal. */
  readonly join?: "after" | "with" | "instead";
  /** What differs from the usual round, which has one write. */
  readonly variation?: "no write" | "many writes" | "long" | "slow disks" | "clock back" | "clock forward";
  /** Whether the ending begins by cutting off another follower, and not the leader. */
  readonly keepsLeader?: boolean;
}

const lasting = (fault: Hit["fault"], target: string): Hit => ({ fault, target, lasts: true });
const restarts = (targets: readonly string[]): Hit[] =>
  targets.flatMap((target) => (["power", "kill"] as const).map((fault) => ({ fault, target, lasts: false })));

/** A cut link takes a node from the leader, but not from the others. */
const CUT_LINK = "follower|leader";

function hitsOf(nodes: number): Hit[] {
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

/** Whether the node that it takes away may go on believing that it leads. */
export function strandsLeader({ fault, target, lasts }: Hit): boolean {
  return lasts && fault !== "kill" && target.startsWith("leader");
}

/** Whether it says the most among the rounds like it: a partition leaves a node running, and a power loss is a kill too. */
export function isTelling({ fault, target, lasts, variation, keepsLeader }: Round): boolean {
  if (variation === undefined && !keepsLeader) return lasts || fault === "power" || target === "all";
  return fault === "partition" && target !== CUT_LINK && variation === (keepsLeader ? "long" : "clock back");
}

export function plainRounds(nodes: number): Round[][] {
  return hitsOf(nodes).map((hit) => [hit]);
}

export function variedRounds(nodes: number): Round[][] {
  const hits = hitsOf(nodes);
  const varied = (variation: NonNullable<Round["variation"]>, suits: (hit: Hit) => boolean): Round[][] =>
    hits.filter(suits).map((hit) => [{ ...hit, variation }]);
  return [
    ...varied("clock back", strandsLeader),
    ...varied("clock forward", strandsLeader),
    ...varied("slow disks", ({ fault }) => fault === "power"),
    ...varied("no write", ({ lasts }) => lasts),
    ...varied("long", ({ lasts }) => lasts),
    ...varied("many writes", ({ lasts }) => lasts),
    ...hits
      .filter(({ lasts }) => lasts)
      .flatMap((hit) => [
        [{ ...hit, keepsLeader: true }],
        [{ ...hit, keepsLeader: true, variation: "long" } as const],
      ]),
  ];
}

/** The rounds that overlap come first, since the others begin at a healthy cluster. A majority is always left. */
export function twoRounds(nodes: number, failsOver: boolean): Round[][] {
  const hits = hitsOf(nodes);
  const sizeOf = ({ target, lasts }: Hit): number => (lasts ? target.split(",").length : 0);
  const pairs = (join: NonNullable<Round["join"]>, isFirst: (hit: Hit) => boolean): Round[][] =>
    hits.filter(isFirst).flatMap((first) => {
      const hasFormer = first.target === "leader" && join === "instead";
      const former = hasFormer ? [lasting("partition", "former"), ...restarts(["former"])] : [];
      const hasSuccessor = failsOver && join !== "with";
      const hasLeader = hasSuccessor || !first.lasts || !first.target.startsWith("leader");
      return [...hits, ...former]
        .filter(
          (second) => join === "instead" || !second.lasts || 2 * (sizeOf(first) + sizeOf(second)) < nodes,
        )
        .filter((second) => hasLeader || !second.target.includes("leader"))
        .map((second) => [first, { ...second, join }]);
    });
  const lasts = (hit: Hit): boolean => hit.lasts;
  return [
    ...pairs("instead", lasts),
    ...pairs("with", lasts),
    ...pairs("after", lasts),
    ...pairs("after", (hit) => !hit.lasts),
  ];
}

/** Whether a script has each round of a smaller one, plain or with the same variation. */
export function contains(script: readonly Round[], smaller: readonly Round[]): boolean {
  const isLike = (own: Round, other: Round): boolean =>
    own.fault === other.fault &&
    own.target === other.target &&
    own.lasts === other.lasts &&
    (!other.keepsLeader || own.keepsLeader === true) &&
    (other.variation === undefined ? own.variation !== "no write" : own.variation === other.variation);
  return smaller.length === 1 && script.some((own) => isLike(own, smaller[0] as Round));
}
