/** The nodes of a cluster of programs: starts and stops them, and says what their ends mean, as on real machines. */
import { dirname, normalize } from "node:path/posix";
import {
  failedShutdown,
  forcedShutdown,
  isPanic,
  kindOfShutdown,
  unusualShutdown,
} from "../../../core/cluster/shutdown.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { reasonOfCleanExit } from "../../../core/result/clean-exit.ts";
import { type NodeRuntime, SECOND } from "../../../core/runtime/runtime.ts";
import type { StallWatcher } from "../../../core/runtime/stalls.ts";
import type { UsageError } from "../../../core/usage-error.ts";
import { bootFailure, directoryAdvice, type OpenPort } from "../../services/boot.ts";
import type { Launch } from "../../services/launch.ts";
import { JOIN_PAUSE } from "../../services/layout.ts";
import type { RealSystem } from "../../services/program.ts";
import { serviceAt, servicesOf } from "../../services/services.ts";
import type { Step } from "../../services/start/job.ts";
import { jobOf } from "../../services/start/project.ts";
import { isRestarted, RESTART_DELAY } from "../../services/supervisor.ts";
import type { Simulation, SimulationHooks } from "../definition.ts";
import { guestPath } from "../files/host-paths.ts";
import type { Launcher, ProgramEnd } from "../launcher.ts";
import type { Machines } from "../machines.ts";
import { ProgramCrash } from "../program-crash.ts";
import { suspectRefusals } from "../refused-calls.ts";
import { runJob } from "./children/jobs.ts";
import type { Guest, GuestEnd } from "./guest.ts";
import { describeEnd, Guests } from "./guests.ts";
import { errorBeforeTail, type Life, lastStack, lastWords, NodeLogs } from "./node-log.ts";

/** How long a node may take to shut down before it is killed. */
export const SHUTDOWN: Nanos = 10 * SECOND;

interface GuestNode {
  launch: Launch;
  /** When its newest incarnation started, unless that was at boot or after the recovery. */
  restartedAt: Nanos | undefined;
  /** Its files are written and its `init` has run. */
  initialised: boolean;
  /** The guests of its newest incarnation. */
  guests: Guest[];
  /** Called when the node has ended, while it is being stopped. */
  stopped: (() => void) | undefined;
  /** When it was last asked to stop. */
  stoppedAt?: Nanos;
}

export class GuestNodes {
  readonly guests: Guests;
  readonly logs: NodeLogs;
  /** For each service of guests. */
  readonly hooks: SimulationHooks;
  readonly stalls: StallWatcher;
  /** Runs the nodes that are no guests. */
  launcher: Launcher | undefined;
  readonly #system: RealSystem;
  readonly #machines: Machines;
  readonly #nodes = new Map<NodeId, GuestNode>();
  /** The load has begun. */
  #isUp = false;
  /** Whether all faults are healed, and all nodes have served since. */
  #hasRecovered = false;

  constructor(
    simulation: Simulation,
    system: RealSystem,
    launches: ReadonlyMap<NodeId, Launch>,
    mayStall: boolean,
  ) {
    const services = servicesOf(system, simulation.plan);
    const patterns = [...launches.keys()].map(
      (node) => [node, serviceAt(services, node).definition.logs ?? {}] as const,
    );
    this.guests = new Guests(simulation, (node) =>
      services.some(({ nodes, definition }) => nodes.includes(node) && definition.syncsDirectories),
    );
    this.#machines = this.guests.machines;
    this.#system = system;
    this.logs = new NodeLogs(this.#machines, new Map(patterns));
    for (const [node, launch] of launches)
      this.#nodes.set(node, {
        launch,
        restartedAt: undefined,
        initialised: false,
        guests: [],
        stopped: undefined,
      });
    const { addresses, watches } = this.guests.surroundings;
    watches.isExpected = mayStall;
    this.stalls = {
      covers: (node) => this.#nodes.has(node) && !this.launcher?.runs(node),
      watch: (node, holds) => watches.watch(node, holds),
    };
    for (const [node, { hosts = {}, exposesLocalhost, ports = [], aliases = [] }] of launches) {
      addresses.redirect(node, hosts);
      addresses.alias(node, aliases);
      if (exposesLocalhost) addresses.expose(node, ports);
    }
    simulation.onEvent(({ node, kind }) => {
      this.#isUp ||= kind === "phase-load";
      this.#hasRecovered = kind === "phase-final" || (this.#hasRecovered && kind !== "phase-round");
      if (kind === "process-ended" || kind === "power-lost") this.#nodes.get(node)?.stopped?.();
    });
    this.hooks = {
      node: (runtime) => this.#startInTurn(runtime),
      stop: (node) => this.#stop(node),
      onDiskFault: (node, fault) => {
        if (fault?.kind === "loss") (this.launcher?.runs(node) ? this.launcher : this).wipe(node);
      },
      givenFiles: (node) => Object.keys(this.launch(node).files).map((name) => normalize(guestPath(name))),
    };
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  launch(node: NodeId): Launch {
    return this.#node(node).launch;
  }

