/** Reads one connection between two nodes, and pairs a reply with its request where no other can be meant. */
import type { NodeId } from "../history/op.ts";
import { Conversation } from "../wire/conversation.ts";
import { JsonStream } from "../wire/json-stream.ts";
import type { Content, Side } from "../wire/parser.ts";
import type { ProtoFiles } from "../wire/proto-files.ts";
import { Schemas } from "../wire/protobuf.ts";
import type { Messages, Reply, Request } from "./messages.ts";

/** What the connections of a run share. `Call` is what the listener remembers of a request. */
export interface Listener<Call extends { readonly request: Request }> {
  readonly messages: Messages;
  readonly schema: ProtoFiles;
  request(from: NodeId, to: NodeId, request: Request, content: Content): Call;
  reply(from: NodeId, to: NodeId, reply: Reply, call: Call | undefined): void;
  /** A response to a snapshot. */
  restored(node: NodeId): void;
  /** A message that is none of Raft's, or without a `body` one that could not be read. */
  other(content: Content, body?: object): void;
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
  readonly #listener: Listener<Call>;
  readonly #conversation: Conversation<undefined>;
  readonly #streams = new Map<number, Record<Side, Half<Call>>>();
  /** That of the last request of Raft. */
  #last: Content | undefined;

  constructor(client: NodeId, server: NodeId, listener: Listener<Call>) {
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
      this.#listener.other(this.#last);
  }

  #read(content: Content): void {
    const { protocol, side, route, bytes } = content;
    const { messages, schema } = this.#listener;
    if (content.isError || (protocol !== "tcp" && side === "server" && messages.isOneWay)) return;
    if (content.isCompressed) return void this.#listener.other(content);
    const stream = this.#streams.get(content.stream) ?? {
      client: new Half<Call>(),
      server: new Half<Call>(),
    };
    const [own, other] = [stream[side], stream[OTHER[side]]];
    for (const body of protocol === "grpc" ? [schema.read(route, side, bytes)] : own.json.push(bytes))
      if (body === undefined) this.#listener.other(content);
      else if (protocol !== "tcp" && side === "server") this.#response(content, body, other);
      else this.#message(content, body, own, other);
    if (own.isIdle && other.isIdle) this.#streams.delete(content.stream);
    else this.#streams.set(content.stream, stream);
  }

  /** A request, or anything on plain TCP: only its fields say what it is. */
  #message(content: Content, body: object, own: Half<Call>, other: Half<Call>): void {
    const { protocol, side, route } = content;
    const { messages } = this.#listener;
    const asked = other.open[0]?.request.kind;
    const message = messages.read(body, route) ?? messages.reply(body, route, asked, true);
    if (message?.kind === "reply") {
      messages.isOneWay ||= protocol !== "tcp" && message.to === "vote" && message.isOk;
      this.#replied(side, message, message.to === asked || asked === "ignored" ? other.answer() : undefined);
    } else if (message !== undefined) {
      own.ask(this.#listener.request(this.#nodes[side], this.#nodes[OTHER[side]], message, content));
      this.#last = content;
    } else if (asked === "snapshot") this.#replied(side, undefined, other.answer());
    else this.#listener.other(content, body);
  }

  /** A stream of gRPC may have any number of requests and responses. */
  #response(content: Content, body: object, other: Half<Call>): void {
    const { messages } = this.#listener;
    const asked = other.open[0]?.request.kind;
    const call = other.answer();
    const message = call === undefined && content.protocol === "grpc" ? messages.read(body, "") : undefined;
    if (message?.kind === "append") this.#listener.other(content);
    this.#replied(
      "server",
      message?.kind === "reply" ? message : messages.reply(body, content.route, asked),
      call,
    );
  }

  #replied(side: Side, reply: Reply | undefined, call: Call | undefined): void {
    const [from, to] = [this.#nodes[side], this.#nodes[OTHER[side]]];
    if (call?.request.kind === "snapshot") this.#listener.restored(from);
    else if (reply !== undefined && call?.request.kind !== "ignored")
      this.#listener.reply(from, to, reply, call);
  }
}
