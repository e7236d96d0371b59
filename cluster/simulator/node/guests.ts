/** The guests of one simulated cluster, and the event loop of its clients. */

import type { Nanos } from "../../../core/history/op.ts";
import { readAssertions } from "../../../core/result/assertions/antithesis.ts";
import { crc32 } from "../../../core/runtime/crc32.ts";
import { MILLISECOND, type NodeRuntime } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { isRealServerHello } from "../../../protocols/wire/conversation.ts";
import { parseCommand } from "../../services/command.ts";
import type { Simulation, SimulationHooks } from "../definition.ts";
import { SimulatedDisk } from "../files/disk.ts";
import { guestPath, guestWord } from "../files/host-paths.ts";
import { Machines } from "../machines.ts";
import { Addresses, directoryOf } from "../network/addresses.ts";
import { CLIENTS } from "../network/network.ts";
import { ENDLESS_LOOP, ProgramCrash } from "../program-crash.ts";
import { Remarks } from "../world/remarks.ts";
import type { RunVerdict } from "../world/world.ts";
import { ProcessTable } from "./children/table.ts";
import { EventLoop, type LoopRuntime, type Surroundings } from "./event-loop.ts";
import { Guest, type GuestEnd, type GuestHandlers, type GuestHost, type GuestProgram } from "./guest.ts";
import { Counters } from "./modules/counters.ts";
import { SharedChanges } from "./modules/shared-changes.ts";
import { Sources } from "./modules/sources.ts";
import { patchNode } from "./patches/index.ts";
import type { GuestRecorder } from "./recording/recorder.ts";
import { Scheduler } from "./scheduler.ts";
import { placeOf, programFrames } from "./stack.ts";
import { Watches } from "./stalls/watches.ts";
import { Thread } from "./threads/thread.ts";
import { untestedNode } from "./versions.ts";

/** What a node that is a single program tells. */
export interface GuestOutput extends Pick<GuestHandlers, "stdout" | "stderr"> {
  /** It has ended by itself, without an exception. The incarnation ends after this call. */
  exit?(code: number | null, signal: string | null): void;
}

/** Probability that a write to a socket arrives in two pieces, unless the plan says otherwise. */
const SPLIT = 0.01;
/** The trace of bytes between nodes. */
const SENT = "sent";

