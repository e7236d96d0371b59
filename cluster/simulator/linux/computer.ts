/** One host that runs Linux programs. Its sandbox, and so its files, last for the run. Each start has a new kernel. */

import { appendFileSync } from "node:fs";
import type { Nanos } from "../../../core/history/op.ts";
import { hostNames } from "../../../core/plan/services.ts";
import { readAssertions, sdkEnvironment } from "../../../core/result/assertions/antithesis.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { installAdvice } from "../../installation.ts";
import type { RealSystem } from "../../services/program.ts";
import type { Project } from "../../services/start/project.ts";
import { SimulatedDisk } from "../files/disk.ts";
import type { ProgramEnd } from "../launcher.ts";
import type { Machines } from "../machines.ts";
import { directoryOf } from "../network/addresses.ts";
import { CLIENTS } from "../network/network.ts";
import type { Wire } from "../network/socket.ts";
import type { End } from "../network/stream.ts";
import type { Locate } from "../sources.ts";
import type { Host } from "../world/host.ts";
import { WALL_EPOCH } from "../world/world.ts";
import { environmentOf } from "./environment.ts";
import { GoSites } from "./go/sites.ts";
import { SIG } from "./kernel/abi.ts";
import { LOOKUPS } from "./kernel/calls/disk.ts";
import { ASSERTIONS } from "./kernel/calls/special.ts";
import { UNSTOPPED } from "./kernel/calls/table.ts";
import type { File } from "./kernel/files/file.ts";
import type { Computer, Kernel } from "./kernel/kernel.ts";
import { MachineError, type Task } from "./kernel/machine.ts";
import { nameOf, SYS } from "./kernel/numbers.ts";
import type { Process } from "./kernel/process.ts";
import { type Executable, spawn } from "./kernel/spawn.ts";
import { Storage } from "./kernel/storage.ts";
import { PASS } from "./kernel/thread.ts";
import { PythonSites } from "./python/sites.ts";
import { Sandbox } from "./supervisor/sandbox.ts";

/** A program also computes between its calls, so a CPU limit charges this multiple of their time. */
const CPU_PER_CALL_TIME = 5;

/** What Linux programs share with the guests and the clients of their run. */
export interface Neighbourhood {
  readonly machines: Machines;
  readonly wire: Wire;
  called(node: string, name: string, target: string): void;
  /** Whether a fault waits for a call. */
  isAiming?(): boolean;
  /** Only a replay that records call sites has one. */
  recorder?(): CallRecorder | undefined;
  /** Only the run in which `init` watches a start script has one. */
  readonly watcher?: CallWatcher | undefined;
  /** Makes the run reject. */
  abort(error: unknown): void;
}

/** Sees the system calls of the nodes, among them all that look up a file. */
export type CallWatcher = Pick<Computer, "beforeCall" | "onCall"> & {
  /** The name that the watched machines have in place of their own. */
  readonly hostname?: string;
};

interface CallRecorder {
  requested(node: string, end: End, length: number, locate: Locate | undefined): void;
  served(node: string, end: End, strand: string | undefined, isResponse: boolean): void;
}

export class LinuxComputer implements Computer {
  readonly machine: Sandbox;
  readonly storage: Storage;
  readonly wire: Wire;
  readonly lingering: Computer["lingering"] = new Map();
  readonly refused = new Set<string>();
  readonly hosts: string;
  readonly hostname: string;
  readonly onCall: Computer["onCall"];
  readonly beforeCall: Computer["beforeCall"];
  readonly #name: string;
  /** Only the programs of the project have lines to show. */
  readonly #sites: { readonly go: GoSites; readonly python: PythonSites } | undefined;
  readonly #around: Neighbourhood;
  /** The clients have none. */
  readonly #host: Host | undefined;

