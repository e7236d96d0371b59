/**
 * Network partitions. A grudge is a list of directed pairs whose messages vanish. Shapes after Jepsen's nemesis
 * namespace and Alquraan et al., OSDI 2018 (complete, partial and simplex partitions).
 */

import { abilityOf } from "../../core/cluster/abilities.ts";
import { leadersToHit } from "../../core/cluster/aimed-leaders.ts";
import type { Cluster, Lag, Logs } from "../../core/cluster.ts";
import type { Fault, FaultOptions } from "../../core/fault.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { ServiceNodes } from "../../core/plan/services.ts";
import { noteNarrowing } from "../../core/runner/faults/unused.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND, type Runtime, SECOND, type Timer } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { UsageError } from "../../core/usage-error.ts";
import { candidatesOf } from "../consensus/requests.ts";
import { type Damage, damageLinks, spanFault } from "../spans.ts";
import {
  isCut,
  namesZone,
  oneOfTarget,
  partitionShapes,
  resolveTarget,
  restriction,
  type Shape,
  ZONE,
} from "../targets.ts";
import { sidesOfZone, zonedIn } from "./zone.ts";

export type Grudge = readonly (readonly [from: NodeId, to: NodeId])[];

/** Both directions between every member of `left` and every member of `right`. */
export function cutBetween(left: readonly NodeId[], right: readonly NodeId[]): Grudge {
  return [...cutTowards(left, right), ...cutTowards(right, left)];
}

/** Drops what `from` sends to `to`, but not the other direction. No node is cut off from itself. */
export function cutTowards(from: readonly NodeId[], to: readonly NodeId[]): Grudge {
  return from.flatMap((a) => to.filter((b) => b !== a).map((b) => [a, b] as const));
}

/** The cut links in the history's notation. */
export function written(grudge: Grudge): readonly string[] {
  return grudge.map(([from, to]) => `${from}>${to}`);
}

/** Two halves that share one member, which both can reach. */
export function bridge(nodes: readonly NodeId[]): Grudge {
  const middle = Math.floor(nodes.length / 2);
  return cutBetween(nodes.slice(0, middle), nodes.slice(middle + 1));
}

/**
 * Every member sees a majority, yet no two see the same one: each hears only its nearest neighbours on a ring.
 * With three members or fewer that is a bridge.
 */
export function majoritiesRing(nodes: readonly NodeId[]): Grudge {
  const n = nodes.length;
  const near = Math.ceil(Math.floor(n / 2) / 2);
  const pairs: (readonly [NodeId, NodeId])[] = [];
  for (let i = 0; i < n; i++) {
    for (let j = 0; j < n; j++) {
      if (Math.min((i - j + n) % n, (j - i + n) % n) > near)
        pairs.push([nodes[i] as NodeId, nodes[j] as NodeId]);
    }
  }
  return pairs.length > 0 ? pairs : bridge(nodes);
}

const shapes = {
  /** The first half against the rest. */
  halves: (nodes: readonly NodeId[]) => split(nodes),
  "random-halves": (nodes: readonly NodeId[], random: Random) => split(random.shuffle(nodes)),
  "isolate-one": (nodes: readonly NodeId[], random: Random) => isolate(nodes, random.pick(nodes)),
  bridge: (nodes: readonly NodeId[], random: Random) => bridge(random.shuffle(nodes)),
  "majorities-ring": (nodes: readonly NodeId[], random: Random) => majoritiesRing(random.shuffle(nodes)),
  "isolate-leader": (nodes: readonly NodeId[], _random: Random, leader: NodeId) => isolate(nodes, leader),
  /** The leader among as few as possible: the others can elect another. */
  "leader-in-minority": (nodes: readonly NodeId[], random: Random, leader: NodeId) =>
    split([leader, ...random.shuffle(others(nodes, leader))], Math.ceil(nodes.length / 2) - 1),
  "leader-in-majority": (nodes: readonly NodeId[], random: Random, leader: NodeId) =>
    split([leader, ...random.shuffle(others(nodes, leader))], Math.floor(nodes.length / 2) + 1),
  /** The leader receives from all nodes, and none receives from it. */
  mute: (nodes: readonly NodeId[], random: Random, leader: NodeId) => {
    const victim = random.chance(0.5) ? leader : random.pick(nodes);
    return cutTowards([victim], nodes);
  },
  /** All nodes receive from the leader, and it receives from none. */
  deaf: (nodes: readonly NodeId[], random: Random, leader: NodeId) => {
    const victim = random.chance(0.5) ? leader : random.pick(nodes);
    return cutTowards(nodes, [victim]);
  },
} as const satisfies {
  readonly [shape in Shape]: (nodes: readonly NodeId[], random: Random, leader: NodeId) => Grudge;
};