export class Guests {
  readonly machines: Machines;
  /** For `simulation.attach` to return. */
  readonly hooks: Required<
    Pick<SimulationHooks, "run" | "close" | "systemCalls" | "coverage" | "remarks" | "omissions">
  > = {
    run: (done, limit) => this.#run(done, limit),
    close: () => this.#close(),
    coverage: () => this.#sources.counters?.coverage ?? [],
    remarks: () => this.#remarks(),
    omissions: () => ({ notTried: this.#surroundings.remarks.notTried }),
    systemCalls: {
      subscribe: (listener) => {
        const { callListeners } = this.#surroundings;
        callListeners.add(listener);
        return () => callListeners.delete(listener);
      },
    },
  };
  readonly #surroundings: Surroundings;
  readonly #sources: Sources;
  readonly #syncsDirectories: (node: string) => boolean;
  readonly #living = new Set<Guest>();
  /** By node. They go when the node ends, since old connections of its peers may keep its runtime. */
  readonly #tables = new Map<string, WeakMap<LoopRuntime, ProcessTable>>();
  #clients: EventLoop | undefined;
  #tools = 0;
  #isLoaded = false;
  readonly #missed = new Set<string>();
  /** An endless loop has ended the run. */
  #stuck = false;

  constructor(simulation: Simulation, syncsDirectories = (_node: string): boolean => false) {
    if (!(simulation instanceof Machines)) throw new TypeError("guests need the simulator's own machines");
    const { world, links, nodes, plan } = simulation;
    patchNode();
    this.machines = simulation;
    this.#syncsDirectories = syncsDirectories;
    this.#sources = new Sources(plan, new Counters((block) => world.reach(block)));
    simulation.frequent.add(SENT);
    const remarks = new Remarks();
    for (const omission of untestedNode(process.versions.node)) remarks.omit(omission);
    const nameOf = (node: string): string =>
      nodes.includes(node) ? simulation.service(node).name : "the clients";
    this.#surroundings = {
      scheduler: new Scheduler(world, (loop, stack) => this.#endless(loop, stack)),
      addresses: new Addresses(links, nodes, remarks),
      remarks,
      sharedChanges: new SharedChanges(),
      split: plan.network.split ?? SPLIT,
      epoch: world.epoch,
      readTime: (plan.simulatedClock?.readMs ?? 0) * MILLISECOND,
      waits: (node, time) => simulation.waits(node, time),
      callListeners: new Set(),
      watches: new Watches(),
      ignored: (node, setting) =>
        remarks.omit({
          what: `${setting} in ${nameOf(node)}`,
          why: "it has no effect in the simulator",
          remedy: "Run with `--place processes`.",
        }),
      sent(from, to, bytes) {
        if (from !== to && isRealServerHello(bytes))
          remarks.omit({
            what: `reading or failing single calls from ${nameOf(to)} to ${nameOf(from)}`,
            why: "the calls are encrypted between two Linux programs",
            remedy: "Switch TLS off between them.",
          });
        const detail = () => ({ to, bytes: bytes.length, crc: crc32(bytes) });
        // A driver may send its process id or the name of this machine, which changes nothing else.
        if (from === CLIENTS || to === CLIENTS) world.witness?.(from, SENT, detail());
        else world.trace(from, SENT, detail());
      },
    };
    simulation.onEvent(({ node, kind }) => {
      this.#isLoaded ||= kind === "phase-load";
      if (kind !== "process-ended" && kind !== "power-lost") return;
      for (const guest of this.#living) if (guest.runtime.node === node) this.kill(guest);
      this.#tables.delete(node);
    });
  }

  get surroundings(): Surroundings {
    return this.#surroundings;
  }

  /** Runs a program as the node of `runtime`, which ends with it. Throws UsageError. */
  start(runtime: NodeRuntime, program: GuestProgram, output: GuestOutput): Guest {
    return this.spawn(runtime, program, {
      stdout: (line) => output.stdout(line),
      stderr: (line) => output.stderr(line),
      ended: (end) => {
        if (end.crash !== undefined) return this.machines.host(runtime.node).crash(end.crash);
        output.exit?.(end.code, end.signal);
        return runtime.exit(describeEnd(end));
      },
    });
  }

  /** Runs a program on the node of `runtime`, beside any others. Throws UsageError. */
  spawn(runtime: NodeRuntime, program: GuestProgram, handlers: GuestHandlers): Guest {
    return this.#spawn(runtime, this.machines.disk(runtime.node), program, handlers);
  }

  /** Runs a program on the clients' host, with an empty disk. Throws UsageError. */
  spawnTool(program: GuestProgram, handlers: GuestHandlers): Guest {
    const { world } = this.machines;
    const { tester } = world;
    const random = tester.random.fork("tool").fork(this.#tools++);
    const disk = new SimulatedDisk(world, world.lane(0, 0), random.fork("disk"));
    return this.#spawn({ ...this.#onClients(), random }, disk, program, handlers);
  }

  /** Ends a guest without telling its handlers. */
  kill(guest: Guest): void {
    this.#living.delete(guest);
    guest.end();
  }

  /** Throws UsageError if a living guest lacks a native addon that no module of it does without. */
  requireAddons(): void {
    for (const { loader, runtime } of this.#living) {
      const { missed } = loader.addons;
      if (missed === undefined) continue;
      this.#surroundings.scheduler.refuse(runtime.node, missed.what, missed);
      throw missed;
    }
  }

  /** To be called before any guest starts. */
  recordCalls(recorder: GuestRecorder): void {
    this.#surroundings.recorder = recorder;
  }

  /** Makes the run reject. */
  abort(error: unknown): void {
    this.#surroundings.scheduler.abort(error);
  }

  #spawn(runtime: LoopRuntime, disk: SimulatedDisk, program: GuestProgram, handlers: GuestHandlers): Guest {
    const processes: ProcessTable =
      this.#tables.get(runtime.node)?.get(runtime) ??
      new ProcessTable(runtime, (own, ...rest) => this.#start(processes, own, disk, ...rest));
    this.#tables.set(runtime.node, (this.#tables.get(runtime.node) ?? new WeakMap()).set(runtime, processes));
    return this.#start(processes, runtime, disk, program, handlers);
  }

  #start(
    processes: ProcessTable,
    runtime: LoopRuntime,
    disk: SimulatedDisk,
    given: GuestProgram,
    handlers: GuestHandlers,
  ): Guest {
    const { world } = this.machines;
    const program = withGuestPaths(given, directoryOf(runtime.node));
    const host: GuestHost = {
      processes,
      pid: processes.newPid(),
      runtime,
      disk,
      directory: directoryOf(runtime.node),
      project: program.project ?? program.parentage?.parent.host.project,
      sources: this.#sources,
      syncsDirectories: this.#syncsDirectories(runtime.node),
      asserted: (lines) => readAssertions(world.assertions, runtime.node, world.now, lines),
      doesWithout: (command) => (this.#isLoaded ? this.#missed : this.#missed.add(command)).has(command),
      startThread: (...args) => new Thread(...args),
    };
    this.#requireNode(program);
    const guest = new Guest(this.#surroundings, host, program, {
      ...handlers,
      ended: (end) => {
        this.#living.delete(guest);
        handlers.ended(end);
      },
    });
    this.#living.add(guest);
    this.#surroundings.recorder?.started(guest);
    processes.add(guest);
    return guest;
  }

  /** A caller may take the error for the program's own failure. */
  #requireNode({ command }: GuestProgram): void {
    try {
      parseCommand(command);
    } catch (error) {
      this.abort(error);
      throw error;
    }
  }

  #onClients(): LoopRuntime {
    const { network, runtime } = this.machines;
    return {
      node: CLIENTS,
      network,
      clock: runtime.clock,
      random: runtime.random.fork("clients"),
      timer: (delay, body) => runtime.timer(delay, body),
      defer: (body) => runtime.defer(body),
      trace: (kind, detail) => runtime.trace(kind, detail),
    };
  }

  async #run(done: () => boolean, limit: Nanos): Promise<RunVerdict | "stuck"> {
    const runtime = this.#onClients();
    this.#clients ??= new EventLoop(this.#surroundings, runtime, runtime.random);
    const verdict = await this.#surroundings.scheduler.run(this.#clients, () => this.#stuck || done(), limit);
    return this.#stuck ? "stuck" : verdict;
  }

