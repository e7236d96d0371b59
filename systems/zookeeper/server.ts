/** The server of a client's node. */
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import type { ClientContext } from "../../core/system.ts";
import type { Server } from "./client/server.ts";
import { connect, type SessionSettings } from "./client/session.ts";
import type { ZooKeeperOptions } from "./options.ts";
import { PORTS } from "./program.ts";

export function serverOf({
  address,
  endpoint,
  timeoutMs,
  options,
  port = PORTS.client,
}: ClientContext<ZooKeeperOptions> & { readonly port?: number }): Server {
  const settings = {
    ...(endpoint === undefined ? { address, port } : sessionSettings(endpoint)),
    requestTimeoutMs: timeoutMs,
    sessionTimeoutMs: options.sessionTimeoutMs,
  };
  return { connect: (credentials) => connect(settings, credentials) };
}

export function sessionSettings(endpoint: Endpoint): Omit<SessionSettings, `${string}Ms`> {
  const { address, port, tls, path, namespace, user, password = "" } = endpoint;
  return { address, port, tls, root: `${path}/${namespace}`, digest: user && `${user}:${password}` };
}
