/** When each node was down or paused, from the trace of any backend. */
import type { ClusterEvent } from "../cluster.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import type { NodeEnd } from "../result.ts";

export interface Traced {
  readonly trace: readonly ClusterEvent[];
  readonly result?: { readonly nodeEnds: readonly NodeEnd[] } | undefined;
}

export interface Outage {
  readonly node: NodeId;
  readonly kind: "down" | "paused";
  readonly cause: "down" | "killed" | "stopped" | "power lost" | "crashed" | "exited" | "paused";
  readonly from: Nanos;
  /** Infinite if the node never came back. */
  readonly until: Nanos;
}

/** By the kinds of events of the simulator and of real backends. */
const TRACED: ReadonlyMap<string, Outage["cause"]> = new Map([
  ["process-ended", "down"],
  ["kill", "killed"],
  ["stop", "stopped"],
  ["power-lost", "power lost"],
  ["power off", "power lost"],
  ["crash", "crashed"],
  ["exit", "exited"],
  ["process-paused", "paused"],
  ["pause", "paused"],
]);
const RETURNS: ReadonlySet<string> = new Set(["process-started", "process-resumed", "start", "resume"]);

export const CAUSES: { readonly [cause in Outage["cause"]]: string } = {
  down: "goes down",
  killed: "is killed",
  stopped: "is stopped",
  "power lost": "loses power",
  crashed: "crashes",
  exited: "exits",
  paused: "is paused",
};

/** Whether a trace event of this kind is a power loss. It may also hit a node that is down, and then begins no outage. */
export function isPowerCut(kind: string): boolean {
  return TRACED.get(kind) === "power lost";
}

export function returnOf({ kind }: Outage): string {
  return kind === "paused" ? "resumes" : "restarts";
}

/** By beginning. */
export function outagesOf({ trace, result }: Traced): Outage[] {
  const events = trace.filter(({ kind }) => TRACED.has(kind) || RETURNS.has(kind));
  const ends = events.some(({ kind }) => kind === "process-started") ? [] : (result?.nodeEnds ?? []);
  const outages: Outage[] = [];
  const open = new Map<NodeId, number>();
  for (const { node, kind, time } of [...events, ...ends].sort((a, b) => a.time - b.time)) {
    const cause = TRACED.get(kind);
    const position = open.get(node);
    if (position !== undefined) {
      const current = outages[position] as Outage;
      // A node that is down stays so, whatever else hits it.
      if (cause !== undefined && current.kind === "down") continue;
      if (current.kind === "down" && (kind === "resume" || kind === "process-resumed")) continue;
      outages[position] = { ...current, until: time };
      open.delete(node);
    }
    if (cause === undefined) continue;
    open.set(node, outages.length);
    outages.push({
      node,
      kind: cause === "paused" ? cause : "down",
      cause,
      from: time,
      until: Number.POSITIVE_INFINITY,
    });
  }
  return outages;
}