  /** `beforeCall` sees every call that looks up a file. One that `isBeside` a node leaves its disk alone. Throws MachineError. */
  constructor(
    name: string,
    around: Neighbourhood,
    project?: Project,
    beforeCall: Computer["beforeCall"] = around.watcher?.beforeCall,
    isBeside = false,
  ) {
    const { machines, wire } = around;
    const names = [...machines.nodes, CLIENTS].map(
      (node) => `${wire.addresses.of(node)} ${hostNames(node).join(" ")}`,
    );
    this.#name = name;
    this.hostname = project?.hostname ?? around.watcher?.hostname ?? name;
    this.#sites = project && {
      go: new GoSites(name),
      python: new PythonSites(directoryOf(name), project),
    };
    this.#around = around;
    this.#host = name === CLIENTS ? undefined : machines.host(name);
    machines.onEvent(({ node, kind }) => node === name && kind === "power-lost" && this.lingering.clear());
    this.wire = wire;
    this.hosts = ["127.0.0.1 localhost", ...names].join("\n");
    this.beforeCall = beforeCall;
    this.onCall = around.watcher?.onCall ?? callLog(process.env.FAULTLINE_STRACE);
    const watched = beforeCall ? LOOKUPS.map((call) => SYS[call]) : [];
    const unstopped = UNSTOPPED.filter((number) => !watched.includes(number));
    const directory = directoryOf(name);
    this.machine = new Sandbox(
      this.hostname,
      wire.addresses.of(name),
      unstopped,
      project && { ...project, directory },
    );
    const { world } = machines;
    const disk =
      (isBeside ? undefined : this.#host?.disk) ??
      new SimulatedDisk(world, world.lane(0, 0), world.random.fork("linux disk"));
    if (!(this.#host && (machines.service(name).definition as RealSystem).syncsDirectories))
      disk.useJournal();
    const layout = project?.image
      ? { directory, folder: undefined, isWhole: true }
      : { directory, folder: project?.folder };
    this.storage = new Storage(this.machine, disk, layout, (error) => this.abort(error));
  }

  close(): void {
    this.storage.mirror.disk.copy = undefined;
    this.machine.close();
  }

  waits(time: Nanos): void {
    this.#around.machines.waits(this.#name, time);
  }

  isAimedAt(): boolean {
    return this.#around.isAiming?.() === true;
  }

  wallOffset(): Nanos {
    const clock = this.#host?.clock;
    const { now, epoch } = this.#around.machines.world;
    return epoch - WALL_EPOCH + (clock ? clock.offset + now - clock.monotonic() : 0);
  }

  worked(time: Nanos): void {
    this.#host?.throttle.correctEvent(CPU_PER_CALL_TIME * time);
  }

  isPaused(): boolean {
    return this.#host?.state === "paused";
  }

  called(name: string, target: string): void {
    this.#around.called(this.#name, name, target);
  }

  wrote(end: End, length: number, task: Task | undefined): void {
    if (end.dialler !== end) this.#served(end, task, true);
    else {
      const { go, python } = this.#sites ?? {};
      this.#around
        .recorder?.()
        ?.requested(this.#name, end, length, task && (python?.read(task) ?? go?.read(task)));
    }
  }

  read(end: End, task: Task | undefined): void {
    if (end.dialler !== end) this.#served(end, task, false);
  }

  #served(end: End, task: Task | undefined, isResponse: boolean): void {
    const recorder = this.#around.recorder?.();
    if (recorder === undefined || task === undefined || this.#sites === undefined) return;
    const strand = this.#sites.python.serving(task) ?? this.#sites.go.serving(task);
    recorder.served(this.#name, end, strand, isResponse);
  }

  asserted(line: string): void {
    const { world } = this.#around.machines;
    readAssertions(world.assertions, this.#name, world.now, `${line}\n`);
  }

  abort(error: unknown): void {
    this.#around.abort(explained(this.#name, error));
  }
}

export function explained(host: string, error: unknown): unknown {
  if (!(error instanceof MachineError)) return error;
  return new UsageError(
    `a program of ${host} cannot be simulated: ${error.message}, or use --place processes`,
  );
}

/** A program that cannot be started ends the run. */
export function run(
  kernel: Kernel,
  program: Executable,
  streams: readonly (File | undefined)[],
  ended: (end: ProgramEnd) => void,
  install?: string,
): Process | undefined {
  let started: Process | undefined;
  kernel.guarded(() => {
    const process = spawn(
      kernel,
      { ...program, env: { ...sdkEnvironment(ASSERTIONS), ...environmentOf(program) } },
      streams,
    );
    if (typeof process === "string")
      throw new UsageError(
        `${kernel.runtime.node} cannot run ${process}; ${install ? installAdvice(install) : "install it, or correct the command"}`,
      );
    process.onEnd = (status) => ended({ ...endOf(status), ...crashOf(kernel, status) });
    started = process;
  });
  return started;
}

/** The processes that a command has left running as it ended, such as a daemon. `ended` gets the end of each. */
export function adoptOrphans(command: Process, ended: (orphan: Process, end: ProgramEnd) => void): Process[] {
  const { kernel } = command;
  const isLeft = ({ parent }: Process): boolean =>
    parent === command || (parent?.hasEnded === true && isLeft(parent));
  const orphans = [...kernel.processes].filter(isLeft);
  for (const orphan of orphans)
    orphan.onEnd = (status) => ended(orphan, { ...endOf(status), ...crashOf(kernel, status) });
  return orphans;
}

export function signalGroup({ kernel, pid }: Process, signal: number): void {
  kernel.guarded(() => {
    for (const process of kernel.processes)
      if (process.pid === pid || process.group === pid) process.signal(signal);
  });
}

function endOf(status: number): ProgramEnd {
  const number = status & 0x7f;
  const [signal = String(number)] = Object.entries(SIG).find((entry) => entry[1] === number) ?? [];
  return number === 0 ? { code: status >> 8, signal: null } : { code: null, signal };
}

/** A shell reports the signal that has ended its command as an exit code above 128. */
function crashOf({ crash }: Kernel, status: number): Pick<ProgramEnd, "native"> {
  const number = status & 0x7f || (status >> 8) - 128;
  if (crash?.signal !== number || crash.stack.frames.length === 0) return {};
  return { native: { ...crash.stack, signal: String(endOf(number).signal) } };
}

/** Two such files show where two runs part. */
function callLog(file: string | undefined): Computer["onCall"] {
  if (!file) return undefined;
  return ({ kernel, tid, task }, result) => {
    const args = [0, 1, 2].map((i) => task.argument(i).toString(16));
    const call =
      task.number === -1
        ? "runs"
        : `${nameOf(task.number)}(${args}) = ${result === PASS ? "passed" : result}`;
    appendFileSync(file, `${kernel.runtime.node} ${kernel.now} ${tid} ${call}\n`);
  };
}
