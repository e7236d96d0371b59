/** What an operator's requests share as faults: whom they are about, who gets them, and how long they are waited for. */
import type { Cluster } from "../../core/cluster.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND, type Runtime } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { resolveTarget } from "../targets.ts";

/** How long a request to one given node is waited for. That node may be cut off, and the next fault should meet the request. */
const LONGEST_WAIT: Nanos = 50 * MILLISECOND;

/** The nodes of the value's `target`, if it has one. */
export async function candidatesOf(
  { target }: Fields,
  cluster: Cluster<unknown>,
  random: Random,
): Promise<readonly NodeId[] | undefined> {
  return typeof target === "string" ? resolveTarget(target, cluster, random) : undefined;
}

/** The only node that gets the request, if the value names one. */
export function askedNode({ on }: Fields): NodeId | undefined {
  return typeof on === "string" ? on : undefined;
}

export function briefly(request: Promise<Json>, runtime: Runtime): Promise<Json> {
  return Promise.race([request, wait(runtime, LONGEST_WAIT).then(() => "pending")]);
}

/** A request without a response may still take effect, so the heal must run in any case. */
export async function attempt(request: Promise<Json>): Promise<Json> {
  try {
    return await request;
  } catch (error) {
    return { unknown: error instanceof Error ? error.message : String(error) };
  }
}
