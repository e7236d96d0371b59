/** The TCP traffic of guests as decoded messages, and in a replay their file operations and the lines behind both. */
import type { CallSite, FileOperation } from "../../../../core/cluster/call-site.ts";
import type { Nanos, NodeId } from "../../../../core/history/op.ts";
import type { MessageRecord } from "../../../../core/result.ts";
import { Conversation, type Listener, type Message } from "../../../../protocols/wire/conversation.ts";
import { Schemas } from "../../../../protocols/wire/protobuf.ts";
import type { SimulationSettings } from "../../definition.ts";
import { keepLast, type Recorder } from "../../message-log.ts";
import { directoryOf } from "../../network/addresses.ts";
import type { Passage } from "../../network/network.ts";
import { type Segment, TCP } from "../../network/socket.ts";
import { End } from "../../network/stream.ts";
import type { Locate } from "../../sources.ts";
import { current } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { assign, attribute, type Effect } from "./attribution.ts";
import { CallTracker, type Evidence, type Incoming } from "./calls.ts";
import { type Moment, Strands } from "./strands.ts";

export interface RecorderSettings {
  /** The system's. A connection that it describes by itself is not decoded. */
  readonly own: SimulationSettings;
  /** Descriptor sets of gRPC services. */
  readonly protobuf: readonly string[];
  /** Whether messages are also kept as data, which the account of a service needs. */
  readonly wantsFields?: boolean;
  /** The nodes whose calls are followed. */
  readonly followed: readonly NodeId[];
  now(): Nanos;
}

/** What shows the line behind a write: of a guest, or of a Linux program. */
interface Origin {
  readonly evidence?: Evidence | undefined;
  readonly located?: readonly [Locate, Moment] | undefined;
}

/** The bytes of one write that travelled together. */
interface Piece extends Origin {
  readonly passage: Passage;
  readonly connection: Connection;
}

interface Connection {
  readonly number: number;
  readonly conversation: Conversation<Piece> | undefined;
  /** The request whose bytes arrived last. */
  request: Incoming;
}

/** One end of a connection. */
interface Sender {
  /** The writes that have not fully arrived, oldest first. */
  readonly writes: (Origin & { left: number })[];
  /** By ID, if it speaks HTTP/2, which writes the frames of many streams together. */
  readonly streams: Map<number, Evidence | undefined>;
}

/** Each is kept with its site, so there are fewer of them than of messages. */
const MOST_FILE_OPERATIONS = 30_000;
/** A response after so many later exchanges no longer says when its request was sent. */
const MOST_OPEN = 50_000;

export class GuestRecorder implements Recorder {
  readonly calls = new CallTracker();
  readonly #settings: RecorderSettings;
  readonly #listener: Listener<Piece>;
  readonly #connections = new WeakMap<object, Connection>();
  readonly #senders = new WeakMap<object, Sender>();
  /** The conversations with an incomplete message. */
  readonly #incomplete = new Set<Conversation<Piece>>();
  /** For each exchange, when the request was sent. */
  readonly #asked = new Map<number, Nanos>();
  /** The HTTP requests without a response, by exchange. */
  readonly #unanswered = new Map<number, readonly [Incoming, { waitsAt?: CallSite }]>();
  readonly #effects: Effect[] = [];
  readonly #strands = new Strands();
  readonly #files: FileOperation[] = [];
  /** When each guest last wrote to a connection. */
  readonly #lastWrites = new WeakMap<EventLoop, Nanos>();
  #heard: MessageRecord[] = [];
  #connectionCount = 0;

