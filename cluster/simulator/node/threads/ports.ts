/** `MessageChannel`, `MessagePort` and `BroadcastChannel` of one thread, on Node's own event targets. */
import type { EventEmitter } from "node:events";
import type { EventLoop } from "../event-loop.ts";
import { internalModule, nodeError } from "../internals.ts";
import { poll } from "./atomics.ts";
import { Endpoint } from "./endpoint.ts";
import { endpointOf, isPort, type Message, pack, registerPort, unpack } from "./message.ts";

export interface Port extends EventEmitter {
  postMessage(...args: unknown[]): void;
  ref(): void;
  unref(): void;
}

export interface Ports {
  readonly MessagePort: object;
  readonly MessageChannel: object;
  readonly BroadcastChannel: object;
  receiveMessageOnPort(port: unknown): { readonly message: unknown } | undefined;
  /** Gives this thread a port for an endpoint. */
  portFor(endpoint: Endpoint): Port;
  /** The value of a message. */
  open(message: Message): unknown;
}

interface EventTargets {
  readonly NodeEventTarget: new () => EventEmitter;
  readonly kCreateEvent: symbol;
  readonly kNewListener: symbol;
  readonly kRemoveListener: symbol;
  defineEventHandler(prototype: object, event: string): void;
}

/** The names of a process's open broadcast channels. */
const broadcastsOf = (): Map<Endpoint, string> => new Map();

/** A factory for `local`. */
export function portsOf(thread: EventLoop): Ports {
  const targets = internalModule<EventTargets>("internal/event_target");
  const broadcasts = thread.mainThread.local(broadcastsOf);
  const subscribed = new WeakMap<object, Endpoint>();
  /** The ports of the message that is being emitted. */
  let arrived: readonly Port[] = [];
  let isMaking = false;

  class MessagePort extends targets.NodeEventTarget {
    constructor() {
      if (!isMaking)
        throw Object.assign(new TypeError("Illegal constructor"), { code: "ERR_CONSTRUCT_CALL_INVALID" });
      super();
    }

    postMessage(...args: unknown[]): void {
      if (args.length === 0) throw nodeError("ERR_MISSING_ARGS", "value");
      const message = pack(thread, args[0], args[1], this);
      const peer = endpointOf(this)?.peer;
      if (peer !== undefined) peer.push(thread, message);
      else for (const endpoint of message.endpoints) endpoint.close();
    }

    start(): void {
      endpointOf(this)?.setStarted(true);
    }

    close(callback?: () => void): void {
      if (typeof callback === "function") this.once("close", callback);
      endpointOf(this)?.close();
    }

    ref(): void {
      hold(endpointOf(this), true);
    }

    unref(): void {
      hold(endpointOf(this), false);
    }

    hasRef(): boolean {
      return endpointOf(this)?.isHeld ?? false;
    }
  }

  // A port receives, and keeps its thread alive, from its first listener to its last.
  for (const [hook, isListening] of [
    [targets.kNewListener, true],
    [targets.kRemoveListener, false],
  ] as const) {
    const inherited = Reflect.get(MessagePort.prototype, hook) as (...args: unknown[]) => void;
    Reflect.set(MessagePort.prototype, hook, function (this: MessagePort, ...args: unknown[]) {
      if (args[1] === "message" && args[0] === Number(isListening)) {
        hold(endpointOf(this), isListening);
        endpointOf(this)?.setStarted(isListening);
      }
      inherited.apply(this, args);
    });
  }
  Reflect.set(MessagePort.prototype, targets.kCreateEvent, (data: unknown, type: string) =>
    type === "message" ? messageEvent(data, arrived) : new Event(type),
  );

  class MessageChannel {
    readonly port1: Port;
    readonly port2: Port;

    constructor() {
      [this.port1, this.port2] = Endpoint.pair().map(portFor) as [Port, Port];
    }
  }

  class BroadcastChannel extends EventTarget {
    readonly #name: string;
    readonly #endpoint = new Endpoint();

    constructor(...args: unknown[]) {
      if (args.length === 0) throw nodeError("ERR_MISSING_ARGS", "name");
      super();
      this.#name = `${args[0]}`;
      const within = thread.keepContext();
      const received = (message: Message): void =>
        within(() => this.dispatchEvent(messageEvent(open(message), [])));
      this.#endpoint.attach({ thread, port: this, received, closed() {} });
      this.#endpoint.setStarted(true);
      this.ref();
      broadcasts.set(this.#endpoint, this.#name);
      subscribed.set(this, this.#endpoint);
    }

    get name(): string {
      return this.#name;
    }

    postMessage(...args: unknown[]): void {
      if (args.length === 0) throw nodeError("ERR_MISSING_ARGS", "message");
      if (this.#endpoint.owner === undefined)
        throw new DOMException("BroadcastChannel is closed.", "InvalidStateError");
      const { box } = pack(thread, args[0]);
      for (const [endpoint, name] of broadcasts)
        if (endpoint.owner === undefined) broadcasts.delete(endpoint);
        else if (name === this.#name && endpoint !== this.#endpoint)
          endpoint.push(thread, pack(thread, box.value));
    }

    close(): void {
      this.#endpoint.close();
    }

    ref(): this {
      hold(this.#endpoint, true);
      return this;
    }

    unref(): this {
      hold(this.#endpoint, false);
      return this;
    }
  }

  for (const { prototype } of [MessagePort, BroadcastChannel])
    for (const event of ["message", "messageerror"]) targets.defineEventHandler(prototype, event);

  function portFor(endpoint: Endpoint): Port {
    isMaking = true;
    const port = new MessagePort();
    isMaking = false;
    const within = thread.keepContext();
    const received = (message: Message): void => {
      arrived = message.endpoints.map(portFor);
      within(() => port.emit("message", unpack(thread, message, arrived)));
    };
    registerPort(port, endpoint);
    endpoint.attach({ thread, port, received, closed: () => within(() => port.emit("close")) });
    return port;
  }

  function open(message: Message): unknown {
    return unpack(thread, message, message.endpoints.map(portFor));
  }

  function receiveMessageOnPort(port: unknown): { readonly message: unknown } | undefined {
    const endpoint = endpointOf(port) ?? subscribed.get(port as object);
    if (endpoint === undefined && !isPort(port))
      throw nodeError("ERR_INVALID_ARG_TYPE", "port", "MessagePort", port);
    const message = endpoint?.take();
    if (message === undefined) poll(thread);
    return message && thread.adopt({ message: open(message) });
  }

  /** Node's constructor takes only Node's ports. */
  function messageEvent(data: unknown, ports: readonly Port[]): Event {
    return Object.defineProperties(new MessageEvent("message"), {
      data: { value: data },
      ports: { value: thread.adopt([...ports]) },
    });
  }

  return { MessagePort, MessageChannel, BroadcastChannel, receiveMessageOnPort, portFor, open };
}

function hold(endpoint: Endpoint | undefined, isHeld: boolean): void {
  if (endpoint !== undefined) endpoint.isHeld = isHeld;
}
