/** The nodes of one run whose programs are supervised Linux processes. */

import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Child, ChildHandlers, ChildSettings } from "../../../core/cluster/child.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Platform } from "../../../core/result.ts";
import { MILLISECOND, type NodeRuntime } from "../../../core/runtime/runtime.ts";
import type { StallWatcher } from "../../../core/runtime/stalls.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { sourceOf } from "../../services/image/tree.ts";
import type { Launch } from "../../services/launch.ts";
import type { RealSystem } from "../../services/program.ts";
import type { Launcher, ProgramEnd } from "../launcher.ts";
import { directoryOf } from "../network/addresses.ts";
import { CLIENTS } from "../network/network.ts";
import { adoptOrphans, explained, LinuxComputer, type Neighbourhood, run, signalGroup } from "./computer.ts";
import { pathInImage } from "./environment.ts";
import { runsGo } from "./go/detect.ts";
import { stallPointOf } from "./go/stall-points.ts";
import { SIG } from "./kernel/abi.ts";
import { Output } from "./kernel/files/devices.ts";
import { Kernel, type KernelRuntime } from "./kernel/kernel.ts";
import type { Process } from "./kernel/process.ts";
import type { Executable } from "./kernel/spawn.ts";
import { StallWatches } from "./kernel/stalls.ts";
import { mappedBy, namedBy, platformOf } from "./platform.ts";
import { preparedBy } from "./prepared.ts";
import { lacksSupervisor } from "./supervisor/sandbox.ts";
import { runTool, startTool } from "./tool.ts";

/** Where a node has the backup that it saves or restores. */
export const BACKUP = "/dev/shm/backup";
/** Arguments: the node's directory unless it has `files` to keep, and the command. */
const RESTORE = ["sh", "-c", 'cd / && rm -rf "$0" && "$@" && sync'];

/** A thread that is held at a clock read keeps its processor, so the other goroutines need a second one. */
const SECOND_PROCESSOR: Executable["env"] = { GOMAXPROCS: "2" };

interface Restoration {
  readonly bytes: Buffer;
  /** It makes the node's directory, in place of `init`. */
  readonly command: readonly string[];
}

interface LinuxNode {
  readonly computer: LinuxComputer;
  /** Of its newest incarnation. */
  kernel: Kernel;
  programs: Process[];
  /** Its files are written and its `init` has run. */
  isInitialised: boolean;
}

