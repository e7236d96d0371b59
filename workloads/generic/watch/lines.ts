/** Reads a response as it arrives, which `http` cannot: it waits for the whole body. */
import { get, type IncomingMessage } from "node:http";
import { get as getSecurely } from "node:https";
import { text } from "node:stream/consumers";
import { httpOptionsOf, tlsOf } from "../../../core/cluster/endpoint.ts";
import type { NodeId } from "../../../core/history/op.ts";
import type { ServiceContext } from "../../../core/system.ts";
import { ClientError, shortened } from "../../client-errors.ts";
import { HttpError } from "../../http/protocol.ts";
import { redirectOf } from "../../http/redirects.ts";
import { withSecureContext } from "../../http/tls.ts";

const LONGEST_LINE = 1 << 20;
/** A response that ends with its connection would not show that its last line was cut off. */
const HEADERS = { accept: "*/*", connection: "keep-alive" };

/** The lines of the response to a GET, without the empty ones. Adds the nodes to which it is sent on to `redirectedTo`. */
export async function* linesOf(
  context: ServiceContext,
  path: string,
  signal: AbortSignal,
  redirectedTo: Set<NodeId>,
): AsyncGenerator<string> {
  if (!path.startsWith("/"))
    throw new ClientError(`lines got ${shortened(path)}, but needs a path that begins with /`);
  const response = await responseTo(context, path, signal, redirectedTo);
  const { statusCode: status = 0 } = response;
  if (status < 200 || status >= 300) {
    const message = `GET ${path}: HTTP ${status} ${shortened(await text(response))}`.trimEnd();
    // The client has not declared this status, so a 500 is a malfunction.
    throw new HttpError(message, { definite: true });
  }
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of response) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split(/\r?\n/);
    rest = lines.pop() as string;
    if (rest.length > LONGEST_LINE) throw new ClientError(`GET ${path} sent a line of over 1 MiB`);
    yield* lines.filter((line) => line !== "");
  }
  if (rest !== "") yield rest;
}

/** Follows a redirect to another node of the cluster, as `http` does. */
async function responseTo(
  context: ServiceContext,
  path: string,
  signal: AbortSignal,
  redirectedTo: Set<NodeId>,
): Promise<IncomingMessage> {
  const { address, port, endpoint } = context;
  const tls = withSecureContext(tlsOf(context));
  const origin = `${tls ? "https" : "http"}://${address.includes(":") ? `[${address}]` : address}:${port}`;
  const options = { ...tls, ...httpOptionsOf(endpoint, HEADERS), agent: false, signal };
  const visited = [context.node];
  for (let url = new URL(`${origin}${endpoint?.path ?? ""}${path}`); ;) {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const request = (url.protocol === "https:" ? getSecurely : get)(url, options, resolve);
      // Node stops listening to the socket at the end of a response, and an abort just before that end still fails the socket.
      request.on("error", reject).on("socket", (socket) => socket.on("error", reject));
    });
    const head = { status: response.statusCode ?? 0, headers: { location: response.headers.location } };
    const next = endpoint === undefined ? redirectOf(head, {}, context, visited) : undefined;
    if (next === undefined) return response;
    response.on("error", () => {}).destroy();
    visited.push(next.node);
    redirectedTo.add(next.node);
    url = next.url;
  }
}
