/** A sandbox with a node's directory in it, in which a server is started and killed. Runs reuse it. */
import fs from "node:fs";
import { StringDecoder } from "node:string_decoder";
import { setTimeout } from "node:timers";
import type { Random } from "../../../core/runtime/random.ts";
import type { Clock } from "../../../core/runtime/runtime.ts";
import { countServerCpu } from "../../cpu-time.ts";
import { cpuSeconds, signal } from "../../proc.ts";
import type { Command } from "../../services/program.ts";
import { quoted } from "../../shell.ts";
import { Connections } from "./connections.ts";
import type { Server } from "./definition.ts";
import { lockstepLibrary } from "./preload/library.ts";
import { encodeClock, FD } from "./preload/protocol.ts";
import { serverProcesses } from "./process-tree.ts";
import { preloading, reportStatus, Sandbox } from "./sandbox.ts";
import { Threads } from "./threads.ts";

/** How long a machine waits for the next run. */
const IDLE_MS = 5_000;
/** What /dev/urandom holds. */
const RANDOM_BYTES = 4_096;
/** Wakes the simulation while it blocks for a server that will never report. */
const HEARTBEAT = `while sleep 0.2; do ${reportStatus("heartbeat")}; done &`;
/** An overlay costs less than a copy, but not every kernel lets a user mount one. */
const RESET = `{ umount -l node; rm -rf node upper work; } 2>/dev/null; mkdir node upper work &&
  { mount -t overlay -o userxattr,lowerdir=template,upperdir=upper,workdir=work faultline node 2>/dev/null ||
  cp -a template/. node; }`;

/** One incarnation of a server. */
export interface Instance {
  readonly threads: Threads;
  readonly connections: Connections;
  /** Lets it catch up with the node's clock and its input, until all its threads wait. Throws UsageError. */
  step(): void;
}

const idle = new Map<Machine, NodeJS.Timeout>();

export class Machine {
  readonly #sandbox = new Sandbox();
  readonly #template: string | undefined;
  readonly #log: number;
  readonly #logBuffer = Buffer.alloc(16_384);
  #decoder = new StringDecoder();
  #instance: Instance | undefined;
  /** A step was cut short, so the sandbox is in an unknown state. */
  #isBusy = false;

  /** `template` is the file of the archive of the node's first directory. Throws UsageError. */
  static acquire(template: string | undefined): Machine {
    const machine = [...idle.keys()].find((each) => each.#template === template) ?? new Machine(template);
    clearTimeout(idle.get(machine));
    idle.delete(machine);
    machine.#sandbox.run(template === undefined ? "rm -rf node && mkdir node" : RESET);
    return machine;
  }

  private constructor(template: string | undefined) {
    const sandbox = this.#sandbox;
    this.#template = template;
    fs.writeFileSync(sandbox.path("library.so"), lockstepLibrary());
    this.#log = fs.openSync(sandbox.path("log"), "w+");
    sandbox.send(HEARTBEAT);
    if (template === undefined) return;
    fs.copyFileSync(template, sandbox.path("template.tar"));
    sandbox.run("mkdir template && tar -xf template.tar -C template && rm template.tar");
  }

  /** The path under which Faultline reaches the node's directory. */
  get directory(): string {
    return this.#sandbox.path("node");
  }

  /** Runs the server until it waits for the first time. Throws UsageError. */
  start(server: Server, command: Command, clock: Clock, random: Random): Instance {
    const sandbox = this.#sandbox;
    const seed = random.below(2 ** 31);
    const connections = new Connections(sandbox.path(`node/${server.socket}`), server.forks === true);
    const threads = new Threads(sandbox, "channels", random.fork("threads"), connections);
    const step = (): void => {
      this.#isBusy = true;
      threads.advance(clock);
      connections.exchange(threads);
      this.#isBusy = false;
    };
    this.#instance = { threads, connections, step };
    this.#isBusy = true;
    fs.writeFileSync(sandbox.path("clock"), encodeClock(clock.wall(), clock.monotonic(), seed));
    const bytes = Uint8Array.from({ length: RANDOM_BYTES }, () => random.below(256));
    fs.writeFileSync(sandbox.path("random"), bytes);
    fs.rmSync(sandbox.path("channels"), { recursive: true, force: true });
    fs.mkdirSync(sandbox.path("channels"));
    // A pid namespace of its own gives the same pids each time, and lets no process outlive the main one.
    const supervisor = ["sh", "-c", `exec >>log 2>&1; cd node && "$@"; ${reportStatus("ended")}`, "sh"];
    const words = [...supervisor, ...preloading("library.so", command)];
    const files = `${FD.clock}<clock ${FD.channels}<channels </dev/null 2>/dev/null`;
    sandbox.send(`unshare --pid --ipc --fork --kill-child ${quoted(words)} ${files} &`);
    threads.boot(clock);
    this.#isBusy = false;
    return this.#instance;
  }

  /** What the server has printed since the last call. */
  readLog(): string {
    let text = "";
    for (;;) {
      const length = fs.readSync(this.#log, this.#logBuffer);
      if (length === 0) return text;
      text += this.#decoder.write(this.#logBuffer.subarray(0, length));
    }
  }

  /** As SIGKILL. Its threads are all waiting and are never woken, so only the shell has to await the end. */
  kill(): void {
    const instance = this.#instance;
    if (instance === undefined) return;
    this.#instance = undefined;
    const processes = serverProcesses(this.#sandbox.pid);
    countServerCpu(cpuSeconds(processes));
    if (processes[0] !== undefined) signal(processes[0], "SIGKILL");
    if (!this.#isBusy) this.#sandbox.send("wait $! 2>/dev/null");
    instance.threads.close();
    instance.connections.close();
  }

  /** The run is over. */
  release(): void {
    this.kill();
    if (this.#isBusy) return void this.#close();
    this.readLog();
    this.#decoder = new StringDecoder();
    idle.set(this, setTimeout(() => this.#close(), IDLE_MS).unref());
  }

  #close(): void {
    idle.delete(this);
    fs.closeSync(this.#log);
    this.#sandbox.close();
  }
}
