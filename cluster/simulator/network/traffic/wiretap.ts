/** One connection, decoded as it is written. What a fault does to a message is marked at the gate where it will arrive. */

import { summaryOf } from "../../../../core/cluster/traffic/text.ts";
import type { WireCall, WireConnection, WireReply } from "../../../../core/cluster/traffic/traffic.ts";
import { isWatch } from "../../../../core/cluster/waits.ts";
import type { Nanos, NodeId } from "../../../../core/history/op.ts";
import type { Split } from "../../../../protocols/wire/commits/commit.ts";
import { Conversation, type Message } from "../../../../protocols/wire/conversation.ts";
import { httpSession } from "../../../../protocols/wire/errors/http.ts";
import { http2Session } from "../../../../protocols/wire/errors/http2.ts";
import { MysqlSession } from "../../../../protocols/wire/errors/mysql.ts";
import { ERRORS } from "../../../../protocols/wire/errors/names.ts";
import { PostgresSession } from "../../../../protocols/wire/errors/postgres.ts";
import { type FirstWrites, RedisSession } from "../../../../protocols/wire/errors/redis.ts";
import {
  type Failure,
  type Replacement,
  type Session,
  STANDBY,
} from "../../../../protocols/wire/errors/session.ts";
import type { Side } from "../../../../protocols/wire/parser.ts";
import { Schemas } from "../../../../protocols/wire/protobuf.ts";
import type { World } from "../../world/world.ts";
import type { End } from "../stream.ts";
import { Flow } from "./flow.ts";
import { NOTHING } from "./gate.ts";

/** Unlike a listener, it cannot act. */
interface Observer {
  /** A dial, or a request with its text. */
  attempted(from: NodeId, to: NodeId, kind: string, text?: string): void;
  /** A reply that is no error. */
  served(from: NodeId, to: NodeId): void;
}

/** What all connections of a run share. */
export interface Shared {
  /** What callers have used on demoted connections that may still have reported a primary. */
  readonly loopholes: Set<string>;
  readonly listeners: ReadonlySet<(call: WireCall) => void>;
  readonly firstWrites: FirstWrites;
  readonly observer: Observer;
}

interface Exchange {
  readonly listeners: ((reply: WireReply) => void)[];
  /** They wait for the first write of the reply. */
  readonly earlyListeners: ((hangUp: () => void) => void)[];
  /** The error that is injected. */
  error?: string;
  /** It waits for the server's frame that it replaces. */
  pending?: (Replacement & { readonly took: Parameters<WireCall["fail"]>[1] }) | undefined;
  isReplaced?: boolean;
  /** Whether the server's own reply was an error. */
  isRejected?: boolean;
  /** Whether its commit is held, or was. It then gets no error. */
  isHeld?: boolean;
}

interface Held {
  readonly split: Split;
  readonly release: () => boolean;
  /** When the server's writes began to wait for their commit. */
  since?: Nanos;
}

type Replace = (bytes: Buffer) => void;

/** The number of the one open exchange in a protocol that is not understood. */
const TURN = -1;
const NO_SCHEMAS = new Schemas([]);

export class Wiretap implements WireConnection {
  readonly from: NodeId;
  readonly to: NodeId;
  protocol: WireCall["protocol"] = "tcp";
  isDemoted = false;
  hasWatch = false;
  readonly #world: World;
  readonly #shared: Shared;
  readonly #flows: Record<Side, Flow>;
  readonly #conversation: Conversation<undefined>;
  readonly #open = new Map<number, Exchange>();
  readonly #announcements: (() => void)[] = [];
  #session: Session | undefined;
  #lastWriter: Side = "server";
  #lastWrite: Nanos = 0;
  #lastOperation: string | undefined;
  /** The error that the server's state gives to the rest of a pipeline. */
  #state: { readonly error: string; readonly until: Exchange } | undefined;
  /** The statement that is held apart from its commit, until the caller has its reply. */
  #held: Held | undefined;