  /** Sockets of clients are destroyed, so that pools which outlive the run let go of them. */
  #remarks(): string[] {
    const { remarks, sharedChanges } = this.#surroundings;
    const { remark } = sharedChanges;
    if (remark !== undefined) remarks.add("shared class", remark);
    return remarks.all;
  }

  async #close(): Promise<void> {
    const clients = this.#clients;
    this.#surroundings.recorder?.calls.stop();
    if (clients === undefined) return;
    const { scheduler } = this.#surroundings;
    await scheduler.slice(clients, () => {
      for (const guest of this.#living) this.kill(guest);
      clients.windDown();
    });
    await scheduler.slice(clients, () => clients.end());
    this.#surroundings.sharedChanges.undo();
  }

  #endless(loop: EventLoop, stack: readonly string[]): void {
    // One that has exited may have caught what `process.exit` throws.
    if (!loop.alive) return;
    const frames = programFrames(stack);
    const place = placeOf(frames);
    const message = `a callback never returned${place === undefined ? "" : `; it was last seen at ${place}`}`;
    const { world } = this.machines;
    const { node } = loop.runtime;
    this.#stuck = true;
    if (node === CLIENTS)
      return void this.abort(new UsageError(`a client is in an endless loop: ${message}`));
    if (loop.mainThread !== loop)
      return void this.abort(
        new UsageError(
          `a worker thread of ${node} does not return to its event loop, which is not simulated: ${message}; let it wait for a message or with Atomics.waitAsync, or use --place processes`,
        ),
      );
    // The place differs from one look to the next, so it stays out of the trace.
    const error = new ProgramCrash(ENDLESS_LOOP, message, frames);
    world.crashes.push({ node, time: world.now, error, stack: String(error.stack) });
    this.machines.kill(node);
  }
}

export function describeEnd({ code, signal }: GuestEnd): string {
  return signal === null ? `exit code ${code}` : `signal ${signal}`;
}

/** A definition and its start scripts name files by this machine's paths. */
function withGuestPaths(program: GuestProgram, directory: string): GuestProgram {
  const { command, env = {}, cwd, project } = program;
  const word = (each: string | number): string => guestWord(String(each), directory);
  return {
    ...program,
    command: command.map(word),
    env: Object.fromEntries(Object.entries(env).map(([name, value]) => [name, word(value)])),
    cwd: cwd && guestPath(cwd),
    project: project && {
      ...project,
      folder: guestPath(project.folder),
      hidden: project.hidden.map((each) => guestPath(each)),
    },
  };
}
