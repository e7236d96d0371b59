/** Each case runs with grpc-js too, against the same scripted server, and both must end alike. */
import { once } from "node:events";
import net from "node:net";
import { Metadata } from "@grpc/grpc-js";
import { describe, expect, it } from "vitest";
import {
  ErrorCode,
  Flag,
  FrameReader,
  FrameType,
  FrameWriter,
  PREFACE,
  Setting,
  words,
} from "../../../../protocols/http2/frames.ts";
import { encodeFields, type Field, HeaderDecoder } from "../../../../protocols/http2/hpack.ts";
import { CONNECTION_LOST, CONNECTION_REFUSED, DEADLINE_EXCEEDED, NOT_SENT } from "../../errors.ts";
import { type Channel, openChannel, type Status } from "../channel.ts";
import { failureOf } from "../failure.ts";
import { PlainChannel } from "./channel.ts";

const same = (bytes: Buffer): Buffer => bytes;
const HEAD: Field[] = [
  [":status", "200"],
  ["content-type", "application/grpc"],
];

/** The server's end of a connection. */
class Peer {
  readonly socket: net.Socket;

  constructor(socket: net.Socket) {
    this.socket = socket;
  }

  frame(type: number, flags: number, id: number, payload: Buffer): this {
    const writer = new FrameWriter();
    writer.header(type, flags, id, payload.length);
    writer.bytes(payload);
    this.socket.write(writer.take());
    return this;
  }

  headers(id: number, fields: Field[], flags = 0): this {
    return this.frame(FrameType.headers, Flag.endHeaders | flags, id, encodeFields(fields));
  }

  message(id: number, text: string): this {
    return this.frame(
      FrameType.data,
      0,
      id,
      Buffer.concat([Buffer.of(0), words(text.length), Buffer.from(text)]),
    );
  }

  trailers(id: number, code: number, message = ""): this {
    const fields: Field[] = [
      ["grpc-status", String(code)],
      ["grpc-message", message],
    ];
    return this.headers(id, fields, Flag.endStream);
  }

  goAway(last: number, code: number): this {
    return this.frame(FrameType.goAway, 0, 0, words(last, code));
  }
}

interface Script {
  /** By default it sends its settings. */
  greet?(peer: Peer): unknown;
  /** Gets each request once that has ended. */
  answer?(peer: Peer, id: number): unknown;
  hear?(peer: Peer, type: number, id: number, payload: Buffer): unknown;
}

