/** Reads one connection between two nodes, and pairs a reply with its request where no other can be meant. */
import type { NodeId } from "../../core/history/op.ts";
import { Conversation } from "../wire/conversation.ts";
import { JsonStream } from "../wire/json-stream.ts";
import type { Content, Side } from "../wire/parser.ts";
import type { ProtoFiles } from "../wire/proto-files.ts";
import { Schemas } from "../wire/protobuf.ts";
import { Message } from "./fields.ts";
import { Handshake } from "./handshake.ts";
import { isPreVote, OUTCOMES } from "./kinds.ts";
import type { Messages, Reply, Request } from "./messages.ts";

/** What the connections of a run share. `Call` is what the listener remembers of a request. */
export interface Listener<Call extends { readonly request: Request }> {
  readonly messages: Messages;
  readonly schema: ProtoFiles;
  /** Returns undefined if it is not taken for a request. */
  request(from: NodeId, to: NodeId, request: Request, message: Message): Call | undefined;
  reply(from: NodeId, to: NodeId, reply: Reply, message: Message, call: Call | undefined): void;
  /** A message that is not understood. */
  other(from: NodeId, to: NodeId, message: Message): void;
  /** What could not be parsed. */
  unreadable(content: Content): void;
}

/** One direction of a stream. */
class Half<Call> {
  readonly json = new JsonStream();
  /** Its requests that have no reply yet. */
  readonly open: Call[] = [];
  /** Whether several have been open at once, so that their replies may come in any order. */
  #isMixed = false;

  get isIdle(): boolean {
    return this.open.length === 0 && this.json.isIdle;
  }

  ask(call: Call): void {
    this.#isMixed = this.open.push(call) > 1;
  }

  /** Takes a reply. Returns its request, if that is certain. */
  answer(): Call | undefined {
    const call = this.open.shift();
    return this.#isMixed ? undefined : call;
  }
}

const NO_SCHEMAS = new Schemas([]);
const OTHER = { client: "server", server: "client" } as const;

export class Connection<Call extends { readonly request: Request }> {
  readonly #nodes: Record<Side, NodeId>;
  readonly #port: number;
  readonly #listener: Listener<Call>;
  readonly #conversation: Conversation<undefined>;
  readonly #streams = new Map<number, Record<Side, Half<Call>>>();
  /** Each stream of gRPC has its own, which is kept only if it has a message. */
  readonly #handshakes = new Map<number, Handshake>();
  /** That of the last request of Raft. */
  #last: Content | undefined;

  constructor(client: NodeId, server: NodeId, port: number, listener: Listener<Call>) {
    this.#port = port;
    this.#nodes = { client, server };
    this.#listener = listener;
    this.#conversation = new Conversation({
      schemas: NO_SCHEMAS,
      nextExchange: () => 0,
      content: (content) => this.#read(content),
    });
  }

  write(side: Side, bytes: Buffer): void {
    this.#conversation.push(side, bytes, undefined);
    if (this.#last && this.#last.protocol !== "tcp" && this.#conversation.isOpaque)
      this.#listener.unreadable(this.#last);
  }

  #read(content: Content): void {
    const { protocol, side, route, bytes } = content;
    const { messages, schema } = this.#listener;
    if (content.isError) return;
    if (content.isCompressed) return void this.#listener.unreadable(content);
    const stream = this.#streams.get(content.stream) ?? {
      client: new Half<Call>(),
      server: new Half<Call>(),
    };
    const [own, other] = [stream[side], stream[OTHER[side]]];
    const bodies = protocol === "grpc" ? [schema.read(route, side, bytes)] : own.json.push(bytes);
    const key = protocol === "grpc" ? content.stream : 0;
    const handshake = this.#handshakes.get(key) ?? new Handshake();
    if (protocol === "tcp" && side === "client") handshake.push(bytes, own.json.firstLength);
    for (const body of bodies) {
      const isResponse = protocol !== "tcp" && side === "server";
      const message = body && new Message(messages.fields, body, content, { port: this.#port, handshake });
      if (message === undefined) this.#listener.unreadable(content);
      else if (isResponse) this.#response(message, other);
      else if (this.#message(message, own, other)) handshake.end();
      else if (side === "client") handshake.add(message.body);
    }
    if (protocol !== "grpc" || handshake.messages.length > 0) this.#handshakes.set(key, handshake);
    if (own.isIdle && other.isIdle) this.#streams.delete(content.stream);
    else this.#streams.set(content.stream, stream);
  }

  /** A request, or anything on plain TCP: only its fields say what it is. Returns whether it is one of Raft's. */
  #message(message: Message, own: Half<Call>, other: Half<Call>): boolean {
    const { content } = message;
    const [from, to] = [this.#nodes[content.side], this.#nodes[OTHER[content.side]]];
    const asked = other.open[0]?.request.kind;
    const read = this.#listener.messages.read(message) ?? this.#asReply(message, asked);
    if (read === undefined) this.#listener.other(from, to, message);
    else if (read.kind === "reply") {
      const fits =
        read.to === asked ||
        (asked === "ignored" && read.to === "vote") ||
        (asked === "snapshot" && read.to === "append");
      this.#listener.reply(from, to, read, message, fits ? other.answer() : undefined);
    } else {
      const call = this.#listener.request(from, to, read, message);
      if (call !== undefined) own.ask(call);
      this.#last = content;
    }
    return read !== undefined;
  }

  /** A message that only the open request can explain. */
  #asReply(message: Message, asked: Request["kind"] | undefined): Reply | undefined {
    const { messages } = this.#listener;
    if (asked === undefined || messages.isExcluded(message) || isPreVote(message)) return undefined;
    const field = asked === "snapshot" ? "term" : OUTCOMES[asked === "ignored" ? "vote" : asked];
    return message.has(field) ? messages.reply(message, asked) : undefined;
  }

  /** A stream of gRPC may have any number of requests and responses. */
  #response(message: Message, other: Half<Call>): void {
    const { messages } = this.#listener;
    const { server, client } = this.#nodes;
    const { body, content } = message;
    const asked = other.open[0]?.request.kind;
    const call = other.answer();
    const read = call
      ? undefined
      : messages.read(new Message(messages.fields, body, { ...content, route: "" }, message.opening));
    if (read?.kind === "append" && read.isCertain) this.#listener.unreadable(content);
    const isOwn = read?.kind === "reply" && (content.protocol === "grpc" || asked !== undefined);
    const reply = isOwn ? read : asked && messages.reply(message, asked);
    if (reply === undefined) this.#listener.other(server, client, message);
    else this.#listener.reply(server, client, reply, message, call);
  }
}