  /** Changes what a node runs from its next start on. */
  relaunch(node: NodeId, launch: Launch): void {
    this.#node(node).launch = launch;
  }

  /** Gives a dead guest an empty disk. */
  wipe(node: NodeId): void {
    this.#machines.disk(node).wipe();
    this.#node(node).initialised = false;
  }

  /** At the boot, a node waits for those that it joins. */
  #startInTurn(runtime: NodeRuntime): void {
    const { startsAfter = [] } = this.launch(runtime.node);
    const { addresses } = this.guests.surroundings;
    const isOpen = (node: NodeId): boolean => {
      const [port] = this.launch(node).ports ?? [];
      return port ? addresses.isOpen(node, `tcp/${port}`) : this.logs.latest(node) !== undefined;
    };
    if (this.#isUp || startsAfter.length === 0) this.#start(runtime);
    else if (startsAfter.every(isOpen)) runtime.timer(JOIN_PAUSE, () => this.#start(runtime));
    else runtime.timer(SECOND / 10, () => this.#startInTurn(runtime));
  }

  #start(runtime: NodeRuntime): void {
    const { node } = runtime;
    const own = this.#node(node);
    const { launch } = own;
    own.restartedAt = this.#isUp && !this.#hasRecovered ? this.#machines.world.now : undefined;
    const life = this.logs.begin(node, this.#machines.disk(node).health.begin());
    const log = (line: string): void => this.logs.add(node, life, line);
    const { project } = launch;
    const home = launch.createDirectory ? undefined : process.cwd();
    const ended = (end: GuestEnd): void => this.#ended(runtime, life, end);
    const spawn = ({ command, env, cwd = home }: Step, next: (end: GuestEnd) => void): void => {
      const guest = this.guests.spawn(
        runtime,
        { command, env: { ...launch.env, ...env }, cwd, project },
        { stdout: log, stderr: log, ended: (end) => (own.stopped === undefined ? next(end) : ended(end)) },
      );
      guest.stdin.end();
      own.guests.push(guest);
    };
    if (this.launcher?.runs(node))
      return void this.launcher.start(runtime, log, (end) => ended({ ...end, crash: undefined }));
    const proceed = ([command, ...rest]: readonly (readonly string[])[]): void => {
      own.initialised = command === undefined;
      own.guests = [];
      if (command === undefined)
        for (const each of launch.commands) runJob(jobOf(launch, each), spawn, ended);
      else runJob(jobOf(launch, command), spawn, (end) => (end.code === 0 ? proceed(rest) : ended(end)));
    };
    if (own.initialised) proceed([]);
    else writeFiles(runtime, launch.files, () => proceed(launch.init));
  }

  #ended(runtime: NodeRuntime, life: Life, end: GuestEnd & Pick<ProgramEnd, "native">): void {
    const { node } = runtime;
    const own = this.#node(node);
    const host = this.#machines.host(node);
    if (!this.#isUp && own.stopped === undefined)
      return void this.guests.abort(this.#bootFailure(node, life, end));
    life.excused ||= life.expectsExit;
    const how = end.signal ?? end.code ?? 0;
    const hasPanicked = life.recent.some(({ time, line }) => time >= (own.stoppedAt ?? 0) && isPanic(line));
    const words = end.crash?.message ?? lastWords(life);
    const isShutdown =
      own.stopped !== undefined && !end.crash && kindOfShutdown(how, hasPanicked) === "usual";
    if (!life.excused && !isShutdown && life.diskExcuse?.isValid) {
      host.disk.health.exited(words);
      life.excused = true;
    }
    if (own.stopped === undefined && this.#supervise(node)) life.excused = true;
    if (end.crash !== undefined && !life.excused) return void host.crash(end.crash);
    if (own.stopped !== undefined) {
      const kind = life.excused ? "usual" : kindOfShutdown(how, hasPanicked);
      if (kind === "crash")
        return void host.crash(
          new ProgramCrash(failedShutdown(describeEnd(end)), lastWords(life), end.native ?? lastStack(life)),
        );
      if (kind === "unusual")
        this.guests.surroundings.remarks.omit(unusualShutdown(node, how, lastWords(life)));
      if (this.launcher?.runs(node)) this.launcher.drain(node, () => host.kill());
      else if (!own.guests.some(({ alive }) => alive))
        own.guests[0]?.processes.drain(own.guests, own.launch.stopSignal, () => host.kill());
      return;
    }
    if (end.code === 0) runtime.exit(reasonOfCleanExit(life.excused));
    else if (life.excused) runtime.exit(`ended by itself (${describeEnd(end)}): ${words}`);
    else
      host.crash(
        new ProgramCrash(`ended by itself (${describeEnd(end)})`, words, end.native ?? lastStack(life)),
      );
  }

  /** Whether a node that has ended by itself is going to be started again. */
  #supervise(node: NodeId): boolean {
    const machines = this.#machines;
    const { restartedAt } = this.#node(node);
    const life = {
      startedAmidFaults: restartedAt !== undefined,
      age: machines.world.now - (restartedAt ?? 0),
    };
    if (!isRestarted(machines.service(node), life)) return false;
    machines.runtime.timer(RESTART_DELAY, () => machines.start(node));
    return true;
  }

  /** Undefined unless the node runs. */
  openPorts(node: NodeId): OpenPort[] | undefined {
    if (this.#machines.state(node) !== "running") return undefined;
    return this.guests.surroundings.addresses.openPorts(node);
  }

  /** What may say why a node does not boot, beyond the end of its log. */
  bootNotes(node: NodeId): string[] {
    const life = this.logs.latest(node);
    const error = life && errorBeforeTail(life);
    const log = [...(life?.recent.map(({ line }) => line) ?? []), ...(life?.tail ?? [])];
    const refused = suspectRefusals(this.launcher?.refused(node) ?? [], log, !!this.openPorts(node)?.length);
    return [
      ...(error === undefined ? [] : [`Before that, it logged: ${error}`]),
      ...(refused.length === 0
        ? []
        : [
            `The simulator refused it ${refused.join(", ")}. If it cannot do without these, use --place processes.`,
          ]),
    ];
  }

  #bootFailure(node: NodeId, { tail }: Life, end: GuestEnd): UsageError {
    const advice =
      end.code === 0
        ? "; its processes must stay in the foreground, or its program needs daemonizes: true"
        : "";
    const how =
      end.crash === undefined
        ? `(${describeEnd(end)})${advice}`
        : `with ${end.crash.name}: ${end.crash.message}`;
    const hints = [
      ...this.bootNotes(node),
      ...directoryAdvice(this.launch(node).createDirectory && this.launch(node).project === undefined, tail),
      ...this.guests.hooks.remarks(),
      ...this.#node(node).guests.flatMap(({ loader }) => loader.addons.missed?.message ?? []),
    ];
    return bootFailure(this.#system.name, node, `ended at boot ${how}`, tail, hints);
  }

  #stop(node: NodeId): Promise<void> {
    const own = this.#node(node);
    const machines = this.#machines;
    if (machines.state(node) === "dead") return Promise.resolve();
    return new Promise((resolve) => {
      const timer = machines.runtime.timer(SHUTDOWN, () => {
        this.guests.surroundings.remarks.omit(forcedShutdown(node));
        machines.kill(node);
      });
      const earlier = own.stopped;
      if (earlier === undefined) own.stoppedAt = machines.world.now;
      own.stopped = () => {
        earlier?.();
        own.stopped = undefined;
        timer.cancel();
        // The nemesis must not go on within a callback of the guest.
        machines.runtime.timer(0, resolve);
      };
      machines.resume(node);
      if (this.launcher?.runs(node)) this.launcher.stop(node);
      for (const leader of own.guests)
        for (const guest of leader.processes.find(leader, -leader.process.pid))
          guest.signal(own.launch.stopSignal);
    });
  }

  #node(node: NodeId): GuestNode {
    return this.#nodes.get(node) as GuestNode;
  }
}

/** Durably, before the node's first program starts. */
function writeFiles({ disk }: NodeRuntime, files: Launch["files"], done: () => void): void {
  let left = 1;
  const step = (): void => {
    if (--left === 0) done();
  };
  for (const [name, text] of Object.entries(files)) {
    const path = normalize(guestPath(name));
    const directory = dirname(path) === "." ? "" : dirname(path);
    left++;
    disk.makeDirectory(directory);
    const file = disk.open(path);
    file.append(Buffer.from(text));
    file.sync(() => disk.syncDirectory(directory, step));
  }
  step();
}
