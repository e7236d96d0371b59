/** Which dependencies may lose a minority of their members, and how one is broken. */

import type { Cluster } from "../cluster.ts";
import { effectOf, type Fault, type FaultEffect, haltsNodes } from "../fault.ts";
import { type FaultSpan, faultSpans } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { Minority } from "../history/minority.ts";
import type { Call, NodeId } from "../history/op.ts";
import type { ServiceNodes } from "../plan/services.ts";
import type { Random } from "../runtime/random.ts";
import type { Omission, Omissions } from "../scope.ts";
import type { Test } from "./interfaces.ts";

const LOSSY = "the network loses packets";

type Setting = Pick<Test<never>, "plan" | "workload">;

/** The dependencies whose callers must go on serving while a minority is broken. */
export function tolerantOf(test: Setting, cluster: Cluster<unknown>): readonly ServiceNodes[] {
  return replicatedIn(cluster).filter((service) => exemptionOf(service, test, cluster) === undefined);
}

export function scopeOfMinorities(test: Setting, cluster: Cluster<unknown>): Omissions {
  if (test.plan.faults.length === 0) return {};
  return {
    notTried: replicatedIn(cluster).flatMap((service): Omission[] => {
      const why = test.plan.exploredCase ? "explore does not test this" : exemptionOf(service, test, cluster);
      if (why === undefined) return [];
      // Only some trials of a hunt lose packets.
      if (why === LOSSY) return [{ kind: "checker", what: "minority", why }];
      return [{ what: `serving without a minority of ${service.name}`, why }];
    }),
  };
}

function replicatedIn({ services = [] }: Cluster<unknown>): readonly ServiceNodes[] {
  return services.filter(
    ({ name, nodes, quorum }) =>
      quorum === "majority" && nodes.length > 2 && services.some(({ dependsOn }) => dependsOn.includes(name)),
  );
}

/** Why the plan does not let a minority stay broken for as long as the others take to serve, if it does not. */
export function whyNoMinority({
  availability: { minority },
  maxFaultDuration,
}: Setting["plan"]): string | undefined {
  if (minority === false) return "availability.minority is false";
  return minority === undefined && maxFaultDuration !== undefined
    ? "it could outlast maxFaultDuration, which availability.minority=1m would allow"
    : undefined;
}

function exemptionOf(
  { name }: ServiceNodes,
  { plan, workload }: Setting,
  { services = [], can }: Cluster<unknown>,
): string | undefined {
  const refusal = whyNoMinority(plan);
  if (refusal !== undefined) return refusal;
  const partial = services.find(
    ({ dependsOn, knowsAllOf = [] }) => dependsOn.includes(name) && !knowsAllOf.includes(name),
  );
  if (partial !== undefined) return `${partial.name} is not given the addresses of all its members`;
  if (workload.probes === undefined)
    return `workload ${workload.name} has no probes, which show whether the system serves`;
  if (can.connections === undefined) return "this backend cannot refuse connections";
  return plan.network.loss > 0 ? LOSSY : undefined;
}

/**
 * The starts of the plan's faults that break a minority, in the order in which a run tries them. Each way comes once, and
 * then the other members are cut off from their peers: only a caller whose watch is on that member can miss anything.
 */
