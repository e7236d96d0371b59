/** One gRPC connection to one member. */
import tls from "node:tls";
import * as grpc from "@grpc/grpc-js";
import type { EndpointTls } from "../../../core/endpoint.ts";

/** A connection of its own for every client, and failure rather than another attempt. */
export const CHANNEL_OPTIONS: grpc.ClientOptions = {
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.max_receive_message_length": -1,
  "grpc.max_send_message_length": -1,
};

/** `address` is "host:port". Nothing is sent yet. */
export function openChannel(address: string, secure?: EndpointTls): grpc.Client {
  // Without the scheme, a host that is called unix or dns would be taken for one.
  const target = `dns:${address}`;
  if (secure === undefined)
    return new grpc.Client(target, grpc.credentials.createInsecure(), CHANNEL_OPTIONS);
  // gRPC's library always sends a name, which may not be an IP address.
  const { servername = "etcd", rejectUnauthorized, checkServerIdentity, ...pem } = secure;
  const verification = { rejectUnauthorized, checkServerIdentity };
  const credentials = grpc.credentials.createFromSecureContext(tls.createSecureContext(pem), verification);
  return new grpc.Client(target, credentials, {
    ...CHANNEL_OPTIONS,
    "grpc.ssl_target_name_override": servername,
  });
}
