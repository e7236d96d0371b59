/** What keeps a connection from reaching the process behind an endpoint, and what helps against it. */
import net from "node:net";
import type { Target } from "./targets.ts";

type Place = Pick<Target, "host" | "port">;

export interface Obstacle {
  /** "dropped" means that the connection opens and is closed at once, without a byte in either direction. */
  readonly kind: "unresolved" | "refused" | "unrouted" | "unanswered" | "dropped";
  /** The IP address that was tried, if it is known. */
  readonly address?: string | undefined;
}

/** A forwarder has found out by then that nothing listens behind it. Servers keep idle connections for longer. */
const HOLD_MS = 500;
const KINDS: { readonly [code: string]: Obstacle["kind"] } = {
  ...{ ENOTFOUND: "unresolved", EAI_AGAIN: "unresolved", EAI_FAIL: "unresolved" },
  ...{ EHOSTUNREACH: "unrouted", ENETUNREACH: "unrouted", EADDRNOTAVAIL: "unrouted" },
  ...{ ECONNREFUSED: "refused", ETIMEDOUT: "unanswered", ECONNRESET: "dropped" },
};
const SYMPTOMS: { readonly [kind in Obstacle["kind"]]: string } = {
  unresolved: "has a name that does not resolve",
  refused: "refuses connections",
  unrouted: "has no route from this machine",
  unanswered: "does not respond to attempts to connect",
  dropped: "closes each connection at once",
};
const LOOPBACK = /^(?:127\.|::1$|localhost$)/;
/** The ranges of RFC 1918, the shared range of RFC 6598 and the unique local addresses of IPv6. */
const PRIVATE =
  /^(?:10\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|f[cd][\da-f]{2}:)/i;
const OF_KUBERNETES = /\.(?:svc|cluster\.local)\.?$/i;

export const FOR_KUBERNETES =
  "For pods of Kubernetes, replace endpoints and commands by the setting kubernetes: { statefulSet, port } (see docs/guides/kubernetes.md).";

/** Opens a connection and sends nothing. Resolves to undefined if a process may be listening. */
export function obstacleAt({ host, port }: Place, timeoutMs: number): Promise<Obstacle | undefined> {
  const socket = net.connect({ host, port, timeout: timeoutMs });
  let address = net.isIP(host) === 0 ? undefined : host;
  return new Promise<Obstacle["kind"] | undefined>((resolve) => {
    socket.on("lookup", (_, found: string | undefined) => {
      address ??= found;
    });
    socket.once("connect", () => socket.setTimeout(HOLD_MS));
    socket.once("timeout", () => resolve(socket.connecting ? "unanswered" : undefined));
    socket.once("data", () => resolve(undefined)).once("end", () => resolve("dropped"));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => resolve(KINDS[code]));
  })
    .then((kind) => kind && { kind, address })
    .finally(() => socket.destroy());
}

/** The words that follow the endpoint in a sentence. */
export function symptomOf({ kind }: Obstacle): string {
  return SYMPTOMS[kind];
}

/** Sentences for an endpoint that cannot be reached when a run starts. */
export function adviceAtStart({ host, port }: Place, { kind, address = host }: Obstacle): string {
  if (kind === "unresolved")
    return OF_KUBERNETES.test(host)
      ? `Such a name resolves only inside its Kubernetes cluster, and only while its pod or Service exists. ${FOR_KUBERNETES}`
      : "The name does not resolve on this machine. Check its spelling. If only a private network knows the name, run Faultline in that network, or give the address of a tunnel.";
  if (kind === "dropped")
    return "It closes each connection at once, as a tunnel or a proxy does if nothing listens behind it. Check the tunnel's destination, and that the server runs.";
  if (LOOPBACK.test(address))
    return `Nothing on this machine accepts connections on port ${port}. Start the server, or the tunnel that leads to it, such as ssh -L or kubectl port-forward.`;
  if (kind === "refused")
    return `The host refuses connections to port ${port}. Check the port, that the server runs, and that it does not listen on localhost only.`;
  return PRIVATE.test(address)
    ? `${address} is a private address that this machine does not reach. Check that the address is current, and run Faultline in that network, or connect through a VPN or a tunnel. ${FOR_KUBERNETES}`
    : `Check the address, that its host is up, and that no firewall blocks port ${port}.`;
}

/** A sentence about an endpoint that could be reached at the start, when its name resolved to `former`. */
export function adviceOnLoss({ host }: Place, { kind, address = host }: Obstacle, former?: string): string {
  if (kind === "dropped")
    return "A tunnel or a proxy does that if its destination is gone; check where it leads.";
  if (LOOPBACK.test(address))
    return "If the endpoint is a tunnel, such as kubectl port-forward or ssh -L, the tunnel may have ended; run it in a loop.";
  if (kind !== "unresolved" && former !== undefined && former !== address)
    return `The name resolved to ${former} at the start, and now resolves to ${address}; check that the node listens there.`;
  return "The node may have come back at a new address, as a pod does; give an endpoint that follows the node.";
}