export class LinuxNodes implements Launcher {
  readonly #around: Neighbourhood;
  readonly #launches: ReadonlyMap<NodeId, Launch>;
  /** Those that have started. */
  readonly #nodes = new Map<string, LinuxNode>();
  readonly #restorations = new Map<NodeId, Restoration | undefined>();
  /** The files of the programs' code. */
  readonly #code = new Set<string>();
  readonly #watches = new Map<NodeId, StallWatches>();
  readonly stalls: StallWatcher = {
    holdsThreads: true,
    covers: (node) => this.#watches.has(node),
    watch: (node, holds) => (this.#watches.get(node) as StallWatches).add(holds),
  };

  /** `mayStall` says whether the run has a fault that holds threads. */
  constructor(around: Neighbourhood, launches: ReadonlyMap<NodeId, Launch>, mayStall = false) {
    for (const [node, launch] of mayStall ? launches : [])
      if (runsGo(launch)) this.#watches.set(node, new StallWatches(stallPointOf));
    this.#around = around;
    this.#launches = launches;
    around.machines.onEvent(({ node, kind }) => {
      if (kind === "process-ended" || kind === "power-lost") this.#nodes.get(node)?.kernel.end();
      if (kind === "power-lost") this.#nodes.get(node)?.computer.storage.restart();
      if (kind !== "phase-load") return;
      for (const { kernel } of this.#nodes.values())
        for (const { first } of kernel.processes)
          for (const file of mappedBy(first.task.proc)) this.#noteCode(kernel.runtime.node, file);
    });
  }

  runs(node: NodeId): boolean {
    return this.#launches.has(node);
  }

  start(runtime: NodeRuntime, log: (line: string) => void, ended: (end: ProgramEnd) => void): void {
    const { node } = runtime;
    const launch = this.#launches.get(node) as Launch;
    const { files, init, commands, createDirectory } = launch;
    const { install } = this.#around.machines.service(node).definition as RealSystem;
    try {
      if (this.#nodes.get(node)?.isInitialised === false) this.wipe(node, this.#restorations.get(node));
      const own = this.#boot(runtime);
      const spawn = (command: readonly string[], then: typeof ended): Process[] => {
        const streams = [undefined, new Output(log), new Output(log)];
        const process = run(own.kernel, this.#executable(node, command), streams, then, install);
        return process ? [process] : [];
      };
      const serve = (command: readonly string[]): Process[] => {
        const handOver = (process: Process, end: ProgramEnd): void => {
          const orphans = end.code === 0 ? adoptOrphans(process, handOver) : [];
          own.programs = [...own.programs.filter((each) => each !== process), ...orphans];
          if (end.code !== 0 || own.programs.length === 0) ended(end);
        };
        const started: Process[] = spawn(command, (end) =>
          launch.daemonizes ? handOver(started[0] as Process, end) : ended(end),
        );
        return started;
      };
      const proceed = ([command, ...rest]: readonly (readonly string[])[]): void => {
        if (command === undefined && !own.isInitialised) this.#around.machines.disk(node).writeBack();
        own.isInitialised = command === undefined;
        if (command === undefined) own.programs = commands.flatMap(serve);
        else own.programs = spawn(command, (end) => (end.code === 0 ? proceed(rest) : ended(end)));
      };
      const restoration = own.isInitialised ? undefined : this.#restorations.get(node);
      const prepare = own.isInitialised || restoration ? [] : init.slice(0, launch.prepared ?? 0);
      const executables = prepare.map((command) => this.#executable(node, command));
      const { images, count } = preparedBy(executables, node, launch);
      if (!own.isInitialised && createDirectory) own.computer.storage.install(files, images);
      if (restoration === undefined) proceed(own.isInitialised ? [] : init.slice(count));
      else {
        writeFileSync(own.computer.machine.root + BACKUP, restoration.bytes);
        const unwanted = Object.keys(files).length === 0 ? directoryOf(node) : "";
        proceed([[...RESTORE, unwanted, ...restoration.command]]);
      }
    } catch (error) {
      this.#around.abort(explained(node, error));
    }
  }

  stop(node: NodeId): void {
    const { stopSignal } = this.#launches.get(node) as Launch;
    for (const program of this.#nodes.get(node)?.programs ?? []) signalGroup(program, SIG[stopSignal]);
  }

  refused(node: NodeId): readonly string[] {
    return [...(this.#nodes.get(node)?.computer.refused ?? [])];
  }

  drain(node: NodeId, done: () => void): void {
    const kernel = this.#nodes.get(node)?.kernel;
    if (kernel?.processes.size) kernel.runtime.timer(10 * MILLISECOND, () => this.drain(node, done));
    else done();
  }

  /** Runs a command of `setup` or `ready` beside the node's programs. */
  async exec(node: NodeId, command: readonly string[], timeout: Nanos): Promise<void> {
    const kernel = this.#nodes.get(node)?.kernel;
    if (kernel === undefined || kernel.hasEnded) throw new Error("it is dead");
    await runTool(kernel, this.#around.machines.runtime, this.#executable(node, command), timeout);
  }

  /** Undefined unless the node has started as a Linux program. */
  computer(node: NodeId): LinuxComputer | undefined {
    return this.#nodes.get(node)?.computer;
  }

  backup(node: NodeId): Buffer {
    return readFileSync((this.#nodes.get(node) as LinuxNode).computer.machine.root + BACKUP);
  }

  /** Gives a dead node a new computer. */
  wipe(node: NodeId, restoration?: Restoration): void {
    this.#nodes.get(node)?.computer.close();
    this.#nodes.delete(node);
    this.#around.machines.disk(node).wipe();
    this.#restorations.set(node, restoration);
  }

  /** Undefined if no Linux program has run. */
  platform(): Platform | undefined {
    return this.#nodes.size === 0 ? undefined : platformOf(this.#code);
  }

  startClient({ command, env, cwd = "." }: ChildSettings, handlers: ChildHandlers): Child {
    const { kernel } = this.#nodes.get(CLIENTS) ?? this.#bootClients();
    return startTool(kernel, this.#around.machines.runtime, { command, env, cwd: resolve(cwd) }, handlers);
  }

  close(): void {
    for (const { kernel, computer } of this.#nodes.values()) {
      kernel.end();
      computer.close();
    }
    this.#nodes.clear();
  }

  #executable(node: NodeId, command: readonly string[]): Executable {
    const { env: own, createDirectory, project } = this.#launches.get(node) as Launch;
    const env = this.#watches.has(node) ? { ...SECOND_PROCESSOR, ...own } : own;
    for (const file of namedBy(command)) this.#noteCode(node, file);
    if (project?.image)
      return {
        command,
        env: { TMPDIR: "/tmp", ...env, PATH: pathInImage(command, env.PATH, project) },
        cwd: project.folder,
      };
    return { command, env, cwd: project?.folder ?? (createDirectory ? directoryOf(node) : process.cwd()) };
  }

  #noteCode(node: string, file: string): void {
    const image = this.#launches.get(node)?.project?.image;
    this.#code.add((image && sourceOf(image, file)) ?? file);
  }

  #boot(runtime: KernelRuntime): LinuxNode {
    const project = this.#launches.get(runtime.node)?.project;
    const { computer = new LinuxComputer(runtime.node, this.#around, project), isInitialised = false } =
      this.#nodes.get(runtime.node) ?? {};
    const kernel = new Kernel(runtime, computer, this.#watches.get(runtime.node));
    const own = { computer, isInitialised, kernel, programs: [] };
    this.#nodes.set(runtime.node, own);
    return own;
  }

  #bootClients(): LinuxNode {
    const { network, runtime } = this.#around.machines;
    const lack = lacksSupervisor();
    if (lack !== undefined) {
      const error = new UsageError(`a client that is not Node cannot be simulated: ${lack}`);
      this.#around.abort(error);
      throw error;
    }
    const random = runtime.random.fork("linux");
    return this.#boot({
      node: CLIENTS,
      network,
      clock: runtime.clock,
      random,
      timer: (delay, body) => runtime.timer(delay, body),
    });
  }
}
