/**
 * HTTP for the clients of simulated nodes. The real server's gateway is a client of its own member, and uses promises,
 * which a node must not. So here the gateway runs at the client's end of a simulated connection to the member. Faults hit
 * that connection as they would hit the one of HTTP.
 */
import type { ExchangeEvents, OutgoingRequest, Transport } from "../../../core/cluster/traffic/transport.ts";
import type { NodeId } from "../../../core/history/op.ts";
import type { ConnectionHandlers, Network } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { CLIENT_PORT as HTTP_PORT } from "../../etcd/members.ts";
import type { Exchange } from "../api/exchange.ts";
import { gateway } from "../api/gateway.ts";
import { requireLeader } from "../api/leader-required.ts";
import { type MemberAccess, MemberClient, type MemberConnection } from "../api/member.ts";
import { monitoring } from "../api/monitoring.ts";
import { MAX_REQUEST_BYTES, storeServices } from "../api/services.ts";
import type { Node } from "../node/node.ts";
import { CLIENT_PORT, type ClientMessage, clientProtocol, type ServerMessage } from "../node/protocol.ts";
import type { Roster } from "./roster.ts";

/** The responses to these paths depend on real time or chance, so that a seed would not repeat. */
const ONLY_REAL = /^\/(metrics$|v3(beta)?\/(auth\/|cluster\/member\/add$))/;

const ignore = (): void => {};
const NO_METRICS = {
  begin: () => ({ received: ignore, sent: ignore, ended: ignore }),
  contentType: "text/plain",
  text: async () => "",
};

export function gatewayTransport(network: Network, roster: Roster): Transport {
  return (request, events) => {
    const { hostname, port, pathname, host } = request.url;
    if (Number(port) !== HTTP_PORT || !roster.machines.some(({ name }) => name === hostname))
      throw new UsageError(`http: ${host} is no simulated node; give a path, such as /v3/kv/range`);
    if (ONLY_REAL.test(pathname))
      throw new UsageError(`http: simulated nodes do not serve ${pathname}; add --place processes`);
    return send(request, events, network, hostname, () => roster.machine(hostname).node);
  };
}

/** Returns what breaks the exchange off. */
function send(
  request: OutgoingRequest,
  events: ExchangeEvents,
  network: Network,
  name: NodeId,
  nodeOf: () => Node | undefined,
): () => void {
  const connections: MemberConnection[] = [];
  let listeners: Parameters<Exchange["listen"]>[0] | undefined;
  let node: Node | undefined;
  let isOver = false;
  const close = (): void => {
    if (isOver) return;
    isOver = true;
    listeners?.closed();
    for (const connection of connections) connection.close();
  };
  const broken = (): void => {
    if (!isOver) events.failed(new Error(node === undefined ? "ECONNREFUSED" : "ECONNRESET"));
  };
  const opened = (): void => {
    if (node !== undefined) return;
    node = nodeOf();
    if (node === undefined) {
      broken();
      return;
    }
    events.connected();
    serve(member, exchange);
    if (request.content !== undefined) listeners?.data(Buffer.from(request.content));
    listeners?.end();
  };
  const access: MemberAccess = {
    get node() {
      return node as Node;
    },
    dial({ message }) {
      const handlers = { opened, message, closed: broken } as ConnectionHandlers<
        ClientMessage | ServerMessage
      >;
      const connection = network.dial(`${name}:${CLIENT_PORT}`, clientProtocol, handlers);
      const own: MemberConnection = {
        send: (sent) => connection.send(sent),
        close: () => connection.close(),
        pause: ignore,
        resume: ignore,
      };
      connections.push(own);
      return own;
    },
  };
  let head = { status: 0, type: "" };
  const write = (text: string): void => {
    if (!isOver) events.data(Buffer.from(text));
  };
  const exchange: Exchange = {
    method: request.method,
    url: request.url,
    header: (wanted) =>
      Object.entries(request.headers)
        .findLast(([field]) => field.toLowerCase() === wanted)?.[1]
        ?.toString(),
    listen(given) {
      listeners = given;
    },
    begin(status, type) {
      head = { status, type };
    },
    write,
    end(text) {
      write(text);
      if (!isOver) events.responded(head.status, { "content-type": head.type });
      close();
    },
    abort: ignore,
    buffered: 0,
  };
  // Without the service Auth, no client has a token.
  const member = new MemberClient(access, { caller: () => undefined });
  return close;
}

function serve(member: MemberClient, exchange: Exchange): void {
  const guard = requireLeader(member.local);
  // Its timer is real, and only ends streams, which here last until the client gives up.
  guard.close();
  const methods = storeServices(member, MAX_REQUEST_BYTES, 0).map(guard.around);
  const json = gateway(methods, { maxRequestBytes: MAX_REQUEST_BYTES, metrics: NO_METRICS });
  monitoring(member, NO_METRICS, json)(exchange);
}