export function drawMinorityFaults(
  { faults, plan: { target } }: Pick<Test<never>, "plan" | "faults">,
  tolerant: readonly ServiceNodes[],
  all: readonly NodeId[],
  random: Random,
): Call[] {
  const aimed = tolerant.filter(({ name, nodes }) =>
    [undefined, name, `${name}:minority`, ...nodes].includes(target),
  );
  // The draw must not depend on the order of the plan's faults. Those that ask least of the backend come first, and pauses last.
  const [down = [], paused = [], [cut] = []] = ["down", "paused", "cut"].map((wanted) =>
    faults
      .filter(({ effect }) => effect === wanted)
      .sort((a, b) => a.needs.length - b.needs.length || (a.name < b.name ? -1 : 1)),
  );
  const later: Call[] = [];
  const calls = aimed.flatMap(({ name, nodes }): Call[] => {
    const named = nodes.find((node) => node === target);
    const order = named ? [named] : random.shuffle(nodes);
    const size = named ? 1 : (nodes.length - 1) >> 1;
    const cutFrom = (others: readonly NodeId[], first = 0): Call => {
      const away = order.slice(first, first + size);
      const rest = others.filter((node) => !away.includes(node));
      return { f: `start-${cut?.name}`, value: { shape: `${away.join()}|${rest.join()}` } };
    };
    const value = { target: named ?? `${name}:minority`, round: random.below(1_000) };
    const mayCut = cut !== undefined;
    for (let first = size; mayCut && first < order.length; first += size) later.push(cutFrom(nodes, first));
    return [
      // A member that is cut off from its peers alone still responds, but with old data.
      ...(mayCut ? [cutFrom(nodes), cutFrom(all)] : []),
      ...[...down, ...paused].map((fault) => ({ f: `start-${fault.name}`, value })),
    ];
  });
  if (calls.length === 0) return [];
  const first = random.pick(calls);
  return [first, ...calls.filter((call) => call !== first), ...later];
}

/**
 * Minorities of a store's nodes, such that each node is in one and outside of another. The leader's comes last, since it
 * takes an election.
 */
export function minoritiesOf(nodes: readonly NodeId[], leader: NodeId | undefined): NodeId[][] {
  const size = (nodes.length - 1) >> 1;
  const order = nodes.toSorted((a, b) => Number(a === leader) - Number(b === leader));
  return Array.from({ length: Math.ceil(nodes.length / size) }, (_, i) =>
    [...order, ...order].slice(i * size, (i + 1) * size),
  );
}

/** A minority that one active fault keeps away from its peers, and `others`, the rest of the active faults. */
export function brokenMinority(
  history: History,
  faults: readonly Fault[],
  tolerant: readonly ServiceNodes[],
  services: readonly ServiceNodes[],
): (Minority & { readonly others: readonly string[] }) | undefined {
  const healed = history.nemesis.findLast(({ f }) => f === "heal-all")?.index ?? -1;
  const active = faultSpans(history).filter(
    ({ fault, index, refused }) =>
      index > healed &&
      refused === undefined &&
      !history.nemesis.some(
        (later) =>
          later.index > index + 1 &&
          (later.type === "ok"
            ? later.f === `heal-${fault}`
            : later.type === "invoke" && later.f === `start-${fault}`),
      ),
  );
  for (const span of active)
    for (const { name, nodes } of tolerant) {
      const effect = effectOf(span.fault, faults);
      const away = awayIn(span, effect, nodes);
      if (away.length === 0 || 2 * away.length >= nodes.length) continue;
      const others = active.filter((other) => other !== span).map(({ fault }) => fault);
      const callers = services.flatMap((each) => (each.dependsOn.includes(name) ? each.nodes : []));
      const isReachable = effect === "cut" && !separates(span, callers, away);
      return { service: name, away, fault: span.fault, isReachable, others };
    }
  return undefined;
}

/** None if the fault also hits other nodes. Nor if a member is half reachable, since that may stall a correct cluster. */
function awayIn(
  span: FaultSpan,
  effect: FaultEffect | undefined,
  members: readonly NodeId[],
): readonly NodeId[] {
  const { nodes, cut } = span;
  if (haltsNodes(effect)) return nodes.every((node) => members.includes(node)) ? nodes : [];
  if (effect !== "cut") return [];
  const away = members.filter(
    (a) => 2 * members.filter((b) => separates(span, [a], [b])).length > members.length,
  );
  const rest = members.filter((member) => !away.includes(member));
  const hitsOthers = cut.some((pair) => !pair.some((node) => away.includes(node)));
  return separates(span, away, rest) && !hitsOthers ? away : [];
}

/** Whether all links between the two groups are cut, in both directions. */
function separates({ cut }: FaultSpan, left: readonly NodeId[], right: readonly NodeId[]): boolean {
  const isCut = (a: NodeId, b: NodeId): boolean => cut.some(([from, to]) => from === a && to === b);
  return left.every((a) => right.every((b) => isCut(a, b) && isCut(b, a)));
}
