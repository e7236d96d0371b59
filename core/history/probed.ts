/** The record of the nemesis's last call, which tries each operation on each node. */
import { fields } from "./fault-spans.ts";
import type { History } from "./history.ts";
import type { Json, Nanos, NodeId, Op } from "./op.ts";

export const PROBE = "probe";

/** An operation that a node did not serve in the end. */
export type Unserved = {
  readonly f: string;
  readonly node: NodeId;
  readonly attempts: number;
  readonly succeeded: number;
  /** The last error. */
  readonly error: string;
  /** False if a correct system may behave so too. */
  readonly certain: boolean;
};

export type ProbeResponse = {
  readonly f: string;
  readonly node: NodeId;
  readonly input: Json;
  readonly output: Json;
};

export type Probed = {
  readonly bound: Nanos;
  /** How many pairs of an operation and a node were tried. */
  readonly pairs: number;
  readonly unserved: readonly Unserved[];
  /** The operations that a node kept refusing, as a correct system may, with the last error. */
  readonly refused?: readonly Pick<Unserved, "f" | "node" | "error">[];
  /** The functions that kept failing at the end of the load, and whose last request has worked since. */
  readonly servedAgain?: readonly string[];
  /** The successes of the probes that are checked. */
  readonly responses?: readonly ProbeResponse[];
};

export function probedIn({ nemesis }: History): (Probed & { readonly event: Op }) | undefined {
  const event = nemesis.findLast(({ f, type }) => f === PROBE && type === "ok");
  const { bound, pairs, unserved, refused, servedAgain } = fields(event?.value ?? null);
  if (
    event === undefined ||
    typeof bound !== "number" ||
    typeof pairs !== "number" ||
    !Array.isArray(unserved)
  )
    return undefined;
  const listed = (all: Json | undefined) => (Array.isArray(all) ? (all.map(fields) as Unserved[]) : []);
  return {
    event,
    bound,
    pairs,
    unserved: listed(unserved),
    refused: listed(refused),
    ...(Array.isArray(servedAgain) && { servedAgain: servedAgain.map(String) }),
  };
}

/** Each has the `index` of the event that records it. */
export function probeResponses(history: History): readonly (ProbeResponse & { readonly index: number })[] {
  const event = probedIn(history)?.event;
  const { responses } = fields(event?.value ?? null);
  if (event === undefined || !Array.isArray(responses)) return [];
  return responses.map(fields).map(({ f, node, input = null, output = null }) => ({
    f: String(f),
    node: String(node),
    input,
    output,
    index: event.index,
  }));
}
