/**
 * The nodes that no request can reach, because a definition has given them a wrong port or none. A run that has tested only
 * the other nodes does not pass.
 *
 * A node that serves no clients is no such node. The store of a service gets no requests, a witness or a follower refuses
 * them itself, and a client that goes to the leader gets its response from there.
 */
import type { Verdict } from "../checker.ts";
import { faultCall } from "../history/fault-call.ts";
import { fields, strings } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import { NEMESIS, type NodeId, type Process } from "../history/op.ts";
import { DEFINITION } from "./interfaces.ts";

/** The errors of a request that has had no address, or has found nobody at the node's address. */
const NOBODY =
  /\b(?:ECONNREFUSED|E(?:HOST|NET)UNREACH|ENOTFOUND|EAI_AGAIN|EADDRNOTAVAIL|ERR_SOCKET_BAD_PORT|no connection|No connection established|[Cc]onnection refused|fetch failed)\b|timed out while (?:connecting|opening the client)|has no port/;

/** No verdict, unless every request to some node has failed to connect, also while no fault could be the reason. */
export function unreachedNodes({ events }: Pick<History, "events">): Verdict[] {
  const reached = new Set<NodeId>();
  const errors = new Map<NodeId, string>();
  const pending = new Map<Process, NodeId>();
  /** Before the first fault, all nodes should be up. After a recovery, those that it has waited for should be. */
  let healthy: "all" | readonly NodeId[] = "all";
  for (const event of events) {
    const { process, type, f, node } = event;
    if (process === NEMESIS) {
      const { nodes, recovered } = fields(event.value);
      if (f === "heal-all" && type === "ok") healthy = typeof recovered === "number" ? strings(nodes) : [];
      else if (type === "invoke" && faultCall(f).fault !== "") healthy = [];
    } else if (type === "invoke") {
      if (node !== undefined && !reached.has(node)) pending.set(process, node);
    } else {
      const asked = pending.get(process);
      if (asked === undefined) continue;
      pending.delete(process);
      if (event.type === "ok" || !NOBODY.test(event.error)) reached.add(asked);
      else if (healthy === "all" || healthy.includes(asked)) errors.set(asked, event.error);
    }
  }
  const unreached = [...errors].filter(([node]) => !reached.has(node)).sort();
  const [, error] = unreached[0] ?? [];
  // If no request has reached any node, the checkers have nothing to check, and say so.
  if (error === undefined || reached.size === 0) return [];
  const names = unreached.map(([node]) => node).join(", ");
  const reason = `no request has reached ${names} (${error.split("\n", 1)[0]}); give each node the port on which it listens, or let the client of a node without a port for clients call another node`;
  return [{ checker: DEFINITION, validity: "unknown", reason, checked: 0, anomalies: [] }];
}
