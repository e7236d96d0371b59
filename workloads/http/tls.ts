/** Each request has a connection of its own, and reading the certificates would cost more than its handshake. */
import tls from "node:tls";
import type { EndpointTls } from "../../core/cluster/endpoint.ts";

const contexts = new WeakMap<EndpointTls, tls.SecureContext>();

export function withSecureContext(options: EndpointTls | undefined): object | undefined {
  if (options === undefined) return undefined;
  if (!contexts.has(options)) contexts.set(options, tls.createSecureContext(options));
  return { ...options, secureContext: contexts.get(options) };
}
