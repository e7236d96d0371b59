/** One incarnation of a Node program: an event loop with a realm, modules and a `process` of its own. */

import { Console } from "node:console";
import { StringDecoder } from "node:string_decoder";
import { inspect, types } from "node:util";
import type { Script } from "node:vm";
import { sdkEnvironment } from "../../../core/result/assertions/antithesis.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { type NodeCommand, parseCommand } from "../../services/command.ts";
import type { Project } from "../../services/start/project.ts";
import type { OpenFile } from "../files/descriptors.ts";
import type { SimulatedDisk } from "../files/disk.ts";
import type { SocketFiles } from "../files/sockets.ts";
import type { ProgramCrash } from "../program-crash.ts";
import { builtinOf } from "./builtins.ts";
import { joinParent } from "./children/modules.ts";
import { PipeHandle } from "./children/pipe.ts";
import { type Parentage, type ProcessTable, terminates } from "./children/table.ts";
import { EventLoop, type LoopRuntime, type Surroundings, type Within } from "./event-loop.ts";
import { ASSERTION_DIRECTORY } from "./fs/devices.ts";
import { fileSystemOf } from "./fs/system.ts";
import { defineGlobals } from "./globals.ts";
import { ImageSources } from "./modules/image-sources.ts";
import { Loader } from "./modules/loader.ts";
import { isolatePrototypes } from "./modules/prototypes.ts";
import type { Sources } from "./modules/sources.ts";
import type { Domains } from "./patches/async-hooks.ts";
import { createProcess, type GuestProcess } from "./process.ts";
import { Realm } from "./realm.ts";
import { crashOf, placeOf } from "./stack.ts";
import { StallPoints } from "./stalls/points.ts";
import type { Thread } from "./threads/thread.ts";
import { warningsOf } from "./warnings.ts";

export interface GuestProgram {
  /** `node`, its options, a file and its arguments. */
  readonly command: readonly (string | number)[];
  readonly env?: { readonly [name: string]: string | number } | undefined;
  /** The node's directory by default. */
  readonly cwd?: string | undefined;
  /** The folder that the disk lies over. */
  readonly project?: Project | undefined;
  /** Only a child process has this. Its environment is `env` alone. */
  readonly parentage?: Parentage;
}

/** Where a guest runs. */
export interface GuestHost {
  readonly runtime: LoopRuntime;
  readonly disk: SimulatedDisk;
  /** The absolute path at which the disk is mounted. */
  readonly directory: string;
  readonly project: Project | undefined;
  readonly sources: Sources;
  readonly processes: ProcessTable;
  readonly pid: number;
  /** As `RealSystem.syncsDirectories`. */
  readonly syncsDirectories: boolean;
  /** Takes lines of assertions, as Antithesis's SDKs write them. */
  asserted(lines: string): void;
  /** Whether programs can do without `command`: they have tried it before the load began. */
  doesWithout(command: string): boolean;
  startThread(...args: ConstructorParameters<typeof Thread>): Thread;
}

/** How a guest ended by itself. */
export interface GuestEnd {
  /** Null if a signal ended it. */
  readonly code: number | null;
  readonly signal: string | null;
  /** What it did not catch. */
  readonly crash: ProgramCrash | undefined;
}

/** Called synchronously, with lines that lack their line break. */
export interface GuestHandlers {
  stdout(line: string): void;
  stderr(line: string): void;
  ended(end: GuestEnd): void;
}

/** Thrown through the program's stack by `process.exit`. The guest is dead by then, so catching it changes nothing. */
const EXITED = new Error("the process has exited");
/** Node's exit code if nothing is left to do while the main module awaits. */
const UNSETTLED = 13;

export class Guest extends EventLoop {
  readonly host: GuestHost;
  readonly disk: SimulatedDisk;
  readonly directory: string;
  readonly syncsDirectories: boolean;
  readonly asserted: GuestHost["asserted"];
  readonly command: NodeCommand;
  readonly processes: ProcessTable;
  readonly parentage: Parentage | undefined;
  /** The pipes that it has inherited, by descriptor. */
  readonly pipes: readonly (PipeHandle | undefined)[];
  readonly handlers: GuestHandlers;
  readonly realm: Realm;
  readonly process: GuestProcess;
  readonly console: Console;
  readonly loader: Loader;
  cwd: string;
  umask = 0o022;
  /** Bytes. It is reported, and not enforced. */
  heapLimit = 4e9;
  /** `--unhandled-rejections`. */
  rejectionMode = "throw";
  /** Set when the program loads `node:domain`. */
  domains: Domains | undefined;
  /** `process.setUncaughtExceptionCaptureCallback`. */
  capture: ((error: unknown) => void) | null = null;
  openFiles = new Map<number, OpenFile>();
  /** May be used at any time: the program gets the data in a callback of its own. */
  readonly stdin = {
    write: (data: string | Uint8Array): void => this.queue("poll", () => this.process.stdin.push(data)),
    end: (): void => this.queue("poll", () => this.process.stdin.push(null)),
  };
  readonly #outputs = [1, 2].map(() => ({ decoder: new StringDecoder(), partial: "" }));
  /** For each signal, the context in which its first listener was added. */
  readonly #signalContexts = new Map<string, Within>();
  #loading = true;
  #exiting = false;