  constructor(settings: RecorderSettings) {
    let exchanges = 0;
    this.#settings = settings;
    this.#listener = {
      schemas: new Schemas(settings.protobuf),
      wantsFields: settings.wantsFields === true,
      nextExchange: () => exchanges++,
      heard: (message) => this.#heard.push(this.#recordOf(message)),
    };
  }

  started(guest: EventLoop): void {
    if (this.#settings.followed.includes(guest.runtime.node)) this.calls.follow(guest);
  }

  /** The process has given `end` so many bytes. */
  wrote(end: object, length: number, origin?: Origin): void {
    if (length === 0) return;
    if (current.loop) this.#lastWrites.set(current.loop, this.#settings.now() + current.loop.ahead);
    this.#sender(end).writes.push({ left: length, ...(origin ?? { evidence: this.calls.evidence() }) });
  }

  /** A Linux program has given so many bytes to a connection that it has opened. */
  requested(node: NodeId, end: End, length: number, locate: Locate | undefined): void {
    this.wrote(end, length, { located: locate && [locate, this.#strands.now(node)] });
  }

  /** A strand of a Linux program has read from a connection that it has accepted, or written to it. */
  served(node: NodeId, end: End, strand: string | undefined, isResponse: boolean): void {
    const request = this.#connections.get(end.dialler)?.request;
    if (request !== undefined) this.#strands.touched(node, strand, request, isResponse);
  }

  /** The process reads from `end`. */
  reads(end: object | undefined): void {
    const isServer = end instanceof End && end.dialler !== end;
    this.calls.received(isServer ? this.#connections.get(end.dialler)?.request : undefined);
  }

  openedStream(end: object, id: number): void {
    this.#sender(end).streams.set(id, this.calls.evidence());
  }

  called(node: NodeId, name: string, target: string, from?: string): void {
    const evidence = target.startsWith("/") && name !== "partial write" ? this.calls.evidence() : undefined;
    if (evidence === undefined || name === "spawn") return;
    const directory = directoryOf(node);
    const local = (path: string): string => (path === directory ? "." : path.replace(`${directory}/`, ""));
    const time = this.#settings.now() + (current.loop?.ahead ?? 0);
    const isAfterMessage = current.loop !== undefined && this.#lastWrites.get(current.loop) === time;
    const record = {
      time,
      node,
      call: name,
      path: local(target),
      ...(from && { from: local(from) }),
      ...(isAfterMessage && { isAfterMessage }),
    };
    keepLast(this.#files, record, MOST_FILE_OPERATIONS);
    keepLast(this.#effects, { evidence, operation: name, record: record as FileOperation });
  }

  read(passage: Passage): readonly MessageRecord[] | undefined {
    const { protocol, connection: dialler, sender } = passage;
    if (protocol !== TCP.name || dialler === undefined || sender === undefined) return undefined;
    const { data } = passage.message as Segment;
    const connection = this.#connections.get(dialler) ?? this.#open(dialler, passage);
    const { conversation } = connection;
    const { writes } = this.#sender(sender);
    if (conversation === undefined) writes.length = 0;
    if (conversation === undefined || typeof data === "string") return undefined;
    if (sender === dialler && connection.request.exchange !== undefined) connection.request = {};
    for (let at = 0; at < data.length;) {
      const write = writes[0] ?? { left: Infinity };
      const bytes = data.subarray(at, at + write.left);
      const piece = {
        passage,
        connection,
        evidence: write.evidence,
        located: write.located,
      };
      at += bytes.length;
      write.left -= bytes.length;
      if (write.left === 0) writes.shift();
      conversation.push(sender === dialler ? "client" : "server", bytes, piece);
    }
    if (conversation.isWithinMessage) this.#incomplete.add(conversation);
    else this.#incomplete.delete(conversation);
    return this.#heard.splice(0);
  }

  finish(): ReturnType<Recorder["finish"]> {
    for (const conversation of this.#incomplete) conversation.end();
    attribute(this.#effects);
    this.#strands.attribute();
    for (const [{ latest }, record] of this.#unanswered.values())
      if (latest !== undefined && latest.promises > 0) record.waitsAt = latest.site;
    return { messages: this.#heard.splice(0), files: this.#files.slice(-MOST_FILE_OPERATIONS) };
  }

  #open(dialler: object, { message, protocol }: Passage): Connection {
    const { describe, fields, correlate } = this.#settings.own;
    const own =
      describe?.((message as Segment).data, protocol) ??
      fields?.(message, protocol) ??
      correlate?.(message, protocol);
    const conversation = own === undefined ? new Conversation(this.#listener) : undefined;
    const connection = { number: ++this.#connectionCount, conversation, request: {} };
    this.#connections.set(dialler, connection);
    return connection;
  }

  #sender(end: object): Sender {
    const sender = this.#senders.get(end) ?? { writes: [], streams: new Map() };
    this.#senders.set(end, sender);
    return sender;
  }

  #recordOf({ tag, what, whole, decoded, stream, fields }: Message<Piece>): MessageRecord {
    const { passage, connection } = tag;
    const { from, to, sentAt, deliveredAt = null } = passage;
    const asked = decoded?.role === "response" ? this.#asked.get(decoded.exchange) : undefined;
    const record: MessageRecord & Effect["record"] = {
      from,
      to,
      what,
      ...(whole && { whole }),
      sent: sentAt,
      arrived: deliveredAt,
      connection: connection.number,
      ...(asked !== undefined && { asked }),
      ...(decoded && { decoded }),
      ...(fields && { fields }),
    };
    const { streams } = this.#sender(passage.sender as object);
    const evidence = streams.size === 0 ? tag.evidence : streams.get(stream ?? -1);
    if (decoded?.role === "response") this.#unanswered.delete(decoded.exchange);
    if (decoded?.role === "request") {
      // The requests of other protocols share their connection.
      if (decoded.protocol === "http" && stream === undefined) {
        connection.request.exchange = decoded.exchange;
        this.#unanswered
          .set(decoded.exchange, [connection.request, record])
          .delete(decoded.exchange - MOST_OPEN);
      }
      this.#asked.set(decoded.exchange, sentAt);
      this.#asked.delete(decoded.exchange - MOST_OPEN);
      const { operation, isRoutine } = decoded;
      if (tag.located !== undefined) {
        const [locate, moment] = tag.located;
        const caller = locate(decoded, fields);
        if (caller.site !== undefined && !isRoutine) record.site = caller.site;
        this.#strands.called(caller, moment, record);
      }
      if (evidence !== undefined) keepLast(this.#effects, { evidence, operation, isRoutine, record });
    } else if (
      evidence?.cause !== undefined &&
      (evidence.isOnStack || decoded !== undefined || evidence.waiting.length === 0)
    )
      assign(record, [evidence.cause]);
    return record;
  }
}