/** The pairs that a shape cuts. Only the shapes around the leader use `leader`. */
export function grudge(shape: Shape, nodes: readonly NodeId[], random: Random, leader: NodeId): Grudge {
  return shapes[shape](nodes, random, leader);
}

function others(nodes: readonly NodeId[], one: NodeId): readonly NodeId[] {
  return nodes.filter((node) => node !== one);
}

function isolate(nodes: readonly NodeId[], victim: NodeId): Grudge {
  return cutBetween([victim], nodes);
}

function split(nodes: readonly NodeId[], at: number = Math.floor(nodes.length / 2)): Grudge {
  const cut = Math.max(1, at);
  return cutBetween(nodes.slice(0, cut), nodes.slice(cut));
}

/**
 * Parses a grudge: "n1,n2|n3" cuts the groups off from each other, and nodes that are not named keep all their links. A
 * service stands for its nodes: "api|db".
 */
export function parseGrudge(
  text: string,
  nodes: readonly NodeId[],
  services: readonly ServiceNodes[] = [],
): Grudge {
  const expand = (name: string) => services.find((service) => service.name === name)?.nodes ?? [name];
  const groups = text.split("|").map((group) => group.split(",").flatMap((name) => expand(name.trim())));
  const named = groups.flat();
  const stranger = named.find((name) => !nodes.includes(name));
  if (stranger !== undefined || groups.length < 2 || new Set(named).size < named.length) {
    throw new UsageError(
      `target ${text} is not a partition; write groups of nodes such as ${services.length > 0 ? `${nodes[0]}|${nodes.at(-1)}` : "n1,n2|n3"} with each of ${nodes.join(", ")} at most once`,
    );
  }
  return groups.flatMap((group, i) => groups.slice(i + 1).flatMap((other) => cutBetween(group, other)));
}

/** Whether a target names the leaders, of the cluster or of a service. As a shape, it cuts them off from all nodes. */
export function namesLeaders(target: string): boolean {
  return /^([^:|]+:)?leaders$/.test(target);
}

/** The shape that the plan's target names, or else one of `usual`. As a shape, a target of nodes cuts those nodes off. */
function drawShape(
  random: Random,
  { target = "all", services }: FaultOptions,
  usual: readonly Shape[],
): string {
  if (isCut(target) || namesLeaders(target)) return target;
  const cuts = services === undefined ? [] : serviceCuts(services, target, random, usual);
  // It is drawn in any case, so that the fault's other parameters do not depend on the target.
  const drawn = random.pick(cuts.length > 0 ? cuts : usual);
  const isOfService = services?.some(({ name, nodes }) => [name, `${name}:all`, ...nodes].includes(target));
  return target === "all" || (isOfService && cuts.length > 0) ? drawn : target;
}

/**
 * The cuts where traffic flows: between a service, or one of its nodes, and what it depends on; and within a cluster
 * that others depend on; and around the leader of a service that depends on others. With a `target` that names a service
 * or a node, only the cuts that concern it.
 */
function serviceCuts(
  services: readonly ServiceNodes[],
  target: string,
  random: Random,
  usual: readonly Shape[],
): string[] {
  const [named = ""] = target.split(":");
  const aim = services.find(({ name, nodes }) => name === named || nodes.includes(named));
  const side = (service: ServiceNodes): string => {
    if (service.nodes.includes(named)) return named;
    return service.nodes.length > 1 && random.chance(0.5) ? random.pick(service.nodes) : service.name;
  };
  return services.flatMap((service) => {
    const needed = services.filter(({ name }) => service.dependsOn.includes(name));
    const edges = needed.filter((other) => aim === undefined || aim === service || aim === other);
    const isCluster = service.nodes.length > 1 && (aim ?? service) === service;
    const between = edges.map((other) => `${side(service)}|${side(other)}`);
    if (isCluster && service.nodes.includes(named))
      return [...between, needed.length === 0 ? `${named}|${others(service.nodes, named)}` : named];
    return [
      ...between,
      ...(isCluster && needed.length === 0 ? [`${service.name}:${random.pick(usual)}`] : []),
      ...(isCluster && needed.length > 0 && service.hasLeader ? [`${service.name}:leaders`] : []),
    ];
  });
}