  /** Throws UsageError. The program starts with the next event. */
  constructor(
    surroundings: Surroundings,
    host: GuestHost,
    program: GuestProgram,
    handlers: GuestHandlers,
    isWorker = false,
  ) {
    super(surroundings, host.runtime, host.runtime.random);
    this.realm = new Realm(
      () => this.random(),
      isWorker,
      (value) => this.surroundings.sharedChanges.note(value),
    );
    this.stalls = isWorker ? undefined : new StallPoints(this);
    this.host = host;
    this.disk = host.disk;
    this.directory = host.directory;
    this.syncsDirectories = host.syncsDirectories;
    this.asserted = host.asserted;
    this.cwd = program.cwd ?? host.project?.folder ?? host.directory;
    if (host.project !== undefined)
      this.local(fileSystemOf).tree.volume.overlay(host.project.folder, host.project.hidden);
    this.command = parseCommand(program.command);
    this.handlers = handlers;
    this.processes = host.processes;
    this.parentage = program.parentage;
    this.pipes = program.parentage?.pipes.map((end) => end && new PipeHandle(this).attach(end)) ?? [];
    this.loader = new Loader(
      this,
      this.image ? new ImageSources(host.sources, this.image) : host.sources,
      (name) => builtinOf(this, name),
    );
    const usual = {
      PATH: "/usr/bin:/bin",
      HOME: this.directory,
      PWD: this.cwd,
      ...sdkEnvironment(ASSERTION_DIRECTORY),
    };
    this.process = createProcess(this, host.pid, { ...(this.parentage ? {} : usual), ...program.env });
    this.console = new Console({
      stdout: this.process.stdout,
      stderr: this.process.stderr,
      ignoreErrors: this.pipes.length > 0,
      colorMode: false,
    });
    defineGlobals(this);
    this.process.on("newListener", (name: unknown) => {
      if (typeof name === "string" && name.startsWith("SIG") && this.process.listenerCount(name) === 0)
        this.#signalContexts.set(name, this.keepContext());
    });
    this.queue("present", () => {
      if (this.parentage !== undefined) joinParent(this);
      this.loader.runMain(() => {
        this.#loading = false;
      });
    });
  }

  override get globals(): typeof globalThis {
    return this.realm.globals;
  }

  get image(): Project["image"] {
    return this.host.project?.image;
  }

  get isExiting(): boolean {
    return this.#exiting;
  }

  get isNested(): boolean {
    return this.surroundings.scheduler.isNested;
  }

  override evaluate(script: Script): unknown {
    return script.runInContext(this.realm.context);
  }

  override adopt<Value>(value: Value): Value {
    return this.realm.adopt(value);
  }

  override bound<Args extends unknown[]>(body: (...args: Args) => void): (...args: Args) => void {
    return super.bound(this.domains?.bind(body) ?? body);
  }

  /** Files are named by the node's directory, which is the same on every machine. */
  override called(name: string, target: string, renamedFrom?: string): void {
    const folder = this.image ? undefined : this.host.project?.folder;
    const own = (path: string): string =>
      folder !== undefined && `${path}/`.startsWith(`${folder}/`)
        ? this.directory + path.slice(folder.length)
        : path;
    super.called(name, own(target), renamedFrom && own(renamedFrom));
  }