  constructor(dialler: End, shared: Shared) {
    this.from = dialler.endpoint.name;
    this.to = dialler.peer;
    this.#world = dialler.network.world;
    this.#shared = shared;
    this.#flows = { client: new Flow(dialler), server: new Flow(dialler.other) };
    let exchanges = 0;
    const heard: Message<undefined>[] = [];
    this.#conversation = new Conversation(
      {
        schemas: NO_SCHEMAS,
        nextExchange: () => exchanges++,
        heard: (message) => void (message.decoded && heard.push(message)),
      },
      (side, frame) => this.#framed(side, frame, heard.splice(0)),
    );
  }

  get idle(): Nanos {
    const silence = this.#world.now - this.#lastWrite;
    const period = Math.min(...Object.values(this.#flows).map(({ end }) => end.tcp?.probePeriod ?? Infinity));
    // A probe that is due now has not passed yet.
    return silence > 0 ? silence % period || period : 0;
  }

  drop(): () => void {
    const flows = Object.values(this.#flows);
    for (const { end, gate, written } of flows)
      gate.buffered = end.other.paused && end.out.awaitsReader ? written : gate.passed;
    for (const { end } of flows) end.out.nat = "drops";
    for (const { end } of flows) end.review();
    return () => {
      for (const { end } of flows) end.out.nat = "resets";
      for (const { end } of flows) end.out.resume();
    };
  }

  demote(): boolean {
    this.#session?.demote?.({ host: this.to, port: Number(/\d+/.exec(this.#flows.client.end.port)) });
    this.isDemoted = this.#session?.demote !== undefined;
    return this.isDemoted;
  }

  reset(): void {
    for (const { end } of Object.values(this.#flows)) end.network.sendReset(end, "reset by peer");
  }

  /** Returns the bytes that are to be sent. */
  written(side: Side, all: Buffer): Buffer {
    const bytes = side === "server" ? this.#joined(this.#session?.hide?.(all) ?? all) : all;
    if (bytes.length !== all.length) this.#flows.client.end.tcp?.skipped(all.length - bytes.length);
    const flow = this.#flows[side];
    if (!this.#conversation.isOpaque) this.#conversation.push(side, bytes, undefined);
    if (this.#conversation.isOpaque) this.#opaque(side, bytes);
    // A response that is a stream is never complete.
    if (side === "server" && this.protocol === "http" && !isOnlyHead(bytes))
      for (const exchange of this.#open.values()) this.#replyBegins(exchange);
    flow.written += bytes.length;
    this.#lastWrite = this.#world.now;
    return bytes;
  }

  #joined(written: Buffer): Buffer {
    if (this.#held === undefined) return written;
    const { split, release } = this.#held;
    const bytes = split.join(written);
    if (split.isWaiting) this.#held.since ??= this.#world.now;
    if (split.isOver) this.#held = undefined;
    // A statement that has failed or has written nothing must not keep its locks.
    if (split.isVoid)
      this.#world.at(this.#world.now, this.#flows.server.end.endpoint.lane, {
        kind: "released",
        fire: release,
      });
    return bytes;
  }

  /** Returns how to hold the commit of the request that was decoded last. */
  #commitHolder(exchange: Exchange): WireCall["holdCommit"] {
    const { client: flow, server } = this.#flows;
    const commit = this.#session?.commit;
    if (commit === undefined || this.isDemoted || !flow.isLastOnItsWay) return undefined;
    const { gate, start } = flow;
    const splitLast = flow.splitter();
    return () => {
      if (exchange.error !== undefined || exchange.isHeld) return () => 0;
      // Replies are joined frame by frame, and for one statement at a time.
      if (this.#held !== undefined || server.decoded !== server.written) return () => 0;
      exchange.isHeld = true;
      const split = commit === "itself" ? undefined : commit();
      const release = split
        ? splitLast(split.statement, split.commit)
        : flow.hold(Math.max(start, gate.passed));
      this.#held = split && { split, release };
      const wait: Pick<Held, "since"> = this.#held ?? { since: this.#world.now };
      let waited: Nanos | undefined;
      return () => {
        waited ??= release() ? this.#world.now - (wait.since ?? this.#world.now) : 0;
        return split?.isVoid ? 0 : waited;
      };
    };
  }

  announce(): void {
    for (const announce of this.#announcements.splice(0)) announce();
  }

  #tell<Item>(listeners: Iterable<(item: Item) => void>, item: Item): void {
    for (const listener of [...listeners]) {
      listener(item);
      this.#world.touch();
    }
  }

  #opaque(side: Side, bytes: Buffer): void {
    if (side === this.#lastWriter) return;
    const flow = this.#flows[side];
    flow.start = flow.written;
    flow.frames = [bytes];
    this.#lastWriter = side;
    this.#session = undefined;
    this.protocol = "tcp";
    if (side === "client") this.#request(TURN, summaryOf(bytes), { operation: "send" });
    else this.#reply(TURN, summaryOf(bytes), false);
  }

  #framed(side: Side, frame: Buffer, messages: readonly Message<undefined>[]): void {
    const flow = this.#flows[side];
    flow.frames.push(frame);
    flow.decoded += frame.length;
    const replace = flow.replacer();
    if (flow.isLastOnItsWay) this.#change(side, frame, messages, replace);
    for (const { decoded, what, source, stream } of messages) {
      if (decoded?.role === "request") {
        const { isEncrypted } = this.#conversation;
        if (stream !== undefined) this.#session = http2Session(decoded.protocol === "grpc", isEncrypted);
        else if (this.protocol === "tcp" && (decoded.protocol === "http" || !isEncrypted))
          this.#session = this.#sessionOf(decoded.protocol);
        this.protocol = decoded.protocol;
        this.#request(decoded.exchange, what, decoded, { source, stream, replace });
      } else if (decoded !== undefined) this.#reply(decoded.exchange, what, decoded.isError === true);
    }
    const isBetween = side === "client" && this.#conversation.isBetweenRequests;
    if (this.#session?.isTrailer?.(side, frame) || messages.length > 0 || isBetween) flow.begin();
  }

  /** Does to the last frame what a demotion or an injected error requires. */
  #change(side: Side, frame: Buffer, messages: readonly Message<undefined>[], replace: Replace): void {
    const aside = side === "client" && this.#session?.aside?.(frame, this.#open.size === 0);
    if (aside) this.#flows.client.insert(aside);
    const rewritten = this.#session?.rewrite?.(side, frame);
    if (rewritten !== undefined) replace(rewritten);
    if (side === "client") return;
    for (const [number, exchange] of this.#open) {
      const isReply = messages.some(({ decoded }) => decoded?.exchange === number);
      const { pending } = exchange;
      const bytes = pending?.replace(this.#conversation.unwrapped(frame), isReply);
      if (pending === undefined || bytes === undefined) continue;
      replace(this.#conversation.wrapped(bytes));
      exchange.pending = undefined;
      exchange.isReplaced = true;
      const isApplied = pending.substitute === undefined;
      this.#announcements.push(() => pending.took?.(isApplied && !exchange.isRejected));
      if (pending.closes) this.#hangUp();
      // The server never replies to a call that was cancelled.
      if (!isApplied && !isReply) this.#reply(number, "", true);
      return;
    }
  }

  #sessionOf(protocol: WireCall["protocol"]): Session | undefined {
    if (protocol === "postgres") return new PostgresSession();
    if (protocol === "mysql") return new MysqlSession();
    return protocol === "resp" ? new RedisSession(this.#shared.firstWrites) : httpSession;
  }

  #request(
    number: number,
    text: string,
    { operation, isRoutine = false }: { readonly operation: string; readonly isRoutine?: boolean },
    {
      source = operation,
      stream,
      replace,
    }: Pick<Message<undefined>, "source" | "stream"> & { replace?: Replace } = {},
  ): void {
    const flow = this.#flows.client;
    const { gate, start, decoded, frames } = flow;
    const frame = frames.at(-1) as Buffer;
    const isAlone = this.#open.size === 0 && gate.passed <= start;
    const possible = this.#session?.request({ source, frame, isAlone, stream }) ?? {};
    if (this.#session?.loophole !== undefined) this.#shared.loopholes.add(this.#session.loophole);
    const failures = flow.isLastOnItsWay ? possible : {};
    const exchange: Exchange = { listeners: [], earlyListeners: [] };
    const fail: WireCall["fail"] = (error, took) => {
      if (!Object.hasOwn(failures, error) || exchange.error !== undefined || exchange.isHeld) return;
      const failure = failures[error]?.() as Failure;
      exchange.error = error;
      if ("reply" in failure) {
        const done = (): void => this.#answer(failure.reply);
        gate.add({ at: start, kind: "replace", length: decoded - start, bytes: NOTHING, done });
        return took?.(false);
      }
      exchange.pending = { ...failure, took };
      if (failure.lasts) this.#state ??= { error, until: exchange };
      if (failure.substitute !== undefined) replace?.(failure.substitute);
    };
    this.#shared.observer.attempted(this.from, this.to, operation, text);
    this.hasWatch ||= isWatch(text);
    this.#open.set(number, exchange);
    const message = this.#shared.listeners.size > 0 && flow.message(text);
    const holdCommit = message ? this.#commitHolder(exchange) : undefined;
    const { from, to, protocol } = this;
    const previousOperation = this.#lastOperation;
    this.#lastOperation = operation;
    this.#announcements.push(() => {
      fail(STANDBY);
      if (this.#state !== undefined) fail(this.#state.error);
      const errors = exchange.error === undefined ? ERRORS.filter((error) => error in failures) : [];
      const onReply: WireCall["onReply"] = (listener) => void exchange.listeners.push(listener);
      if (message)
        this.#tell(this.#shared.listeners, {
          ...message,
          from,
          to,
          protocol,
          operation,
          previousOperation,
          isRoutine,
          errors,
          fail,
          holdCommit,
          onReply,
          onFirstReply: (listener) => void exchange.earlyListeners.push(listener),
        });
    });
  }

  #reply(number: number, text: string, isError: boolean): void {
    const exchange = this.#open.get(number);
    if (exchange === undefined) return;
    const { error = text, isReplaced = false, listeners } = exchange;
    if (this.protocol === "postgres") {
      // Each statement of a query has a reply, and the error may be meant for a later one.
      if (exchange.pending !== undefined && !isError) return;
      // After an error, PostgreSQL skips the rest of a pipeline without a reply.
      for (const earlier of this.#open.keys()) if (earlier < number) this.#open.delete(earlier);
    }
    this.#open.delete(number);
    exchange.isRejected = isError;
    if (!isError) this.#shared.observer.served(this.from, this.to);
    if (this.#state?.until === exchange) this.#state = undefined;
    if (!isError) this.#replyBegins(exchange);
    if (listeners.length === 0) return;
    const reply = {
      ...this.#flows.server.message(isReplaced ? error : text),
      isError: isError || isReplaced,
    };
    this.#announcements.push(() => this.#tell(listeners, reply));
  }

  #replyBegins({ earlyListeners }: Exchange): void {
    if (earlyListeners.length === 0) return;
    const listeners = earlyListeners.splice(0);
    const { client, server } = this.#flows;
    const hangUp = (): void => {
      client.discard(client.written);
      server.discard(server.written);
      server.end.send({ data: "FIN" });
    };
    this.#announcements.push(() => this.#tell(listeners, hangUp));
  }

  /** Replies in the server's place, and closes the connection. */
  #answer(reply: Buffer): void {
    const { end } = this.#flows.server;
    end.send({ data: this.written("server", this.#conversation.wrapped(reply)) });
    // Both ends may still write, as HTTP/2 does unasked, but they no longer reach each other.
    const { client, server } = this.#flows;
    client.discard(client.gate.passed);
    server.discard(server.written);
    end.send({ data: "FIN" });
    this.#world.at(this.#world.now, end.endpoint.lane, { kind: "answered", fire: () => this.announce() });
  }

  /** Closes the connection after the server's last frame. */
  #hangUp(): void {
    const { client, server } = this.#flows;
    client.discard(client.written);
    server.discard(server.decoded);
    this.#announcements.push(() => server.end.send({ data: "FIN" }));
  }
}

/** A server may send the head of a response before it has any of the body. */
function isOnlyHead(bytes: Buffer): boolean {
  return bytes.toString("latin1", 0, 5) === "HTTP/" && bytes.indexOf("\r\n\r\n") === bytes.length - 4;
}
