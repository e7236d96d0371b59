/** `Worker`: what a parent has of a thread. */
import { EventEmitter } from "node:events";
import { Readable, Writable } from "node:stream";
import type { WorkerOptions } from "node:worker_threads";
import type { Handle } from "../event-loop.ts";
import type { Guest } from "../guest.ts";
import { internalModule } from "../internals.ts";
import { REPLACE } from "../review/exports.ts";
import { Endpoint } from "./endpoint.ts";
import { pack } from "./message.ts";
import { applyOptions, programFor } from "./options.ts";
import { type Port, portsOf } from "./ports.ts";
import type { Thread } from "./thread.ts";
import { threadsOf } from "./threads.ts";

interface ErrorCodec {
  serializeError(error: unknown): Uint8Array;
  deserializeError(bytes: Uint8Array): unknown;
}

const REFUSED = ["getHeapSnapshot", "getHeapStatistics", "cpuUsage", "startCpuProfile", "startHeapProfile"];

/** The class for one parent. Its workers inherit `environmentData`. */
export function workerClassOf(parent: Guest, environmentData: ReadonlyMap<unknown, unknown>): object {
  const threads = threadsOf(parent);

  class Worker extends EventEmitter {
    readonly stdin: Writable | null = null;
    readonly stdout = new Readable({ read() {} });
    readonly stderr = new Readable({ read() {} });
    readonly performance = {
      eventLoopUtilization: () => parent.refuse("worker.performance.eventLoopUtilization", REPLACE),
    };
    readonly #thread: Thread;
    readonly #endpoint: Endpoint;
    readonly #port: Port;
    /** A thread ends with its parent. */
    readonly #handle: Handle = { holds: () => this.#isHeld, release: () => this.#thread.end() };
    /** What the thread has to tell, in order. */
    readonly #news: (() => void)[] = [];
    readonly #within = parent.keepContext();
    #isHeld = true;
    #isOnline = false;
    #hasExited = false;

    constructor(filename: unknown, options: WorkerOptions = {}) {
      super();
      const program = programFor(parent, filename, options);
      const [near, endpoint] = Endpoint.pair();
      const data = {
        workerData: pack(parent, options.workerData, options.transferList),
        environmentData: pack(parent, environmentData),
        id: ++threads.lastId,
        name: options.name ?? "",
        endpoint,
        resourceLimits: { ...options.resourceLimits },
        closesFiles: options.trackUnmanagedFds !== false,
      };
      const thread = parent.host.startThread(parent, program, data, {
        wrote: (descriptor, bytes) => {
          const name = descriptor === 1 ? "stdout" : "stderr";
          this.#tell(() => (options[name] ? this[name].push(bytes) : this.#forward(name, bytes)));
        },
        failed: (error) => this.#failed(error),
        exited: (code) => this.#tell(() => this.#exited(code)),
      });
      this.#thread = thread;
      this.#endpoint = near;
      this.#port = parent.local(portsOf).portFor(near);
      this.#listen();
      applyOptions(thread, parent, options);
      if (options.stdin) this.stdin = inputOf(thread);
      else thread.process.stdin.push(null);
      parent.handles.add(this.#handle);
      if (!parent.alive) thread.end();
      this.#tell(() => this.#online());
      process.nextTick(() => parent.process.emit("worker", this));
    }

    get threadId(): number {
      return this.#hasExited ? -1 : this.#thread.data.id;
    }

    get threadName(): string | null {
      return this.#hasExited ? null : this.#thread.data.name;
    }

    get resourceLimits(): object {
      return parent.adopt(this.#hasExited ? {} : { ...this.#thread.data.resourceLimits });
    }

    postMessage(...args: unknown[]): void {
      if (!this.#hasExited) this.#port.postMessage(...args);
    }

    terminate(): Promise<number | undefined> {
      if (this.#hasExited) return parent.globals.Promise.resolve(undefined);
      this.ref();
      if (this.#thread.alive) {
        this.#thread.end();
        this.#tell(() => this.#exited(1));
      }
      return new parent.globals.Promise((resolve) => this.once("exit", resolve));
    }

    async [Symbol.asyncDispose](): Promise<void> {
      await this.terminate();
    }

    ref(): void {
      this.#isHeld = true;
      this.#port.ref();
    }

    unref(): void {
      this.#isHeld = false;
      this.#port.unref();
    }

    /** As in Node, the first listener for messages keeps the parent alive, even after `unref`. */
    #listen(): void {
      this.#port.on("message", (value) => {
        this.#online();
        this.emit("message", value);
      });
      this.#port.unref();
      for (const [event, change] of [
        ["newListener", "ref"],
        ["removeListener", "unref"],
      ] as const)
        this.on(
          event,
          (name) => name === "message" && this.listenerCount(name) === 0 && this.#port[change](),
        );
    }

    /** No message overtakes this event. */
    #online(): void {
      if (this.#isOnline) return;
      this.#isOnline = true;
      this.emit("online");
    }

    #tell(news: () => void): void {
      this.#news.push(() => this.#within(news));
      threads.wake(this.#thread.alive ? this.#thread : parent, parent, () => this.#news.shift()?.());
    }

    #forward(name: "stdout" | "stderr", bytes: Uint8Array): void {
      parent.process[name].write(bytes);
      if (this[name].readableFlowing) this[name].push(bytes);
    }

    #failed(error: unknown): void {
      const codec = internalModule<ErrorCodec>("internal/error_serdes");
      const bytes = codec.serializeError(error);
      this.#tell(() => {
        this.#drain();
        this.emit("error", parent.adopt(codec.deserializeError(bytes)));
      });
    }

    #exited(code: number): void {
      this.#drain();
      this.#endpoint.close();
      this.#hasExited = true;
      parent.handles.delete(this.#handle);
      for (const stream of [this.stdout, this.stderr]) stream.push(null);
      this.emit("exit", code);
      this.removeAllListeners();
    }

    /** Messages come before the thread's end. */
    #drain(): void {
      for (let message = this.#endpoint.take(); message !== undefined; message = this.#endpoint.take())
        this.#endpoint.owner?.received(message);
    }
  }

  for (const name of REFUSED)
    Reflect.set(Worker.prototype, name, () => parent.refuse(`worker.${name}`, REPLACE));
  return Worker;
}

function inputOf(thread: Thread): Writable {
  return new Writable({
    write(bytes: Buffer, _, done) {
      thread.stdin.write(Buffer.from(bytes));
      done();
    },
    final(done) {
      thread.stdin.end();
      done();
    },
  });
}
