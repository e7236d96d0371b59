/** A worker thread: a guest that shares its process's descriptors, directory and signals with the main thread. */
import type { Writable } from "node:stream";
import type { Nanos } from "../../../../core/history/op.ts";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import type { LoopRuntime } from "../event-loop.ts";
import { Guest, type GuestProgram } from "../guest.ts";
import { nodeError } from "../internals.ts";
import { Agenda } from "./agenda.ts";
import type { Endpoint } from "./endpoint.ts";
import type { Message } from "./message.ts";
import { microtasksOf } from "./promises.ts";
import { threadsOf } from "./threads.ts";

/** What `node:worker_threads` tells a worker. */
export interface ThreadData {
  readonly id: number;
  readonly name: string;
  readonly endpoint: Endpoint;
  readonly workerData: Message;
  readonly environmentData: Message;
  readonly resourceLimits: object;
  /** Whether the descriptors that it leaves open are closed at its end. */
  readonly closesFiles: boolean;
}

/** Called on the worker's stack. */
export interface ThreadHandlers {
  /** Its `process.stdout` or `process.stderr`. */
  wrote(descriptor: 1 | 2, bytes: Uint8Array): void;
  failed(error: unknown): void;
  exited(code: number): void;
}

/** Starting takes up to ten times this. */
const STARTUP: Nanos = 2 * MILLISECOND;

export class Thread extends Guest {
  override readonly mainThread: Guest;
  readonly data: ThreadData;
  readonly #handlers: ThreadHandlers;

  /** Throws UsageError. */
  constructor(parent: Guest, program: GuestProgram, data: ThreadData, handlers: ThreadHandlers) {
    const main = parent.mainThread as Guest;
    const { node, network, clock, random } = main.runtime;
    const agenda = new Agenda(main.runtime);
    const runtime: LoopRuntime = {
      node,
      network,
      clock,
      random: random.fork("thread").fork(data.id),
      timer: (delay, body) => agenda.timer(delay, body),
      defer: (body) => main.runtime.defer(body),
      trace: (kind, detail) => main.runtime.trace(kind, detail),
    };
    const ended = (): void => handlers.exited(Number(this.process.exitCode ?? 0));
    super(main.surroundings, { ...main.host, runtime }, program, { stdout() {}, stderr() {}, ended }, true);
    this.mainThread = main;
    this.agenda = agenda;
    this.openFiles = main.openFiles;
    this.data = data;
    this.#handlers = handlers;
    for (const name of ["cwd", "umask"] as const)
      Object.defineProperty(this, name, { get: () => main[name] });
    this.#joinProcess();
    this.local(microtasksOf);
    const threads = threadsOf(main);
    threads.all.add(this);
    this.block(parent.ahead + STARTUP + threads.random.below(9 * STARTUP));
  }

  override guarded(body: () => void): void {
    this.local(microtasksOf).run(() => super.guarded(body));
  }

  /** Descriptors 1 and 2 are the process's. */
  override print(descriptor: 1 | 2, data: string | Uint8Array): void {
    if (this.alive) this.mainThread.print(descriptor, data);
  }

  /** The parent gets the error, and may well expect it. */
  override cannotStart(): void {}

  override end(): void {
    threadsOf(this).all.delete(this);
    super.end();
    if (this.data.closesFiles)
      for (const [fd, { opener }] of this.openFiles) if (opener === this) this.openFiles.delete(fd);
    this.data.endpoint.close();
  }

  protected override reportUncaught(error: unknown): void {
    this.#handlers.failed(error);
  }

  #joinProcess(): void {
    const { process, mainThread: main } = this;
    for (const name of ["title", "kill"]) Reflect.set(process, name, Reflect.get(main.process, name));
    Object.defineProperty(process, "ppid", { get: () => Reflect.get(main.process, "ppid") });
    const unsupported = (what: string): never => {
      throw nodeError("ERR_WORKER_UNSUPPORTED_OPERATION", what);
    };
    Object.assign(process, {
      chdir: () => unsupported("process.chdir()"),
      abort: () => unsupported("process.abort()"),
      umask: (mask?: unknown) => (mask === undefined ? main.umask : unsupported("Setting process.umask()")),
    });
    const redirect = (stream: Writable, descriptor: 1 | 2): void => {
      stream._write = (data: string | Uint8Array, encoding, done) => {
        if (this.alive)
          this.#handlers.wrote(
            descriptor,
            typeof data === "string" ? Buffer.from(data, encoding) : Buffer.from(data),
          );
        done();
      };
    };
    redirect(process.stdout, 1);
    redirect(process.stderr, 2);
  }
}