/** The share of the partitions that cut off a zone, in a system that has zones. */
const OF_ZONES = 1 / 4;

function drawPartition(random: Random, options: FaultOptions): string {
  const { target = "all", services } = options;
  const hasZones = target === "all" && zonedIn(services).stores.length > 0;
  return hasZones && random.fork(ZONE).chance(OF_ZONES) ? ZONE : drawShape(random, options, partitionShapes);
}

/** The links that a shape cuts now, and what the history records of them. */
interface Cut {
  readonly pairs: Grudge;
  readonly evidence: Fields;
}

function cutOf(shape: string, pairs: Grudge, more: Fields = {}): Cut {
  return { pairs, evidence: { shape, ...more, cut: written(pairs) } };
}

async function resolveShape(shape: string, cluster: Cluster<unknown>, random: Random): Promise<Cut> {
  if (!namesZone(shape)) return cutOf(shape, await cutPairs(shape, cluster, random));
  const sides = await sidesOfZone(shape, cluster, random);
  return cutOf(shape, cutBetween(...sides), { sides });
}

async function cutPairs(shape: string, cluster: Cluster<unknown>, random: Random): Promise<Grudge> {
  if (shape.includes("|")) return parseGrudge(shape, cluster.nodes, cluster.services);
  const [name, within = name] = shape.split(":");
  const { nodes } = cluster.services?.find((service) => service.name === name) ?? cluster;
  if (namesLeaders(shape)) {
    const leaders = await leadersToHit(cluster, nodes);
    const victims = leaders.length > 0 ? leaders : [random.pick(nodes)];
    const rest = cluster.nodes.filter((node) => !victims.includes(node));
    return [...cutBetween(victims, rest), ...cutTowards(victims, victims)];
  }
  if (!isCut(within as string)) {
    const targeted = await resolveTarget(shape, cluster, random);
    // To cut off all followers would be to cut off the leader.
    const minority = Math.max(1, Math.ceil(nodes.length / 2) - 1);
    const victims =
      within === "followers" ? random.shuffle(targeted).slice(0, random.between(1, minority)) : targeted;
    const rest = cluster.nodes.filter((node) => !victims.includes(node));
    return rest.length > 0 ? cutBetween(victims, rest) : cutTowards(victims, victims);
  }
  const pairs = grudge(within as Shape, nodes, random, await anyLeader(cluster, random, nodes));
  // Two nodes have no bridge and no ring.
  return pairs.length > 0 ? pairs : split(nodes);
}

/** The newest leader among `nodes`. Terms of two services do not compare, so each service is as likely. */
async function anyLeader(cluster: Cluster<unknown>, random: Random, nodes = cluster.nodes): Promise<NodeId> {
  const leaders = await leadersToHit(cluster, nodes);
  const newest = (cluster.services ?? [cluster]).flatMap(
    (service) => leaders.find((node) => service.nodes.includes(node)) ?? [],
  );
  return newest.length > 0 ? random.fork("service").pick(newest) : random.pick(nodes);
}

export const partition: Fault = spanFault({
  name: "partition",
  effect: "cut",
  summary: "cuts network links, for example between two halves of the cluster or around the leader",
  needs: ["links"],
  leastNodes: 2,
  colour: "#e8a33d",
  draw: (random, options) => ({ shape: drawPartition(random, options) }),
  begin: cutShape,
});

const DIRECTIONS: readonly string[] = ["mute", "deaf"];

export const oneWay: Fault = spanFault({
  name: "one-way",
  summary: "drops all that one node sends, or all that it receives",
  needs: ["links"],
  leastNodes: 2,
  colour: "#d4ac0d",
  draw: (random, options) => ({
    shape: DIRECTIONS.find((shape) => shape === options.target) ?? random.pick(DIRECTIONS),
    ...restriction(options),
  }),
  async begin(cluster, value, random) {
    const shape = String(value.shape);
    const candidates = DIRECTIONS.includes(shape) && (await candidatesOf(value, cluster, random));
    if (!candidates) return cutShape(cluster, value, random);
    const victim = [oneOfTarget(value, candidates, random)];
    const { nodes } = cluster;
    return cut(
      cluster,
      cutOf(shape, shape === "mute" ? cutTowards(victim, nodes) : cutTowards(nodes, victim)),
    );
  },
});

