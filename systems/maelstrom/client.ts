/** A client of one node. It has one request open at a time, and never sends one twice. */
import { NODE_DOWN, TESTER_STALLED } from "../../checkers/progress/success-rate.ts";
import type { Json, Nanos, Process } from "../../core/history/op.ts";
import { type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import {
  type Body,
  type MaelstromClient,
  type Response,
  WrongReply,
} from "../../workloads/maelstrom/client.ts";
import type { Node } from "./node.ts";
import { failureOf, type Message, message, quoted } from "./protocol.ts";
import type { Receiver, Router } from "./router.ts";

export interface ClientOptions {
  readonly runtime: Runtime;
  readonly router: Router;
  readonly node: Node;
  readonly timeout: Nanos;
  /** Undefined for the client that starts a node: it waits out pauses. */
  readonly process: Process | undefined;
  /** When the tester last stood still for long enough to upset nodes. */
  lastStall(): Nanos;
  wrongReply(explanation: string): void;
  invoked?(): void;
}

interface Open {
  readonly request: Message;
  /** One that seems to be meant for it, and does not say so. */
  stray?: Message;
  reply(reply: Message): void;
}

export class Client implements MaelstromClient, Receiver {
  readonly process: Process | undefined;
  /** A request of it got no reply at all. */
  hasTimedOut = false;
  readonly #options: ClientOptions;
  readonly #name: string;
  #requests = 0;
  #open: Open | undefined;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.process = options.process;
    this.#name = options.router.addClient(this);
  }

  request<Out extends Json>(body: Body, read: (reply: Body) => Out): Promise<Response<Out>> {
    const { runtime, router, node, timeout, invoked } = this.#options;
    const isStart = this.process === undefined;
    invoked?.();
    if (!isStart && node.state !== "ready")
      return Promise.resolve({ type: "fail", error: `${NODE_DOWN}: ${node.name} is ${node.state}` });
    const request = message(this.#name, node.name, { ...body, msg_id: ++this.#requests });
    let since = runtime.clock.monotonic();
    return new Promise((resolve) => {
      const finish = (response: Response<Out>): void => {
        timer.cancel();
        node.onDown.delete(killed);
        this.#open = undefined;
        resolve(
          response.type === "ok" ? response : { ...response, error: this.#excuse(since) + response.error },
        );
      };
      const killed = (): void => finish({ type: "info", error: `${NODE_DOWN}: ${node.name} was killed` });
      const expire = (): void => {
        if (isStart && node.pausedUntil >= since) {
          since = runtime.clock.monotonic();
          timer = runtime.timer(timeout, expire);
          return;
        }
        const { stray } = open;
        if (stray !== undefined) this.#complain(request, stray, `lacks "in_reply_to": ${this.#requests}`);
        else {
          this.hasTimedOut = true;
          finish({ type: "info", error: `timeout: no reply within ${timeout / SECOND} s` });
        }
      };
      let timer = runtime.timer(timeout, expire);
      const open: Open = {
        request,
        reply: (reply) => {
          const response = this.#interpret(request, reply, read);
          if (response !== undefined) finish(response);
        },
      };
      this.#open = open;
      node.onDown.add(killed);
      // Nothing may overtake `init`.
      router.send(this.#name, request, isStart);
    });
  }

  receive(received: Message): boolean {
    const open = this.#open;
    const { type, in_reply_to: id } = received.body;
    if (open === undefined) return true;
    // Late and doubled replies to earlier requests are no mistake.
    const isEarlier = typeof id === "number" && id >= 1 && id < this.#requests;
    if (id === this.#requests) open.reply(received);
    else if (!isEarlier && (type === "error" || type === `${open.request.body.type}_ok`))
      open.stray = received;
    return true;
  }

  close(): void {
    this.#options.router.detach(this.#name);
  }

  /** Undefined for a wrong reply: the run ends with the operation open. */
  #interpret<Out extends Json>(
    request: Message,
    reply: Message,
    read: (reply: Body) => Out,
  ): Response<Out> | undefined {
    const expected = `${request.body.type}_ok`;
    if (reply.body.type === "error") return failureOf(reply.body);
    try {
      if (reply.body.type !== expected) throw new WrongReply(`must have the type "${expected}" or "error"`);
      return { type: "ok", value: read(reply.body) };
    } catch (error) {
      if (!(error instanceof WrongReply)) throw error;
      this.#complain(request, reply, error.message);
      return undefined;
    }
  }

  #complain(request: Message, reply: Message, problem: string): void {
    const { node, wrongReply } = this.#options;
    const asked = quoted(JSON.stringify(request.body));
    wrongReply(`${node.name} was sent ${asked}, and its reply ${quoted(problem)}: ${quoted(reply.line)}`);
  }

  /** What an error begins with if the tester is to blame. Timeouts inside nodes show a little after a stall. */
  #excuse(since: Nanos): string {
    const { node, lastStall } = this.#options;
    if (node.state === "down") return "";
    if (node.pausedUntil >= since) return `${NODE_DOWN}: ${node.name} was paused; `;
    return lastStall() >= since - SECOND ? `${TESTER_STALLED}; ` : "";
  }
}