  /** Delivers a signal, such as "SIGTERM". */
  signal(name: string): void {
    const deliver = (): void => {
      if (!this.process.emit(name, name) && terminates(name)) this.terminate(name);
    };
    this.queue("poll", () => (this.#signalContexts.get(name) ?? this.keepContext())(deliver));
  }

  /** Writes to the standard output (1) or the standard error (2). */
  print(descriptor: 1 | 2, data: string | Uint8Array): void {
    const pipe = this.pipes[descriptor];
    if (pipe !== undefined) return void pipe.end?.send(Buffer.from(data));
    const output = this.#outputs[descriptor - 1];
    if (output === undefined) return;
    const lines = (typeof data === "string" ? data : output.decoder.write(data)).split("\n");
    lines[0] = output.partial + lines[0];
    output.partial = lines.pop() as string;
    for (const line of lines) if (this.alive) this.handlers[descriptor === 1 ? "stdout" : "stderr"](line);
  }

  /** `process.exit`. */
  exit(code: number | string | undefined): never {
    this.#exit(code);
    throw EXITED;
  }

  override get socketFiles(): SocketFiles {
    return this.local(fileSystemOf).sockets;
  }

  /** Ends the process as a signal does that it has no handler for. */
  terminate(signal: string): void {
    this.#finish({ code: null, signal, crash: undefined });
  }

  /** The program's handlers get the error in the context of the callback that threw it. */
  override uncaught(error: unknown, origin = "uncaughtException"): void {
    const { thrown } = this;
    this.thrown = undefined;
    if (thrown === undefined || thrown.error !== error) this.#handle(error, origin);
    else thrown.resource.runInAsyncScope(() => this.#handle(error, origin));
  }

  #handle(error: unknown, origin: string): void {
    if (!this.alive) return;
    let fatal = error;
    try {
      this.process.emit("uncaughtExceptionMonitor", error, origin);
      if (this.capture !== null) return void this.capture(error);
      if (this.domains?.takes(error) || this.process.emit("uncaughtException", error, origin)) return;
    } catch (second) {
      fatal = second;
    }
    if (!this.alive) return;
    const addon = this.loader.addons.causeOf(fatal);
    if (addon !== undefined) this.surroundings.scheduler.refuse(this.runtime.node, addon.what, addon);
    const crash = crashOf(fatal);
    this.reportUncaught(fatal, crash);
    this.#exit(1, crash);
  }

  override rejected(reason: unknown, promise: unknown): void {
    this.guarded(() => {
      const mode = this.rejectionMode;
      const isHeard = (): boolean => !this.alive || this.process.emit("unhandledRejection", reason, promise);
      if ((mode !== "strict" && isHeard() && mode !== "warn") || mode === "none") return;
      if (mode === "warn-with-error-code") this.process.exitCode = 1;
      if (mode.startsWith("warn"))
        return void this.local(warningsOf).emitWarning(
          crashOf(reason).stack,
          "UnhandledPromiseRejectionWarning",
        );
      const wrapped = Object.assign(
        new Error(`a promise was rejected with ${inspect(reason)}, and not handled`),
        {
          code: "ERR_UNHANDLED_REJECTION",
        },
      );
      this.uncaught(
        types.isNativeError(reason) || reason instanceof Error ? reason : wrapped,
        "unhandledRejection",
      );
      if (mode === "strict") isHeard();
    });
  }

  /** Ends the run without a verdict: the program cannot even be loaded. A child only fails, for its parent to see. */
  cannotStart(why: string): void {
    if (this.parentage !== undefined) return;
    this.surroundings.scheduler.abort(new UsageError(`the program of ${this.runtime.node} ${why}`));
  }

  override end(): void {
    this.host.sources.counters?.end(this);
    isolatePrototypes(this);
    // Node would keep them, and with them the realm, and copy their stores into every promise.
    this.surroundings.scheduler.later(() => {
      for (const storage of this.storages) storage.disable();
    });
    super.end();
  }

  protected reportUncaught(_error: unknown, crash: ProgramCrash): void {
    this.print(2, `${crash.stack}\n`);
  }

  protected override culprit(): string {
    const place = placeOf(crashOf(new Error()).frames);
    return `the program of ${this.runtime.node}${place === undefined ? "" : `, at ${place},`}`;
  }

  protected override enter(body: () => void): void {
    const { scheduler } = this.surroundings;
    scheduler.enter(this, body);
    this.loader.settle();
    const isDone = (): boolean => this.alive && this.phases.mayExit && this.idle;
    if (isDone()) scheduler.enter(this, () => this.process.emit("beforeExit", this.process.exitCode ?? 0));
    if (isDone())
      scheduler.enter(this, () => {
        for (const handle of [...this.handles]) handle.finish?.();
        this.#exit(this.#loading ? (this.process.exitCode ?? UNSETTLED) : undefined);
      });
    this.stalls?.callbackEnded();
  }

  #exit(code: number | string | undefined, crash?: ProgramCrash): void {
    const { process } = this;
    if (code !== undefined) process.exitCode = code;
    if (this.alive && !this.#exiting) {
      this.#exiting = true;
      this.guarded(() => process.emit("exit", Number(process.exitCode ?? 0)));
    }
    this.#finish({ code: Number(process.exitCode ?? 0) & 0xff, signal: null, crash });
  }

  #finish(end: GuestEnd): void {
    if (!this.alive) return;
    for (const descriptor of [1, 2] as const)
      if (this.#outputs[descriptor - 1]?.partial !== "") this.print(descriptor, "\n");
    const addon = end.crash === undefined && end.code ? this.loader.addons.causeOfExit() : undefined;
    if (addon !== undefined) this.surroundings.scheduler.refuse(this.runtime.node, addon.what, addon);
    this.end();
    this.handlers.ended(end);
  }
}
