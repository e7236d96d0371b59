/** What a build by BuildKit needs beside its request: a session, and a reader of its progress. */
import { randomUUID } from "node:crypto";
import { on } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import { unescape as unescapeQuery } from "node:querystring";
import type { Duplex } from "node:stream";
import { pipeline } from "node:stream/promises";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type Docker from "dockerode";
import type { Step } from "../daemon/engine.ts";
import type { Login } from "./credentials.ts";
import { type SentFile, syncPackets } from "./file-sync.ts";

const HEALTH = "/grpc.health.v1.Health/Check";
const CREDENTIALS = "/moby.filesync.v1.Auth/Credentials";
const FILES = "/moby.filesync.v1.FileSync/DiffCopy";
const SERVING = 1;
const STATUS = { ok: 0, unimplemented: 12 };
/** The bytes before a gRPC message: a flag, and its length. */
const PREFIX = 5;
/** The numbers of fields in BuildKit's `StatusResponse`, `Vertex` and `VertexLog`. */
const FIELDS = { vertexes: 1, logs: 3, digest: 1, name: 3, error: 7, text: 4 };
const LAST_LINES = 4;

export interface Session {
  readonly id: string;
  /** Why the daemon did not get a file, which it only knows as a broken call. */
  readonly failure: unknown;
  close(): void;
}

/** What the daemon may ask for. */
export interface Sources {
  loginAt(host: string): Login;
  /** Names the context. The daemon keeps the files of each key, and tells changes by their sizes and times. */
  readonly key: string;
  /** The files of the folder `context` or `dockerfile`. The daemon needs only the `wanted` paths, if it names any. */
  filesOf(folder: string, wanted: readonly string[]): Iterable<SentFile>;
}

/**
 * A connection on which the daemon is a gRPC client, and asks for files and for the credentials of registries. Undefined
 * if the daemon refuses, as one without BuildKit does.
 */
export async function openSession(docker: Docker, sources: Sources): Promise<Session | undefined> {
  const id = randomUUID();
  const headers = {
    Upgrade: "h2c",
    "X-Docker-Expose-Session-Uuid": id,
    "X-Docker-Expose-Session-Sharedkey": sources.key,
    "X-Docker-Expose-Session-Grpc-Method": [CREDENTIALS, FILES],
  };
  const request = { method: "POST", path: "/session", hijack: true, headers, statusCodes: {} };
  const socket = await new Promise<Duplex | undefined>((resolve) =>
    docker.modem.dial(request, (error, upgraded) => resolve(error ? undefined : (upgraded as Duplex))),
  );
  if (socket === undefined) return undefined;
  const session = { id, failure: undefined as unknown, close: () => void socket.destroy() };
  const server = createServer().on(
    "stream",
    (stream: ServerHttp2Stream, call: IncomingHttpHeaders, _: number, raw: string[] = []) => {
      // The build reports a call that has failed.
      stream.on("error", () => {});
      const method = String(call[":path"]);
      const status = [HEALTH, CREDENTIALS, FILES].includes(method) ? STATUS.ok : STATUS.unimplemented;
      stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
      stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": status }));
      // The daemon requests files while they are being listed, and reads no further until its requests are taken.
      const received = messagesIn(on(stream, "data", { close: ["end", "close"] }));
      pipeline(framed(responsesTo(call, wantedBy(raw), received, sources)), stream).catch(
        (error: NodeJS.ErrnoException) => {
          if (error.path !== undefined) session.failure ??= error;
        },
      );
    },
  );
  server.emit("connection", socket);
  return session;
}

/**
 * The paths that a call names, each in a header of its own. `raw` has names and values in turn, since Node joins parsed
 * headers with commas. A newer BuildKit encodes the paths that are not ASCII, and an older one sends their bytes.
 */
export function wantedBy(raw: readonly string[]): string[] {
  const valuesOf = (name: string): string[] => raw.filter((_, i) => i % 2 === 1 && raw[i - 1] === name);
  const isEncoded = valuesOf("followpaths-encoded").length > 0;
  return valuesOf("followpaths").flatMap((value) => [
    Buffer.from(value, "latin1").toString(),
    ...(isEncoded ? [unescapeQuery(value.replaceAll("+", " "))] : []),
  ]);
}

async function* responsesTo(
  { ":path": method, "dir-name": folder }: IncomingHttpHeaders,
  wanted: readonly string[],
  received: AsyncIterable<Uint8Array>,
  { loginAt, filesOf }: Sources,
): AsyncGenerator<Uint8Array> {
  if (method === FILES) return yield* syncPackets(filesOf(String(folder), wanted), received);
  for await (const call of received) {
    const writer = new BinaryWriter();
    if (method === HEALTH) yield writer.tag(1, WireType.Varint).int32(SERVING).finish();
    if (method !== CREDENTIALS) return;
    const { username = "", password = "", identitytoken } = loginAt(textIn(call, 1)).credentials ?? {};
    writer.tag(1, WireType.LengthDelimited).string(username);
    yield writer
      .tag(2, WireType.LengthDelimited)
      .string(identitytoken ?? password)
      .finish();
  }
}

async function* messagesIn(pieces: AsyncIterable<Buffer[]>): AsyncGenerator<Uint8Array> {
  let rest = Buffer.alloc(0);
  for await (const chunks of pieces) {
    rest = Buffer.concat([rest, ...chunks]);
    while (rest.length >= PREFIX && rest.length >= PREFIX + rest.readUInt32BE(1)) {
      const end = PREFIX + rest.readUInt32BE(1);
      yield rest.subarray(PREFIX, end);
      rest = rest.subarray(end);
    }
  }
}

async function* framed(messages: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  for await (const message of messages) {
    const prefix = Buffer.alloc(PREFIX);
    prefix.writeUInt32BE(message.length, 1);
    yield Buffer.concat([prefix, message]);
  }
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
  for (const reader = new BinaryReader(message); reader.pos < reader.len;) {
    const [number, type] = reader.tag();
    if (number === field) values.push(reader.bytes());
    else reader.skip(type);
  }
  return values;
}

function textIn(message: Uint8Array, field: number): string {
  return Buffer.concat(valuesIn(message, field)).toString();
}