/** Plays `use` with both channels, and returns the result that they share. */
async function alike<Result>(script: Script, use: (channel: Channel) => Promise<Result>): Promise<Result> {
  const results: Result[] = [];
  for (const open of [openChannel, (address: string) => new PlainChannel(address)]) {
    const sockets: net.Socket[] = [];
    const server = net.createServer({ noDelay: true }, (socket) => {
      const [peer, reader] = [new Peer(socket), new FrameReader()];
      let preface = PREFACE.length;
      sockets.push(socket.on("error", () => {}));
      socket.on("data", (chunk: Buffer) => {
        reader.push(chunk.subarray(preface), (type, flags, id, payload) => {
          script.hear?.(peer, type, id, payload);
          if (type === FrameType.data && flags & Flag.endStream) script.answer?.(peer, id);
        });
        preface = Math.max(0, preface - chunk.length);
      });
      if (script.greet) script.greet(peer);
      else peer.frame(FrameType.settings, 0, 0, Buffer.alloc(0));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const channel = open(`127.0.0.1:${(server.address() as net.AddressInfo).port}`);
    results.push(await use(channel));
    channel.close();
    for (const socket of sockets) socket.destroy();
    server.close();
  }
  expect(results[1]).toEqual(results[0]);
  return results[1] as Result;
}

function told(status: Status): string {
  const { code, message, definite } = failureOf(status);
  return `${code} ${message}${definite ? " (definite)" : ""}`;
}

function ask(
  channel: Channel,
  request = "ping",
  timeoutMs = 60_000,
  metadata = new Metadata(),
): Promise<string> {
  const deadline = Date.now() + timeoutMs;
  return new Promise((resolve) =>
    channel.makeUnaryRequest(
      "/a/b",
      same,
      same,
      Buffer.from(request),
      metadata,
      { deadline },
      (error, answer) => resolve(error ? told(error) : String(answer)),
    ),
  );
}

const pong = (peer: Peer, id: number): Peer => peer.headers(id, HEAD).message(id, "pong").trailers(id, 0);

describe("a plain channel ends a request as grpc-js does", () => {
  it.each<[string, Required<Script>["answer"], string]>([
    ["an answer", pong, "pong"],
    [
      "an error",
      (peer, id) => peer.headers(id, HEAD).trailers(id, 14, "no%20leader"),
      "UNAVAILABLE no leader",
    ],
    ["a bad escape", (peer, id) => peer.headers(id, HEAD).trailers(id, 2, "5%"), "UNKNOWN 5%"],
    [
      "only trailers",
      (peer, id) => peer.headers(id, [...HEAD, ["grpc-status", "7"]], Flag.endStream),
      "PERMISSION_DENIED",
    ],
    ["no message", (peer, id) => peer.headers(id, HEAD).trailers(id, 0), "No message"],
    ["an error of HTTP", (peer, id) => peer.headers(id, [[":status", "503"]], Flag.endStream), "code 503"],
    [
      "no trailers",
      (peer, id) => peer.headers(id, HEAD).frame(FrameType.data, Flag.endStream, id, Buffer.alloc(0)),
      "without gRPC status",
    ],
    ...[0, 1, 2, 7, 8, 11, 12].map((code): [string, Required<Script>["answer"], string] => [
      `a reset with code ${code}`,
      (peer, id) => peer.frame(FrameType.resetStream, 0, id, words(code)),
      " ",
    ]),
    ["a close", (peer) => peer.socket.end(), CONNECTION_LOST],
    ["a reset of the connection", (peer) => peer.socket.resetAndDestroy(), "UNAVAILABLE read ECONNRESET"],
    ["a GOAWAY before it", (peer) => peer.goAway(0, ErrorCode.none), "Stream refused"],
    ["a GOAWAY and an answer", (peer, id) => pong(peer.goAway(id, ErrorCode.none), id), "pong"],
    ["a GOAWAY and a close", (peer, id) => peer.goAway(id, ErrorCode.none).socket.end(), CONNECTION_LOST],
    ["a GOAWAY for too many pings", (peer, id) => peer.goAway(id, ErrorCode.enhanceYourCalm), "Bandwidth"],
    ["a GOAWAY with an error", (peer, id) => peer.goAway(id, ErrorCode.internal), "Session closed"],
  ])("after %s", async (_, answer, expected) => {
    expect(await alike({ answer }, ask)).toContain(expected);
  });

  it("after a GOAWAY and a reset of the connection", async () => {
    const script: Script = {
      answer: (peer, id) => peer.goAway(id, ErrorCode.none),
      hear: (peer, type) => type === FrameType.goAway && peer.socket.resetAndDestroy(),
    };
    expect(await alike(script, ask)).not.toContain("definite");
  });

  it("if the server closes before its settings", async () => {
    const result = await alike({ greet: (peer) => peer.socket.end() }, ask);
    expect(result).toBe(`UNAVAILABLE ${CONNECTION_REFUSED} (definite)`);
  });

  it("if the deadline passes before the settings", async () => {
    const result = await alike({ greet() {} }, (channel) => ask(channel, "ping", 30));
    expect(result).toBe(`DEADLINE_EXCEEDED ${NOT_SENT} (definite)`);
  });

  it("if the deadline passes after it was sent", async () => {
    const result = await alike({ answer: (peer, id) => id === 1 && pong(peer, id) }, async (channel) => {
      await ask(channel);
      return ask(channel, "ping", 200);
    });
    expect(result).toBe(`DEADLINE_EXCEEDED ${DEADLINE_EXCEEDED}`);
  });
});

describe("a plain channel", () => {
  it("sends the fields that grpc-js sends", async () => {
    let fields: Field[] = [];
    const script: Script = {
      answer: pong,
      hear(_, type, _id, payload) {
        if (type === FrameType.headers) fields = new HeaderDecoder(Infinity).decode(payload);
      },
    };
    const metadata = new Metadata();
    metadata.set("token", "t");
    const sent = await alike(script, async (channel) => {
      await ask(channel, "ping", 60_000, metadata);
      const varying = [":authority", "grpc-timeout", "user-agent"];
      return Object.fromEntries(fields.map(([name, value]) => [name, varying.includes(name) || value]));
    });
    expect(sent).toMatchObject({ token: "t", ":path": "/a/b", "grpc-timeout": true });
  });

  it("connects again after a GOAWAY", async () => {
    const answer = (peer: Peer, id: number): Peer =>
      peer.goAway(id, ErrorCode.none).headers(id, HEAD).message(id, `stream ${id}`).trailers(id, 0);
    const answers = await alike({ answer }, async (channel) => [await ask(channel), await ask(channel)]);
    expect(answers).toEqual(["stream 1", "stream 1"]);
  });

  it("keeps to the server's windows and its limit of streams", async () => {
    const limits = Buffer.concat([
      ...[Buffer.of(0, Setting.maxConcurrentStreams), words(1)],
      ...[Buffer.of(0, Setting.initialWindowSize), words(1_000)],
    ]);
    let [received, largest, open, mostOpen] = [0, 0, 0, 0];
    const script: Script = {
      greet: (peer) => peer.frame(FrameType.settings, 0, 0, limits),
      hear(peer, type, id, { length }) {
        if (type === FrameType.headers) mostOpen = Math.max(mostOpen, ++open);
        if (type !== FrameType.data || length === 0) return;
        received += length;
        largest = Math.max(largest, length);
        for (const each of [0, id]) peer.frame(FrameType.windowUpdate, 0, each, words(length));
      },
      answer(peer, id) {
        open--;
        pong(peer, id);
      },
    };
    const seen = await alike(script, async (channel) => {
      received = largest = mostOpen = 0;
      const answers = await Promise.all([1, 2].map(() => ask(channel, "x".repeat(69_995))));
      return { answers, received, largest, mostOpen };
    });
    expect(seen).toEqual({ answers: ["pong", "pong"], received: 140_000, largest: 1_000, mostOpen: 1 });
  });

  it("gives no room to a stream that is not read, and all its messages once it is", async () => {
    const [count, text] = [200, "x".repeat(995)];
    let [room, sent] = [0, 0];
    let stalled = (): void => {};
    const script: Script = {
      hear(peer, type, id, payload) {
        if (type === FrameType.ping) stalled();
        if (id !== 1) return;
        if (type === FrameType.headers) [room, sent] = [65_535, 0];
        if (type === FrameType.headers) peer.headers(id, HEAD);
        if (type === FrameType.windowUpdate) room += payload.readUInt32BE();
        for (; room >= 1_000 && sent < count; room -= 1_000) {
          peer.message(id, text);
          if (++sent === count) peer.trailers(id, 0);
          if (sent === 65) peer.frame(FrameType.ping, 0, 0, words(0, 0));
        }
      },
    };
    const seen = await alike(script, async (channel) => {
      const stream = channel.makeBidiStreamRequest("/a/b", same, same, new Metadata(), {});
      let messages = 0;
      stream.on("data", () => messages++).pause();
      await new Promise<void>((resolve) => {
        stalled = resolve;
      });
      const isHeldUp = sent < count / 2;
      await once(stream.resume(), "end");
      return { isHeldUp, messages };
    });
    expect(seen).toEqual({ isHeldUp: true, messages: count });
  });
});
