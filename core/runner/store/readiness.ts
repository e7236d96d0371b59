/** The readiness probe of a store that has none of its own: a read, which followers may refuse. */

import type { Nanos, NodeId } from "../../history/op.ts";
import type { Plan } from "../../plan.ts";
import { isResponse, TIMED_OUT } from "../../result/error-kinds.ts";
import { SECOND } from "../../runtime/runtime.ts";
import type { ClientContext } from "../../system.ts";
import type { StoreTraits } from "../interfaces.ts";
import { describeError } from "../worker.ts";

/** A node that refuses for so long while another serves is a follower. Until then it may only be warming up. */
const WARM_UP: Nanos = 5 * SECOND;
/** For a script by roles, which waits for what it needs, and for an attached cluster, which is up already. */
const SHORT_WARM_UP: Nanos = SECOND;
/** Silence cannot count as a refusal, since a node that hangs would then pass. */
const HOLDING =
  'If followers hold requests until they lead, let the client give up before the timeout, and throw new Error("not the leader")';

type Read = (context: ClientContext) => Promise<unknown>;

/**
 * The boot shows whether every node serves. If so, each has to again after the faults. Otherwise a node counts as up once
 * it responds. Use one probe for one run.
 */
export function allowingFollowers(read: Read, boot: StoreTraits["boot"], plan: Partial<Plan> = {}): Read {
  const warmUp = plan.scriptSteps || plan.place === "attached" ? SHORT_WARM_UP : WARM_UP;
  const served = new Map<NodeId, ClientContext>();
  const refusals = new Map<NodeId, { readonly since: Nanos; readonly error: string }>();
  let firstServed: Nanos = Infinity;

  /** Leadership may have moved during the boot. */
  async function soleServer(): Promise<NodeId | undefined> {
    const nodes = [...served.keys()];
    if (nodes.length === 1) return nodes[0];
    const again = await Promise.allSettled([...served.values()].map(read));
    const serving = nodes.filter((_, i) => again[i]?.status === "fulfilled");
    return serving.length === 1 ? serving[0] : undefined;
  }

  return async (context) => {
    const { node, nodes, runtime } = context;
    try {
      await read(context);
    } catch (thrown) {
      const error = describeError(thrown).replace(/^HttpError: /, "");
      const mayHold = boot.server === undefined && served.size === 1 && !served.has(node);
      if (mayHold && error.endsWith(TIMED_OUT) && !error.includes("no connection"))
        throw new Error(`${error}, while ${[...served.keys()]} serves. ${HOLDING}`);
      if (!isResponse({ type: "fail", error })) throw thrown;
      if (boot.server !== undefined) return;
      if (served.size === nodes.length) throw thrown;
      const now = runtime.clock.monotonic();
      const { since = now } = refusals.get(node) ?? {};
      refusals.set(node, { since, error });
      if (served.size === 0 && refusals.size === nodes.length)
        throw new Error(`the cluster never formed: no node serves a read (${byError(refusals)})`);
      const server = now - Math.max(since, firstServed) < warmUp ? undefined : await soleServer();
      if (server === undefined) throw thrown;
      boot.server = server;
      return;
    }
    served.set(node, context);
    firstServed = Math.min(firstServed, runtime.clock.monotonic());
  };
}

/** Each error once, after the nodes that had it: "n1, n2: GET /a: 503; n3: GET /a: 404". */
export function byError(errors: ReadonlyMap<NodeId, { readonly error: string }>): string {
  const nodes = new Map<string, NodeId[]>();
  for (const [node, { error }] of errors) nodes.set(error, [...(nodes.get(error) ?? []), node]);
  return [...nodes].map(([error, all]) => `${all.sort().join(", ")}: ${error}`).join("; ");
}
