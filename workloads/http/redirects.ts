/** The redirect with which a follower sends a client to its leader. */
import type { NodeId } from "../../core/history/op.ts";
import type { ServiceContext } from "../../core/system.ts";
import type { HttpOptions, HttpResponse } from "./protocol.ts";

/** Not 303, which says that the request was processed. */
const REDIRECTS: readonly number[] = [301, 302, 307, 308];

export type Peers = Partial<Pick<ServiceContext, "node" | "service" | "services" | "plan" | "servedBy">>;

/**
 * The other node of the cluster that a response redirects to, with the URL at which a client reaches it. Undefined if it
 * leads anywhere else, or if the request says what its status means.
 */
export function redirectOf(
  { status, headers: { location } }: Pick<HttpResponse, "status" | "headers">,
  { results = {}, fail = [], unknown = [] }: HttpOptions,
  { service = "", services, plan }: Peers,
  visited: readonly (NodeId | undefined)[],
): { readonly node: NodeId; readonly url: URL } | undefined {
  if (!REDIRECTS.includes(status) || status in results || [...fail, ...unknown].includes(status))
    return undefined;
  const cluster = plan?.services === undefined ? services?.[service] : undefined;
  const whole = String(location).replace(
    /^\/\//,
    cluster?.urls[0]?.startsWith("https:") ? "https://" : "http://",
  );
  const url = URL.canParse(whole) ? new URL(whole) : undefined;
  if (cluster === undefined || !(url?.protocol === "http:" || url?.protocol === "https:")) return undefined;
  const { nodes, urls } = cluster;
  const named = nodes.filter(({ name, address, aliases = [] }) =>
    [name, address, ...aliases].includes(url.hostname),
  );
  // Where each node has a port of its own, or publishes one, peers call each other localhost.
  const publishing = named.length === 1 ? [] : nodes.filter(({ published }) => published?.[url.port]);
  const listening = nodes.filter((_, i) => urls[i]?.endsWith(`:${url.port}`));
  const [peer, other] = named.length === 1 ? named : publishing.length > 0 ? publishing : listening;
  if (peer === undefined || other !== undefined || visited.includes(peer.name)) return undefined;
  if (publishing.length > 0) url.port = String(peer.published?.[url.port]);
  url.hostname = peer.address;
  return url.hostname === peer.address ? { node: peer.name, url } : undefined;
}
