/** Directed graphs as columns, and their strongly connected components. */

/** The edges of node n are those from `offsets[n]` to before `offsets[n + 1]`. */
export interface Digraph {
  readonly nodes: number;
  readonly offsets: Int32Array;
  readonly targets: Int32Array;
  /** Of each edge, what kind it is, if they differ. */
  readonly codes: Uint8Array | undefined;
}

/** Edges sorted by where they begin, otherwise in their order. */
export function digraph(
  nodes: number,
  count: number,
  from: Int32Array,
  to: Int32Array,
  codes?: Uint8Array,
): Digraph {
  const offsets = new Int32Array(nodes + 1);
  for (let e = 0; e < count; e++) {
    const n = from[e] as number;
    offsets[n] = (offsets[n] as number) + 1;
  }
  for (let n = 1; n <= nodes; n++) offsets[n] = (offsets[n] as number) + (offsets[n - 1] as number);
  const targets = new Int32Array(offsets[nodes] as number);
  const sorted = codes && new Uint8Array(targets.length);
  // Each node's are filled in from its end, which becomes its beginning.
  for (let e = count - 1; e >= 0; e--) {
    const n = from[e] as number;
    const at = (offsets[n] as number) - 1;
    offsets[n] = at;
    targets[at] = to[e] as number;
    if (codes !== undefined && sorted !== undefined) sorted[at] = codes[e] as number;
  }
  return { nodes, offsets, targets, codes: sorted };
}

export interface Components {
  /** Of each node; edges lead to components of the same or a smaller number. */
  readonly of: Int32Array;
  /** Number of nodes of each. */
  readonly sizes: Int32Array;
}

/**
 * Strongly connected components (Pearce, "A space-efficient algorithm for finding strongly connected components", IPL
 * 2016), without recursion: Tarjan's algorithm with one number for each node. With a mask: of those edges alone whose
 * code's bit is set in it.
 */
export function components({ nodes, offsets, targets, codes }: Digraph, mask = -1): Components {
  const UNSEEN = -1;
  /**
   * Of a node whose component is known, that. Until then a rank above all components: that of its discovery, the
   * earlier the higher, and then the highest that it is known to reach.
   */
  const of = new Int32Array(nodes).fill(UNSEEN);
  /** Whether a node reaches one that was discovered before it and whose component is not known. */
  const reachesBack = new Uint8Array(nodes);
  const next = offsets.slice(0, nodes);
  /** From the left the path to the current node; from the right those left behind until their component is known. */
  const stack = new Int32Array(nodes);
  let behind = nodes;
  let rank = nodes - 1;
  const sizes = new Int32Array(nodes);
  let count = 0;
  for (let root = 0; root < nodes; root++) {
    if (of[root] !== UNSEEN) continue;
    let depth = 0;
    stack[0] = root;
    of[root] = rank--;
    while (depth >= 0) {
      const node = stack[depth] as number;
      const end = offsets[node + 1] as number;
      let highest = of[node] as number;
      let at = next[node] as number;
      let target = UNSEEN;
      for (; at < end; at++) {
        if (codes !== undefined && ((mask >>> (codes[at] as number)) & 1) === 0) continue;
        const reached = of[targets[at] as number] as number;
        if (reached === UNSEEN) {
          target = targets[at] as number;
          break;
        }
        if (reached > highest) {
          highest = reached;
          reachesBack[node] = 1;
        }
      }
      of[node] = highest;
      next[node] = at;
      if (target !== UNSEEN) {
        // Once its component or rank is known, the same edge is looked at again.
        stack[++depth] = target;
        of[target] = rank--;
        continue;
      }
      depth--;
      if (reachesBack[node] === 1) {
        stack[--behind] = node;
        continue;
      }
      let size = 1;
      for (; behind < nodes && (of[stack[behind] as number] as number) <= highest; behind++) {
        of[stack[behind] as number] = count;
        size++;
      }
      of[node] = count;
      sizes[count++] = size;
      rank += size;
    }
  }
  return { of, sizes: sizes.slice(0, count) };
}

/** All nodes, each after those that lead to it; there must be no cycle. */
export function sorted({ nodes, offsets, targets }: Digraph): Int32Array {
  const waiting = new Int32Array(nodes);
  for (const t of targets) waiting[t] = (waiting[t] as number) + 1;
  const order = new Int32Array(nodes);
  let length = 0;
  for (let t = 0; t < nodes; t++) if (waiting[t] === 0) order[length++] = t;
  for (let i = 0; i < length; i++) {
    const t = order[i] as number;
    for (let e = offsets[t] as number; e < (offsets[t + 1] as number); e++) {
      const next = targets[e] as number;
      waiting[next] = (waiting[next] as number) - 1;
      if (waiting[next] === 0) order[length++] = next;
    }
  }
  return order;
}
