/** The calls of etcd's JSON gateway, which get the same `fields` as those of gRPC. */
import { fields } from "../../../core/history/fault-spans.ts";
import type { Json } from "../../../core/history/op.ts";
import { JsonStream } from "../json-stream.ts";
import type { Content, Output, Request, Side } from "../parser.ts";
import type { Schemas } from "../protobuf.ts";
import { type EtcdMessage, etcdStreamEnd, isEtcdStream } from "./messages.ts";

const ROUTE = /^\/v3(?:alpha|beta)?\/([\w/]+)/;
const METHODS: ReadonlyMap<string | undefined, string> = new Map([
  ["kv/range", "KV/Range"],
  ["kv/put", "KV/Put"],
  ["kv/deleterange", "KV/DeleteRange"],
  ["kv/txn", "KV/Txn"],
  ["kv/compaction", "KV/Compact"],
  ["watch", "Watch/Watch"],
  ["lease/grant", "Lease/LeaseGrant"],
  ["lease/keepalive", "Lease/LeaseKeepAlive"],
  ["lease/revoke", "Lease/LeaseRevoke"],
  ["kv/lease/revoke", "Lease/LeaseRevoke"],
]);

interface Call {
  /** The path of the method in gRPC. */
  readonly path: string;
  readonly stream: number;
  readonly bodies: Record<Side, JsonStream>;
  /** The first object of each body. */
  readonly said: { [side in Side]?: EtcdMessage | undefined };
  request?: Request;
  /** Whether the objects of its response have become messages of their own. */
  isStreamed?: boolean;
}

/** For a parser of HTTP. Each object of a stream becomes a response, since the body of a watch may never end. */
export function withGateway(output: Output, schemas: Schemas): Output {
  const byStream = new Map<number, Call>();
  const byRequest = new WeakMap<Request, Call>();
  /** HTTP/1.1 numbers its streams by its requests. */
  let requests = 0;

  const read = (call: Call, side: Side, object: Json): void => {
    const { path, stream, request } = call;
    if (side === "client" || request === undefined || !isEtcdStream(path)) {
      call.said[side] ??= schemas.fields(path, side, stream, object);
      return;
    }
    const { result, error = null } = fields(object);
    const message =
      result === undefined
        ? etcdStreamEnd(path, stream, String(fields(error).message ?? ""))
        : schemas.fields(path, side, stream, result);
    call.isStreamed = true;
    output.response(request, JSON.stringify(object), result === undefined, message);
  };

  const callOf = ({ side, stream, route }: Content): Call | undefined => {
    const method = METHODS.get(ROUTE.exec(route)?.[1]);
    if (side === "client" && method !== undefined && !byStream.has(stream)) {
      const bodies = { client: new JsonStream(), server: new JsonStream() };
      byStream.set(stream, { path: `/etcdserverpb.${method}`, stream, bodies, said: {} });
    }
    return byStream.get(stream);
  };

  return {
    note: output.note,
    content(content) {
      output.content?.(content);
      const { side, bytes, isError, isCompressed } = content;
      const call = isError || isCompressed ? undefined : callOf(content);
      if (call === undefined) return;
      for (const object of call.bodies[side].push(bytes)) if (object) read(call, side, object as Json);
    },
    request(details) {
      const call = byStream.get(details.stream ?? requests++);
      if (call === undefined) return output.request(details);
      call.request = output.request({ ...details, fields: call.said.client });
      byRequest.set(call.request, call);
      return call.request;
    },
    response(to, text, isError, given) {
      const call = typeof to === "string" ? undefined : byRequest.get(to);
      if (call === undefined) return output.response(to, text, isError, given);
      const { path, stream, said, isStreamed } = call;
      if (isError) output.response(to, text, true, etcdStreamEnd(path, stream, text));
      else if (!isStreamed) output.response(to, text, false, said.server);
      if (isError || said.server !== undefined) byStream.delete(stream);
    },
  };
}