async function cutShape(cluster: Cluster<unknown>, value: Fields, random: Random): Promise<Damage> {
  return cut(cluster, await resolveShape(String(value.shape), cluster, random));
}

async function cut(cluster: Cluster<unknown>, { pairs, evidence }: Cut): Promise<Damage> {
  return damageLinks(cluster, pairs, { cut: true }, evidence);
}

/** The interval at which the lag is polled. The wait continues as long as the lag grows. */
const LOOK = 2 * SECOND;
/** The limit on polls: the nemesis does nothing else meanwhile, and some systems write by themselves forever. */
const MOST_LOOKS = 150;

/** Waits until the leader has compacted the entries that `node` lacks, or until that is no longer likely. */
async function outrunning(logs: Logs, node: NodeId, runtime: Runtime): Promise<Lag | null> {
  // Without a leader there is no lag.
  const look = () => logs.lag(node).catch(() => null);
  let lag = await look();
  for (let looks = 0, before = -1; looks < MOST_LOOKS; looks++) {
    if (lag === null || lag.dropped > 0 || lag.entries <= before) break;
    before = lag.entries;
    await wait(runtime, LOOK);
    lag = await look();
  }
  return lag;
}

/** This partition has no random length: it ends when the leader has compacted what the victim lacks. */
export const outrun: Fault = spanFault({
  name: "outrun",
  summary: "isolates a follower until the leader has compacted its log and must send a snapshot",
  needs: ["links", "logs"],
  leastNodes: 3,
  colour: "#b9770e",
  stretch: 0.2,
  draw: (_random, options) => (namesLeaders(options.target ?? "") ? {} : restriction(options)),
  async begin(cluster, value, random, runtime) {
    const logs = abilityOf(cluster, "logs");
    const leader = await anyLeader(cluster, random);
    const named = await candidatesOf(value, cluster, random);
    const followers = others(named ?? cluster.nodes, leader);
    // If the target is the leader, its successor has to outrun it.
    const victim = followers.length > 0 ? random.pick(followers) : leader;
    noteNarrowing(value, [victim], named ?? []);
    const { evidence, heal } = await cut(cluster, cutOf("isolate-one", isolate(cluster.nodes, victim)));
    return {
      evidence,
      async heal() {
        const lag = await outrunning(logs, victim, runtime);
        const isOutrun = lag !== null && lag.dropped > 0;
        // A connection that outlives the partition delivers the entries in flight, which can make the snapshot needless.
        if (isOutrun)
          for (const node of others(cluster.nodes, victim))
            await abilityOf(cluster, "links").reset(node, victim);
        const healed = await heal();
        return { evidence: { ...healed.evidence, lag }, hits: isOutrun ? 1 : 0 };
      },
    };
  },
});

/** A link that comes and goes faster than an election: connections die again and again, terms may climb. */
export const flapping: Fault = spanFault({
  name: "flapping",
  effect: "flapping",
  summary: "starts and heals a partition repeatedly, faster than elections settle",
  needs: ["links"],
  leastNodes: 2,
  colour: "#c98522",
  draw: (random, options) => ({
    shape: drawShape(random, options, ["isolate-one", "isolate-leader", "random-halves"]),
    periodMs: random.between(50, 1_500),
  }),
  async begin(cluster, value, random, runtime) {
    const links = await resolveShape(String(value.shape), cluster, random);
    return flap(cluster, runtime, links, Number(value.periodMs));
  },
});

function flap(cluster: Cluster<unknown>, runtime: Runtime, links: Cut, periodMs: number): Damage {
  let damage: Damage | undefined;
  let hits = 0;
  let flips = 0;
  let over = false;
  let timer: Timer | undefined;
  const flip = async (): Promise<void> => {
    if (damage === undefined) damage = await cut(cluster, links);
    else {
      hits += (await damage.heal()).hits;
      damage = undefined;
    }
  };
  const again = (): void => {
    if (over) return;
    timer = runtime.timer(periodMs * MILLISECOND, () => {
      flips++;
      flipping = flip().then(again, again);
    });
  };
  let flipping = flip().then(again, again);
  return {
    evidence: { shape: String(links.evidence.shape), periodMs, ...links.evidence },
    isIneffective: () => hits === 0 && damage?.isIneffective?.() !== false,
    async heal() {
      over = true;
      timer?.cancel();
      await flipping;
      if (damage !== undefined) await flip();
      return { evidence: { flips }, hits };
    },
  };
}
