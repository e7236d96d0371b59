/** What a build by BuildKit needs beside its request: a session, and a reader of its progress. */
import { randomUUID } from "node:crypto";
import { createServer, type ServerHttp2Stream } from "node:http2";
import type { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type Docker from "dockerode";
import type { Step } from "../daemon/engine.ts";
import type { Login } from "./credentials.ts";

const HEALTH = "/grpc.health.v1.Health/Check";
const CREDENTIALS = "/moby.filesync.v1.Auth/Credentials";
const SERVING = 1;
const STATUS = { ok: 0, unimplemented: 12 };
/** The bytes before a gRPC message: a flag, and its length. */
const PREFIX = 5;
/** The numbers of fields in BuildKit's `StatusResponse`, `Vertex` and `VertexLog`. */
const FIELDS = { vertexes: 1, logs: 3, digest: 1, name: 3, error: 7, text: 4 };
const LAST_LINES = 4;

export interface Session {
  readonly id: string;
  close(): void;
}

/**
 * A connection on which the daemon is a gRPC client, and asks for the credentials of registries. Without one, it pulls
 * not even public images. Undefined if the daemon refuses, as one without BuildKit does.
 */
export async function openSession(
  docker: Docker,
  loginAt: (host: string) => Login,
): Promise<Session | undefined> {
  const id = randomUUID();
  const headers = {
    Upgrade: "h2c",
    "X-Docker-Expose-Session-Uuid": id,
    "X-Docker-Expose-Session-Grpc-Method": CREDENTIALS,
  };
  const request = { method: "POST", path: "/session", hijack: true, headers, statusCodes: {} };
  const socket = await new Promise<Duplex | undefined>((resolve) =>
    docker.modem.dial(request, (error, upgraded) => resolve(error ? undefined : (upgraded as Duplex))),
  );
  if (socket === undefined) return undefined;
  const server = createServer().on("stream", (stream: ServerHttp2Stream, { ":path": method }) => {
    // The build reports a call that has failed.
    stream.on("error", () => {});
    buffer(stream.iterator({ destroyOnReturn: false }))
      .then((call) => respond(stream, responseTo(method, call.subarray(PREFIX), loginAt)))
      .catch(() => stream.destroy());
  });
  server.emit("connection", socket);
  return { id, close: () => void socket.destroy() };
}

function responseTo(
  method: string | undefined,
  call: Uint8Array,
  loginAt: (host: string) => Login,
): Uint8Array | undefined {
  const writer = new BinaryWriter();
  if (method === HEALTH) return writer.tag(1, WireType.Varint).int32(SERVING).finish();
  if (method !== CREDENTIALS) return undefined;
  const { username = "", password = "", identitytoken } = loginAt(textIn(call, 1)).credentials ?? {};
  writer.tag(1, WireType.LengthDelimited).string(username);
  return writer
    .tag(2, WireType.LengthDelimited)
    .string(identitytoken ?? password)
    .finish();
}

function respond(stream: ServerHttp2Stream, message: Uint8Array | undefined): void {
  stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () =>
    stream.sendTrailers({ "grpc-status": message ? STATUS.ok : STATUS.unimplemented }),
  );
  const prefix = Buffer.alloc(PREFIX);
  prefix.writeUInt32BE(message?.length ?? 0, 1);
  stream.end(Buffer.concat(message ? [prefix, message] : []));
}

/** The name of the step that failed, and the last lines that it printed. */
export function failedStep(steps: readonly Step[]): string[] {
  const statuses = steps.flatMap(({ aux }) => (typeof aux === "string" ? [Buffer.from(aux, "base64")] : []));
  const all = (field: number): Uint8Array[] => statuses.flatMap((status) => valuesIn(status, field));
  // Steps that ran beside it were cancelled.
  const failed = all(FIELDS.vertexes).findLast(
    (vertex) => !/^$|context canceled$/.test(textIn(vertex, FIELDS.error)),
  );
  if (failed === undefined) return [];
  const logs = all(FIELDS.logs).filter((log) => textIn(log, FIELDS.digest) === textIn(failed, FIELDS.digest));
  const lines = Buffer.concat(logs.flatMap((log) => valuesIn(log, FIELDS.text)))
    .toString()
    .split("\n");
  return [textIn(failed, FIELDS.name), ...lines.flatMap((line) => line.trim() || []).slice(-LAST_LINES)];
}

/** The values of a length-delimited field. */
function valuesIn(message: Uint8Array, field: number): Uint8Array[] {
  const values: Uint8Array[] = [];
  for (const reader = new BinaryReader(message); reader.pos < reader.len; ) {
    const [number, type] = reader.tag();
    if (number === field) values.push(reader.bytes());
    else reader.skip(type);
  }
  return values;
}

function textIn(message: Uint8Array, field: number): string {
  return Buffer.concat(valuesIn(message, field)).toString();
}
