/**
 * One incarnation of a node whose server is real. To the simulation it is a guest that listens on a TCP port: it passes
 * each segment to the server, lets that run, and sends what it wrote.
 */
import { createServer, type Socket } from "node:net";
import { constants } from "node:os";
import type { Nanos } from "../../../core/history/op.ts";
import { MICROSECOND, type NodeRuntime, SECOND, type Timer } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Command } from "../../services/program.ts";
import type { StreamSocket } from "../network/socket.ts";
import { current } from "../node/current.ts";
import { EventLoop, type Surroundings } from "../node/event-loop.ts";
import type { Client } from "./connections.ts";
import type { Filter, Server } from "./definition.ts";
import type { Instance, Machine } from "./machine.ts";
import { MAIN } from "./threads.ts";

/** Between a step and the sending of its output. A kill in between loses the reply to what has taken effect. */
const SERVICE_TIME: readonly [Nanos, Nanos] = [50 * MICROSECOND, 250 * MICROSECOND];
/** Output that one connection may have waiting here. */
const MOST_UNSENT = 1024 * 1024;

export interface NodeSettings {
  readonly server: Server;
  readonly command: Command;
  readonly port: number;
  /** Called with the real event loop current. */
  machine(): Machine;
  log(text: string): void;
  listening(): void;
  /** The server has ended by itself. A status above 128 stands for a signal. */
  ended(status: number): void;
}

interface Output {
  readonly chunks: Buffer[];
  length: number;
  isLast: boolean;
}

/** Node's socket takes no user timeout, but the simulated one behind it does. */
function setKeepAlive(
  socket: Socket,
  { idle, interval, count, userTimeout = 0 }: ReturnType<NonNullable<Filter["keepAlive"]>>,
): void {
  const { _handle: handle } = socket as { _handle?: { readonly kernel: StreamSocket } };
  handle?.kernel.configure({
    keepAlive: { idle: idle * SECOND, interval: interval * SECOND, count },
    userTimeout: Math.round(userTimeout * SECOND) || undefined,
  });
}

export class ServerNode extends EventLoop {
  readonly #settings: NodeSettings;
  readonly #runtime: NodeRuntime;
  readonly #unsent = new Map<Socket, Output>();
  readonly #masks = new WeakMap<Socket, (bytes: Buffer) => Buffer>();
  #machine: Machine | undefined;
  #instance: Instance | undefined;
  #timer: { readonly deadline: Nanos; readonly timer: Timer } | undefined;
  #isSending = false;
  /** Output was left in the server's socket for lack of room. */
  #isHeldBack = false;

