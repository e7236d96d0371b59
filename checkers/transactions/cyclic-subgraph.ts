/**
 * The part of a graph of dependencies that lies on cycles, and parts of that. A correct history has none, so whatever
 * is done with tangles costs nothing there.
 */
import { type Dependencies, type Mask, PASS } from "./dependencies.ts";
import { type Components, components, type Digraph, digraph } from "./digraph.ts";

/** Edges between nodes, renumbered from 0, in the order of where they begin. */
export interface Tangle extends Digraph {
  readonly from: Int32Array;
  readonly codes: Uint8Array;
  /** Of each edge, the key by which its ends depend, or -1. */
  readonly keys: Int32Array;
  /** The transaction of each node; of one that stands for none, a number from `Dependencies.transactions` on. */
  readonly origin: Int32Array;
}

/** All of it lies on cycles: it is made of strongly connected clusters, each of several nodes that follow each other. */
export interface Knots extends Tangle {
  /** The nodes of cluster c are those from `first[c]` to before `first[c + 1]`. */
  readonly first: Int32Array;
  /** The cluster of each node. */
  readonly cluster: Int32Array;
  /** The codes that edges may have. */
  readonly kinds: Mask;
}

type Edges = Pick<Dependencies, "count" | "from" | "to" | "codes" | "keys" | "kinds">;

/** All nodes and edges on cycles of some kinds of edges; undefined if there are none. `graph`: the edges sorted. */
export function knots(edges: Edges, graph: Digraph, mask: Mask): Knots | undefined {
  const { from, to, codes, keys } = edges;
  const { nodes } = graph;
  const { of, sizes } = components(graph, mask);
  if (sizes.length === nodes) return undefined;
  const { first, members } = byComponent(of, sizes);
  const number = new Int32Array(nodes);
  const cluster = new Int32Array(members.length);
  for (let n = 0, c = 0; n < members.length; n++) {
    number[members[n] as number] = n;
    if (n === first[c + 1]) c++;
    cluster[n] = c;
  }
  const inside = edgesWithin(edges, of, mask);
  const begins = entries(number, entries(from, inside));
  const { offsets, targets: sorted } = digraph(members.length, inside.length, begins, inside);
  return {
    nodes: members.length,
    offsets,
    from: entries(number, entries(from, sorted)),
    targets: entries(number, entries(to, sorted)),
    codes: new Uint8Array(sorted.map((e) => codes[e] as number)),
    keys: entries(keys, sorted),
    origin: members,
    first,
    cluster,
    kinds: edges.kinds & mask,
  };
}

/** What is left on cycles of some kinds of edges; undefined if nothing is. */
export function loosened(tangled: Knots, mask: Mask): Knots | undefined {
  if ((tangled.kinds & ~mask) === 0) return tangled;
  const { targets: to, origin } = tangled;
  const left = knots({ ...tangled, to, count: to.length }, tangled, mask);
  return left && { ...left, origin: entries(origin, left.origin) };
}

/** The nodes in components of more than one, component by component, and where each begins. */
function byComponent(
  of: Int32Array,
  sizes: Int32Array,
): { readonly first: Int32Array; readonly members: Int32Array } {
  const tied = new Int32Array(of.length);
  let count = 0;
  for (let n = 0; n < of.length; n++) if ((sizes[of[n] as number] as number) > 1) tied[count++] = n;
  const kept = tied.subarray(0, count);
  const { offsets, targets } = digraph(sizes.length, count, entries(of, kept), kept);
  return { first: offsets.filter((at, c) => at !== offsets[c - 1]), members: targets };
}

/** Which edges of some kinds lead from a component to itself. */
function edgesWithin({ count, from, to, codes }: Edges, of: Int32Array, mask: Mask): Int32Array {
  const inside = new Int32Array(count);
  let length = 0;
  for (let e = 0; e < count; e++)
    if (((mask >>> (codes[e] as number)) & 1) === 1 && of[from[e] as number] === of[to[e] as number])
      inside[length++] = e;
  return inside.subarray(0, length);
}

/** What a column has at some places. A loop is several times as fast as `map`. */
function entries(column: Int32Array, places: Int32Array): Int32Array {
  const found = new Int32Array(places.length);
  for (let i = 0; i < places.length; i++) found[i] = column[places[i] as number] as number;
  return found;
}

/** One cluster as a tangle of its own. */
export function clusterAlone({ first, offsets, ...all }: Knots, cluster: number): Tangle {
  const [node, nodeEnd] = [first[cluster] as number, first[cluster + 1] as number];
  const [edge, edgeEnd] = [offsets[node] as number, offsets[nodeEnd] as number];
  return {
    nodes: nodeEnd - node,
    offsets: offsets.subarray(node, nodeEnd + 1).map((at) => at - edge),
    from: all.from.subarray(edge, edgeEnd).map((n) => n - node),
    targets: all.targets.subarray(edge, edgeEnd).map((n) => n - node),
    codes: all.codes.subarray(edge, edgeEnd),
    keys: all.keys.subarray(edge, edgeEnd),
    origin: all.origin.subarray(node, nodeEnd),
  };
}

/**
 * Components of walks over some kinds of edges on which no two of `rw` follow each other, in some clusters. Node n is n
 * for who came by another edge, and n + nodes for who came by one of `rw`.
 */
export function nonadjacentComponents(
  { nodes, offsets, from, targets, codes, first }: Knots,
  clusters: readonly number[],
  mask: Mask,
  rw: Mask,
): Components {
  const a = new Int32Array(2 * from.length);
  const b = new Int32Array(2 * from.length);
  let walks = 0;
  for (const c of clusters) {
    const end = offsets[first[c + 1] as number] as number;
    for (let e = offsets[first[c] as number] as number; e < end; e++) {
      const edge = codes[e] as number;
      if (((mask >>> edge) & 1) === 0) continue;
      const [u, v] = [from[e] as number, targets[e] as number];
      const isRw = ((rw >>> edge) & 1) === 1;
      a[walks] = u;
      b[walks++] = isRw ? v + nodes : v;
      if (isRw) continue;
      a[walks] = u + nodes;
      b[walks++] = edge === PASS ? v + nodes : v;
    }
  }
  return components(digraph(2 * nodes, walks, a, b));
}
