/** The Unix sockets at which servers without a password listen on a shared network. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { NodeId } from "../../core/history/op.ts";
import { nodesOf } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import { optionsOf } from "../../core/system.ts";
import type { RealSystem } from "../services/program.ts";
import { portsAt, serviceAt, servicesOf } from "../services/services.ts";
import { socketName, takesSocket } from "../services/socket.ts";
import type { PrivateSocket } from "./loopback.ts";

/** Makes their folders in the run's private `directory`. Root's nodes get none, since they may be different users. */
export function privateSockets(
  system: RealSystem,
  plan: Plan,
  directory: string,
): Map<NodeId, PrivateSocket> {
  const sockets = new Map<NodeId, PrivateSocket>();
  if (process.getuid?.() === 0) return sockets;
  const services = servicesOf(system, plan);
  for (const [i, node] of nodesOf(plan).entries()) {
    const service = serviceAt(services, node);
    const [{ definition, plan: own }, [port]] = [service, portsAt(service, node)];
    if (port === undefined || !takesSocket(definition.program, own, optionsOf(definition, own))) continue;
    // The path of a socket has at most 107 bytes, so it leaves out the node's name.
    const folder = join(directory, String(i));
    mkdirSync(folder, { mode: 0o700 });
    sockets.set(node, { port, path: join(folder, socketName(port)) });
  }
  return sockets;
}
