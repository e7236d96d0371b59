/** What gRPC's library needs for a connection with or without TLS. */
import tls from "node:tls";
import { ChannelCredentials, type ChannelOptions } from "@grpc/grpc-js";
import type { EndpointTls } from "../../../core/cluster/endpoint.ts";

export function securityOf(secure?: EndpointTls): {
  credentials: ChannelCredentials;
  options: ChannelOptions;
} {
  if (secure === undefined) return { credentials: ChannelCredentials.createInsecure(), options: {} };
  // gRPC's library always sends a name, which may not be an IP address.
  const { servername = "etcd", rejectUnauthorized, checkServerIdentity, ...pem } = secure;
  const verification = { rejectUnauthorized, checkServerIdentity };
  return {
    credentials: ChannelCredentials.createFromSecureContext(tls.createSecureContext(pem), verification),
    options: { "grpc.ssl_target_name_override": servername },
  };
}
