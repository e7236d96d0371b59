/**
 * The classes of cycles in a graph of dependencies, exactly: whatever its size, nothing is given up.
 *
 * All but one are decided in linear time by strongly connected components: those of overwrites alone (G0), of
 * overwrites and reads (G1c), of walks without two anti-dependencies in a row (G-nonadjacent; Cerone and Gotsman,
 * PODC 2016, theorem 9), of everything (G2). Whether one anti-dependency suffices (G-single) is asked only where
 * there is a nonadjacent cycle and nothing graver (`reachability.ts`).
 */
import type { Budget } from "../../core/checker.ts";
import { type CycleClass, cycleName, G0, G1C, G2, NONADJACENT, SINGLE } from "./anomalies.ts";
import {
  clusterAlone,
  type Knots,
  knots,
  loosened,
  nonadjacentComponents,
  type Tangle,
} from "./cyclic-subgraph.ts";
import type { Dependencies, Mask } from "./dependencies.ts";
import { type Components, components, digraph } from "./digraph.ts";
import type { Discoveries, Discovery } from "./discoveries.ts";
import { anyReaches } from "./reachability.ts";
import { edgesOf, plainMask, rwMask, SCOPES, type Scope } from "./scope.ts";
import { type CycleEdge, shortestCycle } from "./shortest.ts";
import type { TransactionTable } from "./table.ts";

/** No class at all. */
const NOTHING = 5;

/**
 * Finds for each component of the graph the gravest class of its cycles, and a shortest cycle of it; first for the
 * answers alone, then with the order of processes, then with real time. What needs more is reported only if it is more
 * severe than all that was found with less. `explain` puts a cycle into words. The budget is for making cycles short, not
 * for finding them.
 */
export function findCycles(
  table: TransactionTable,
  dependencies: Dependencies,
  discoveries: Discoveries,
  budget: Budget,
  explain: (edges: readonly CycleEdge[], name: string, shortest: boolean) => Omit<Discovery, "name">,
): void {
  const { nodes, count, from, to, codes } = dependencies;
  const graph = digraph(nodes, count, from, to, codes);
  if (components(graph).sizes.length === nodes) return;
  /** What lies on cycles without real time: mostly little, so the scopes that have none look only there. */
  const timeless = knots(dependencies, graph, edgesOf(G2, { level: 1, item: false }));
  /** The gravest class found so far, by items only and at all. */
  const known: { item: number; any: number } = { item: NOTHING, any: NOTHING };
  let before: Mask = 0;
  for (const scope of SCOPES) {
    const allowed = dependencies.kinds & edgesOf(G2, scope);
    // More would be allowed, but there is no more.
    if (allowed === before) continue;
    before = allowed;
    const least = scope.item ? known.item : Math.min(known.item, known.any);
    if (least === G0) break;
    // Only what is graver is news: after a G-single, no anti-dependency need be looked at again.
    const mask = edgesOf((least - 1) as CycleClass, scope);
    const part = scope.level === 2 ? knots(dependencies, graph, mask) : timeless && loosened(timeless, mask);
    if (part === undefined) continue;
    const size = (c: number): number => (part.first[c + 1] as number) - (part.first[c] as number);
    const classes = classify(table, part, scope, least, dependencies.transactions);
    if (classes.size === 0) continue;
    const found = [...classes.keys()].sort((a, b) => size(a) - size(b) || a - b);
    for (const cluster of found) {
      const cycle = classes.get(cluster) as CycleClass;
      const name = cycleName(cycle, scope.item, scope.level);
      discoveries.add(name, () => {
        const alone = clusterAlone(part, cluster);
        const { edges, proved } = shortestCycle(
          table,
          alone,
          dependencies.transactions,
          cycle,
          scope,
          budget,
        );
        return explain(edges, name, proved);
      });
    }
    const within = scope.item ? "item" : "any";
    for (const cycle of classes.values()) known[within] = Math.min(known[within], cycle);
  }
}

/** The gravest class of each cluster with one graver than `least`. */
function classify(
  table: TransactionTable,
  part: Knots,
  scope: Scope,
  least: number,
  transactions: number,
): Map<number, CycleClass> {
  const clusters = part.first.length - 1;
  const classes = new Map<number, CycleClass>();
  /** Clusters with a component of more than one node. */
  const closed = ({ of, sizes }: Components): Set<number> => {
    const found = new Set<number>();
    for (let n = 0; n < of.length; n++)
      if ((sizes[of[n] as number] as number) > 1) found.add(part.cluster[n % part.nodes] as number);
    return found;
  };
  // Each is made of fewer kinds of edges than the one before: where that has no cycle, no graver one has.
  for (const cycle of ([SINGLE, G1C, G0] as const).filter((one) => one < least)) {
    const found = closed(components(part, plainMask(cycle, scope.level)));
    if (found.size === 0) break;
    for (const c of found) classes.set(c, cycle);
  }
  if (least <= SINGLE || classes.size === clusters) return classes;
  const others = Array.from({ length: clusters }, (_, c) => c).filter((c) => !classes.has(c));
  const walks = nonadjacentComponents(part, others, edgesOf(NONADJACENT, scope), rwMask(NONADJACENT, scope));
  const nonadjacent = closed(walks);
  for (const c of others) {
    let cycle: CycleClass = G2;
    if (nonadjacent.has(c))
      cycle = hasSingle(table, clusterAlone(part, c), scope, transactions) ? SINGLE : NONADJACENT;
    if (cycle < least) classes.set(c, cycle);
  }
  return classes;
}

/** Whether a cluster, whose other edges have no cycle, has one of a single anti-dependency. */
function hasSingle(
  { invoked }: TransactionTable,
  { nodes, from, targets, codes, origin }: Tangle,
  scope: Scope,
  transactions: number,
): boolean {
  const plain = plainMask(SINGLE, scope.level);
  const rw = rwMask(SINGLE, scope);
  const [a, b, starts, ends]: [number[], number[], number[], number[]] = [[], [], [], []];
  for (let e = 0; e < from.length; e++) {
    const [u, v, edge] = [from[e] as number, targets[e] as number, codes[e] as number];
    if (((plain >>> edge) & 1) === 1) {
      a.push(u);
      b.push(v);
    } else if (((rw >>> edge) & 1) === 1) {
      starts.push(v);
      ends.push(u);
    }
  }
  // Nodes that stand for no transaction come as soon as they can.
  const moment = (n: number): number => {
    const t = origin[n] as number;
    return t < transactions ? (invoked[t] as number) : 0;
  };
  return anyReaches(nodes, Int32Array.from(a), Int32Array.from(b), moment, starts, ends);
}
