/** Sends one request with Node's own client, on a connection of its own. */
import { request as open } from "node:http";
import { request as openSecurely, type RequestOptions } from "node:https";
import type { ExchangeEvents, OutgoingRequest } from "../../core/cluster/traffic/transport.ts";

/** `options` have the headers. Returns what breaks the exchange off. */
export function sendByNode(
  { method, url, content }: OutgoingRequest,
  options: RequestOptions,
  events: ExchangeEvents,
): () => void {
  const isSecure = url.protocol === "https:";
  const request = (isSecure ? openSecurely : open)(url, { method, agent: false, ...options });
  // Node gives the body of a DELETE or a GET no length, so the server would take it for the next request.
  if (
    content !== undefined &&
    !request.useChunkedEncodingByDefault &&
    !request.hasHeader("transfer-encoding")
  )
    request.setHeader("content-length", Buffer.byteLength(content));
  request.on("error", events.failed);
  request.on("socket", (socket) => {
    if (!isSecure && !socket.connecting && !socket.destroyed) events.connected();
    socket.prependOnceListener(isSecure ? "secureConnect" : "connect", events.connected);
  });
  request.on("response", (response) => {
    response.on("data", events.data);
    response.on("error", events.failed);
    response.on("end", () => events.responded(response.statusCode ?? 0, response.headers));
  });
  request.end(content);
  return () => void request.destroy();
}
