/** A session for the runner. What runs the nodes gives the rest: time, and what can be done to processes. */
import type { Abilities, Ability } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Stage } from "../../core/place.ts";
import type { Plan } from "../../core/plan.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import type { ClientContext } from "../../core/system.ts";
import { maelstromOptions } from "./options.ts";
import type { Session } from "./session.ts";

/** What the router can do, however the nodes run. */
export const ROUTED: readonly Ability[] = ["links", "packets"];

/** The fault, or the reason why the router cannot inject it. */
export function routed(fault: Fault): Fault | string {
  return fault.isOptIn && fault.name === "bandwidth"
    ? "Maelstrom's network counts messages, and not bytes; use the fault rate"
    : fault;
}

export interface Hosts extends Omit<Stage<unknown>, "cluster"> {
  readonly can: Abilities;
}

export function stageOf<Api>(
  session: Session,
  hosts: Hosts,
  plan: Plan,
  connect: (context: ClientContext) => Api,
): Stage<Api> {
  const { runtime } = hosts;
  const timeout = Math.round(plan.timeout * SECOND);
  const options = maelstromOptions(plan);
  const { regions } = session.network;
  const shared = { nodes: session.names, timeout, timeoutMs: timeout / MILLISECOND, options, plan, runtime };
  return {
    runtime,
    cluster: {
      nodes: session.names,
      can: { ...hosts.can, links: session.network, packets: true, ...(regions && { regions }) },
      api: (node, process) =>
        connect({ ...shared, node, process, address: node, addressOf: (other) => other, network: undefined }),
      leaders: async () => [],
      ready: (nodes) => session.ready(nodes),
      stop: () => hosts.close(false),
    },
    drive: (work, limit) => hosts.drive(Promise.race([work, session.violated]), limit),
    observed() {
      const seen = hosts.observed();
      return { ...seen, verdicts: [...seen.verdicts, ...session.verdicts()], messages: session.messages };
    },
    close: (failed) => hosts.close(failed),
  };
}
