/** What keeps a connection from reaching the process behind an endpoint, and what helps against it. */
import net from "node:net";
import type { Target } from "./targets.ts";

type Place = Pick<Target, "host" | "port">;

/** "dropped" means that the connection opens and is closed at once, without a byte in either direction. */
export type Obstacle = "unresolved" | "refused" | "unrouted" | "unanswered" | "dropped";

/** A forwarder has found out by then that nothing listens behind it. Servers keep idle connections for longer. */
const HOLD_MS = 500;
const KINDS: { readonly [code: string]: Obstacle } = {
  ...{ ENOTFOUND: "unresolved", EAI_AGAIN: "unresolved", EAI_FAIL: "unresolved" },
  ...{ EHOSTUNREACH: "unrouted", ENETUNREACH: "unrouted", EADDRNOTAVAIL: "unrouted" },
  ...{ ECONNREFUSED: "refused", ETIMEDOUT: "unanswered", ECONNRESET: "dropped" },
};
const SYMPTOMS: { readonly [kind in Obstacle]: string } = {
  unresolved: "has a name that does not resolve",
  refused: "refuses connections",
  unrouted: "has no route from this machine",
  unanswered: "does not respond to attempts to connect",
  dropped: "closes each connection at once",
};
const NETWORK =
  "Check the address, and that no firewall is in the way. If it belongs to a private network, run Faultline in that network, or give the address of a tunnel.";
const REMEDIES: { readonly [kind in Obstacle]: string } = {
  unresolved: NETWORK,
  refused:
    "Start the server, or the tunnel that leads to it. Check the port, and that a server on another machine does not listen on localhost only.",
  unrouted: NETWORK,
  unanswered: NETWORK,
  dropped: "A tunnel or a proxy does that if nothing listens behind it, so check where it leads.",
};
export const FOR_KUBERNETES =
  "For pods of Kubernetes, replace endpoints and commands by the setting kubernetes: { statefulSet, port } (see docs/guides/kubernetes.md).";

/** Opens a connection and sends nothing. Resolves to undefined if a process may be listening. */
export function obstacleAt({ host, port }: Place, timeoutMs: number): Promise<Obstacle | undefined> {
  const socket = net.connect({ host, port, timeout: timeoutMs });
  return new Promise<Obstacle | undefined>((resolve) => {
    socket.once("connect", () => socket.setTimeout(HOLD_MS));
    socket.once("timeout", () => resolve(socket.connecting ? "unanswered" : undefined));
    socket.once("data", () => resolve(undefined)).once("end", () => resolve("dropped"));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => resolve(KINDS[code]));
  }).finally(() => socket.destroy());
}

/** The words that follow the endpoint in a sentence. */
export function symptomOf(obstacle: Obstacle): string {
  return SYMPTOMS[obstacle];
}

/** Sentences for an endpoint that cannot be reached when a run starts. */
export function adviceAtStart(obstacle: Obstacle): string {
  return `It ${SYMPTOMS[obstacle]}. ${REMEDIES[obstacle]} ${FOR_KUBERNETES}`;
}