  constructor(surroundings: Surroundings, runtime: NodeRuntime, settings: NodeSettings) {
    super(surroundings, runtime, runtime.random);
    this.#runtime = runtime;
    this.#settings = settings;
    this.run(() => this.#start());
  }

  get isUp(): boolean {
    return this.alive && this.#instance !== undefined && this.#instance.threads.status === undefined;
  }

  /** Asks the server to shut down. */
  stop(): void {
    this.run(() => {
      this.#instance?.threads.signal(MAIN, constants.signals[this.#settings.server.stopSignal ?? "SIGTERM"]);
      this.#step();
    });
  }

  /** Ends the node as SIGKILL does. */
  override end(): void {
    super.end();
    this.#machine?.kill();
    this.#machine = undefined;
  }

  protected override culprit(): string {
    return `a client of ${this.runtime.node}`;
  }

  #start(): void {
    const { server, command, port, machine } = this.#settings;
    const { clock, random } = this.#runtime;
    this.#outside(() => {
      this.#machine = machine();
      this.#instance = this.#machine.start(server, command, clock, random.fork("server"));
    });
    this.#step();
    if (!this.isUp) return;
    createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket)).listen(port);
    this.#settings.listening();
  }

  #accept(socket: Socket): void {
    socket.on("error", () => {});
    const { keepAliveSeconds } = this.#settings.server;
    if (keepAliveSeconds !== undefined) socket.setKeepAlive(true, 1_000 * keepAliveSeconds);
    let filter: Filter | undefined;
    this.#outside(() => {
      filter = this.#machine && this.#settings.server.filter?.(this.#machine.directory);
    });
    let keepAlive: ReturnType<NonNullable<Filter["keepAlive"]>> | undefined;
    const updateKeepAlive = (): void => {
      const next = filter?.keepAlive?.();
      if (next !== undefined && next !== keepAlive) setKeepAlive(socket, next);
      keepAlive = next;
    };
    updateKeepAlive();
    const connection = this.#instance?.connections.open(this.#clientOf(socket));
    if (connection === undefined) return void socket.resetAndDestroy();
    if (filter?.response !== undefined) this.#masks.set(socket, filter.response.bind(filter));
    const ending = (end: "half" | "whole") => (): void => {
      connection.end = end;
      this.#step();
    };
    socket.on("end", ending("half")).on("close", ending("whole"));
    socket.on("drain", () => this.#resumeOutput());
    socket.on("data", (bytes: Buffer) => {
      const refused = filter?.request(bytes);
      if (refused !== undefined) this.refuse(refused, "leave it out, or use --place processes");
      updateKeepAlive();
      connection.input.push(bytes);
      this.#step();
      if (connection.input.length > 0) socket.pause();
    });
    this.#step();
  }

  #clientOf(socket: Socket): Client {
    const output = (): Output => {
      const known = this.#unsent.get(socket) ?? { chunks: [], length: 0, isLast: false };
      this.#unsent.set(socket, known);
      return known;
    };
    return {
      hasRoom: () => {
        const hasRoom = !socket.writableNeedDrain && (this.#unsent.get(socket)?.length ?? 0) < MOST_UNSENT;
        this.#isHeldBack ||= !hasRoom;
        return hasRoom;
      },
      receive(bytes) {
        output().chunks.push(bytes);
        output().length += bytes.length;
      },
      drained: () => void (socket.isPaused() && socket.resume()),
      closed() {
        output().isLast = true;
      },
    };
  }

  #step(): void {
    const instance = this.#instance;
    if (instance === undefined || !this.alive) return;
    this.#guard(() => instance.step());
    const { status, deadline } = instance.threads;
    if (status !== undefined) {
      this.#instance = undefined;
      this.#send();
      return void this.#settings.ended(status);
    }
    if (this.#unsent.size > 0 && !this.#isSending) {
      this.#isSending = true;
      this.timer(this.#runtime.random.between(...SERVICE_TIME), () => this.run(() => this.#send()));
    }
    // A timer that fires early only sets the next, which costs less than moving it at every step.
    if (deadline >= (this.#timer?.deadline ?? Infinity)) return;
    this.#timer?.timer.cancel();
    const timer = this.timer(deadline - this.#runtime.clock.monotonic(), () => {
      this.#timer = undefined;
      this.run(() => this.#step());
    });
    this.#timer = { deadline, timer };
  }

  #send(): void {
    const outputs = [...this.#unsent];
    this.#unsent.clear();
    this.#isSending = false;
    for (const [socket, { chunks, isLast }] of outputs) {
      if (!socket.writable) continue;
      const bytes = Buffer.concat(chunks);
      if (bytes.length > 0) socket.write(this.#masks.get(socket)?.(bytes) ?? bytes);
      if (isLast) socket.destroySoon();
    }
    this.#resumeOutput();
  }

  #resumeOutput(): void {
    if (!this.#isHeldBack) return;
    this.#isHeldBack = false;
    this.#step();
  }

  /** Starts processes, which is refused while a simulated event loop is current. */
  #outside(body: () => void): void {
    current.loop = undefined;
    try {
      this.#guard(body);
    } finally {
      current.loop = this;
    }
  }

  #guard(body: () => void): void {
    try {
      body();
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.#instance = undefined;
      throw new UsageError(`the server of ${this.runtime.node} cannot go on: ${error.message}`);
    } finally {
      this.#settings.log(this.#machine?.readLog() ?? "");
    }
  }
}
