/**
 * etcd's API as JSON over HTTP: POST to a path per method, bytes in base64, 64-bit integers as strings, a stream as
 * one {"result":…} per line. Calls reach the handlers that gRPC's reach.
 */
import { StringDecoder } from "node:string_decoder";
import {
  type DescMessage,
  type DescMethod,
  fromBinary,
  fromJson,
  type JsonValue,
  toBinary,
  toJson,
} from "@bufbuild/protobuf";
import { STATUS_NUMBERS } from "../../etcd/protocol/status.ts";
import { type Exchange, respond } from "./exchange.ts";
import { JsonSequence } from "./json-sequence.ts";
import type { CallMeter, EdgeMetrics } from "./metrics.ts";
import { ROUTES } from "./routes.ts";
import { type Bound, type Call, type Method, RpcError, type StreamCall } from "./rpc.ts";
import { methodSchemas, schema } from "./schema.ts";

export interface GatewayOptions {
  readonly maxRequestBytes: number;
  readonly metrics: Pick<EdgeMetrics, "begin">;
}

const JSON_TYPE = "application/json";
export const METHOD_NOT_ALLOWED = refusal("UNIMPLEMENTED", "Method Not Allowed");

export function gateway(
  methods: readonly Bound[],
  { maxRequestBytes, metrics }: GatewayOptions,
): (exchange: Exchange) => void {
  const byPath = new Map(methods.map((bound) => [bound.method.path, bound]));
  return (exchange) => {
    // etcd still serves the prefix of its 3.3.
    const path = ROUTES.get(exchange.url.pathname.replace(/^\/v3beta\//, "/v3/"));
    const bound = path === undefined ? undefined : byPath.get(path);
    const described = path === undefined ? undefined : methodSchemas().get(path);
    if (bound === undefined || described === undefined) notFound(exchange);
    else if (exchange.method !== "POST") answer(exchange, 405, METHOD_NOT_ALLOWED);
    else new GatewayCall(exchange, bound, described, maxRequestBytes, metrics.begin(bound.method));
  };
}

export function notFound(exchange: Exchange): void {
  answer(exchange, 404, refusal("NOT_FOUND", "Not Found"));
}

/** One request over HTTP, as a call. */
class GatewayCall implements StreamCall<unknown, unknown> {
  readonly #exchange: Exchange;
  readonly #method: Method;
  readonly #described: DescMethod;
  readonly #meter: CallMeter;
  readonly #cancelled: (() => void)[] = [];
  #open = true;
  #begun = false;
  #closed = false;
  onRequest: (request: unknown) => void = () => {};
  onEnd: () => void = () => {};
  onDrain: () => void = () => {};

  constructor(exchange: Exchange, bound: Bound, described: DescMethod, maxBytes: number, meter: CallMeter) {
    this.#exchange = exchange;
    this.#method = bound.method;
    this.#described = described;
    this.#meter = meter;
    const sequence = this.#listen(maxBytes);
    try {
      if (bound.kind === "unary") this.#unary(bound, sequence);
      else bound.handle(this);
    } catch (thrown) {
      this.end(RpcError.from(thrown));
    }
  }

  metadata(name: string): string | undefined {
    return this.#exchange.header(name);
  }

  get commonName(): undefined {
    // As in etcd: behind the gateway, certificates speak for nobody.
    return undefined;
  }

  onCancel(listener: () => void): void {
    if (this.#closed) listener();
    else this.#cancelled.push(listener);
  }

  get buffered(): number {
    return this.#exchange.buffered;
  }

  send(response: unknown): void {
    if (!this.#open) return;
    this.#begin();
    this.#exchange.write(`${JSON.stringify({ result: this.#encode(response) })}\n`);
  }

  end(error?: RpcError): void {
    if (!this.#finish(error?.code ?? "OK")) return;
    if (error === undefined) {
      this.#begin();
      this.#exchange.end("");
    } else if (!this.#begun) {
      answer(this.#exchange, httpStatus(error.code), refusal(error.code, error.message));
    } else {
      const http_code = httpStatus(error.code);
      const told = { grpc_code: STATUS_NUMBERS[error.code], http_code, message: error.message };
      this.#exchange.end(`${JSON.stringify({ error: told })}\n`);
    }
  }

  #begin(): void {
    if (!this.#begun) this.#exchange.begin(200, JSON_TYPE);
    this.#begun = true;
  }

  /** False if the call has ended before. */
  #finish(code: string): boolean {
    if (!this.#open) return false;
    this.#open = false;
    this.#meter.ended(code);
    return true;
  }

  #unary(bound: Extract<Bound, { kind: "unary" }>, sequence: JsonSequence): void {
    let handled = false;
    this.onRequest = (request) => {
      if (handled) return;
      handled = true;
      Promise.resolve()
        .then(() => bound.handle(request, this as Call))
        .then((response) => {
          const body = this.#encode(response);
          if (this.#finish("OK")) answer(this.#exchange, 200, body);
        })
        .catch((thrown) => this.end(RpcError.from(thrown)));
    };
    // As in etcd, nothing at all is an empty request.
    this.onEnd = () => {
      if (!handled) sequence.push("{}");
    };
  }

  /** Passes the requests in the body to `onRequest`. */
  #listen(maxBytes: number): JsonSequence {
    const sequence = new JsonSequence(2 * maxBytes, (text) => {
      if (this.#open) this.onRequest(this.#decode(text));
    });
    const decoder = new StringDecoder("utf8");
    this.#exchange.listen({
      data: (bytes) => {
        try {
          sequence.push(decoder.write(bytes));
        } catch (thrown) {
          this.end(
            thrown instanceof RpcError ? thrown : new RpcError("INVALID_ARGUMENT", (thrown as Error).message),
          );
          this.#exchange.abort();
        }
      },
      end: () => {
        if (sequence.incomplete) this.end(new RpcError("INVALID_ARGUMENT", "unexpected EOF"));
        else this.onEnd();
      },
      drain: () => this.onDrain(),
      closed: () => {
        this.#closed = true;
        this.#finish("CANCELLED");
        for (const listener of this.#cancelled) listener();
      },
    });
    return sequence;
  }

  #decode(text: string): unknown {
    const { input } = this.#described;
    const options = { registry: schema(), ignoreUnknownFields: true };
    const bytes = toBinary(input, fromJson(input, JSON.parse(text) as JsonValue, options));
    this.#meter.received(bytes.length);
    return this.#method.requestDeserialize(Buffer.from(bytes));
  }

  #encode(response: unknown): JsonValue {
    const { output }: { readonly output: DescMessage } = this.#described;
    const bytes = this.#method.responseSerialize(response);
    this.#meter.sent(bytes.length);
    const message = fromBinary(output, bytes);
    return toJson(output, message, { useProtoFieldName: true, registry: schema() });
  }
}

function refusal(code: keyof typeof STATUS_NUMBERS, message: string): JsonValue {
  return { error: message, code: STATUS_NUMBERS[code], message };
}

export function answer(exchange: Exchange, status: number, body: JsonValue): void {
  respond(exchange, status, JSON_TYPE, JSON.stringify(body));
}

/** As grpc-gateway translates codes. */
function httpStatus(code: keyof typeof STATUS_NUMBERS): number {
  switch (code) {
    case "INVALID_ARGUMENT":
    case "FAILED_PRECONDITION":
    case "OUT_OF_RANGE":
      return 400;
    case "UNAUTHENTICATED":
      return 401;
    case "PERMISSION_DENIED":
      return 403;
    case "NOT_FOUND":
      return 404;
    case "CANCELLED":
      return 408;
    case "RESOURCE_EXHAUSTED":
      return 429;
    case "UNIMPLEMENTED":
      return 501;
    case "UNAVAILABLE":
      return 503;
    case "DEADLINE_EXCEEDED":
      return 504;
    default:
      return 500;
  }
}
