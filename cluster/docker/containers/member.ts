/** A node or a helper as a container. The daemon kills and freezes by cgroup, so no process of it escapes. */
import fs from "node:fs";
import { Writable } from "node:stream";
import type Docker from "dockerode";
import type { Usage } from "../../../core/cluster/usage.ts";
import type { Json } from "../../../core/history/op.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { countServerCpu } from "../../cpu-time.ts";
import { targetOf } from "../../files.ts";
import { unlessDiskFull } from "../../full-disk.ts";
import { allPids, cpuSeconds, liveThreads, statusOf as processStatus } from "../../proc.ts";
import { until } from "../../real/host/process-set.ts";
import type { MemberOptions } from "../../real/machines.ts";
import type { TookEffect } from "../../real/runtime.ts";
import type { Launch } from "../../services/launch.ts";
import { turns } from "../../turns.ts";
import { within } from "../../within.ts";
import { Collected, launch, reasonOf, type Started, startAttached, statusOf } from "../daemon/engine.ts";
import { type Throttle, throttle } from "./cpu.ts";
import { OwnActions } from "./own-actions.ts";
import type { ServiceContainer } from "./service-container.ts";
import { pauseBySignal, resumeBySignal } from "./signals.ts";

/** Seconds that a container may take to end when it is asked to. */
const GRACE = 10;
/** How often the throttling of a container is read while it shuts down. */
const OBSERVE_MS = 100;
/**
 * A CPU limit also slows the daemon's own work in a container. With less than these shares of a core, a start takes many
 * seconds and a freeze fails. So a lower limit is raised to them for that moment, which gives a node milliseconds.
 */
const LEAST_SHARE = { start: 0.01, freeze: 0.05 };
const KILLED = 128 + 9;
/** What a shell says of a command that it cannot start. */
const NOT_STARTED = 127;

/** One incarnation, from a start of the container to its end. */
interface Life {
  readonly container: Docker.Container;
  /** On the daemon's machine; undefined once it is over. */
  pid: number | undefined;
  /** Whether all its processes descend from the first. */
  readonly isOneTree: boolean;
  /** The means by which it is paused, if it is. */
  paused: "freezer" | "signal" | false;
  expected: boolean;
  /** How a process beside the first has ended, which ended the container. */
  cause?: number;
  /** Set if the daemon has refused to start such a process. */
  refusal?: string;
  /** Resolves to the container's exit code. */
  exit: Promise<number>;
}

export class ContainerMember {
  readonly actions: OwnActions = new OwnActions();
  readonly #container: ServiceContainer;
  readonly #docker: Docker;
  readonly #options: MemberOptions;
  #life: Life | undefined;
  /** A command of `init` that runs now. */
  #step: Docker.Container | undefined;
  #incarnations = 0;
  #cpuShare = Infinity;
  #throttled = 0;
  #cpuLimit: Throttle | undefined;
  /** The share of a core that the kernel enforced under the latest limit, if that share could be read. */
  enforcedCpu: number | undefined;
  /** The moments at which the daemon could not keep its CPU limit. */
  readonly unlimitedMoments: Set<"start" | "pause"> = new Set();
  /** What is done to it is done in order. */
  readonly #next = turns();

  constructor(container: ServiceContainer, options: MemberOptions) {
    this.#container = container;
    this.#docker = container.parts.docker;
    this.#options = options;
  }

  get state(): "running" | "paused" | "dead" {
    if (this.#life === undefined) return "dead";
    return this.#life.paused ? "paused" : "running";
  }

  get pid(): number | undefined {
    return this.#container.parts.daemon.apart === undefined ? this.#life?.pid : undefined;
  }

  /** The processes of its PID namespace, since those that `exec` starts are not children of the first. */
  pids(): number[] {
    const own = this.pid === undefined ? undefined : namespaceOf(this.pid);
    if (own === undefined || own === namespaceOf(process.pid)) return [];
    return allPids().filter((pid) => namespaceOf(pid) === own);
  }

  /** Asks the daemon only if /proc does not show all processes, since a daemon without cgroups measures nothing. */
  async usage(): Promise<Usage | undefined> {
    const [life, incarnation, { pid }] = [this.#life, this.#incarnations, this];
    if (life === undefined || (life.isOneTree && pid !== undefined && processStatus(pid))) return undefined;
    // The container may end at any moment.
    const stats = await life.container.stats({ stream: false, "one-shot": true }).catch(() => undefined);
    if (!stats?.memory_stats?.usage) return undefined;
    // The page cache grows with every write, and would look like a leak. The names differ between cgroup versions.
    const { file, file_mapped, total_cache, total_mapped_file } = Object(stats.memory_stats.stats);
    const cache = (file ?? total_cache ?? 0) - (file_mapped ?? total_mapped_file ?? 0);
    const seconds = stats.cpu_stats.cpu_usage.total_usage / 1e9;
    return { incarnation, memoryBytes: stats.memory_stats.usage - cache, cpuSeconds: seconds };
  }

  start(program: Launch): Promise<Json> {
    return this.#next(async () => {
      if (this.#life?.pid === undefined) await this.#life?.exit;
      if (this.#life === undefined) {
        await this.#unthrottle();
        await this.#begin(program).catch((error) => this.#explain(error));
      }
      return { ...this.#evidence(), incarnation: this.#incarnations };
    });
  }

  async exec(command: readonly string[], timeoutMs: number): Promise<void> {
    if (this.#life === undefined) throw new Error("it is not running");
    const output = new Collected();
    const exit = launch(this.#docker, this.#life.container, command, output).then((started) => started.exit);
    const code = await within(timeoutMs, exit);
    if (code === 0) return;
    const end = code === undefined ? `no end after ${timeoutMs} ms` : `exit code ${code}`;
    throw new Error(`${command.join(" ")}: ${output.text() || end}`);
  }

  kill(tookEffect?: TookEffect): Promise<Json> {
    const step = this.#step;
    this.#step = undefined;
    if (step !== undefined) this.actions.end(() => step.kill()).catch(() => undefined);
    return this.#end(async (container) => {
      await this.#cpuLimit?.observe();
      // The daemon answers only when it has cleaned up, some tenths of a second after the end.
      const { pid } = this;
      if (pid !== undefined)
        void until(() => liveThreads(pid).length === 0).then((isGone) => isGone && tookEffect?.());
      return this.#underLimit(container.kill(), 0);
    }, "SIGKILL");
  }

  stop(): Promise<Json> {
    const t = this.#container.parts.service.settings.StopTimeout ?? GRACE;
    return this.#end(async (container) => {
      await this.#cpuLimit?.observe();
      return this.#underLimit(container.stop({ t }), 1_000 * t);
    }, "SIGTERM");
  }

  /** The CPU limit stays until the daemon has sent SIGKILL, at the end of the grace period. Then it would only delay the end. */
  async #underLimit(stop: Promise<unknown>, graceMs: number): Promise<unknown> {
    const deadline = performance.now() + graceMs;
    const isOver = Promise.allSettled([stop]);
    while (this.#cpuLimit !== undefined && !(await within(OBSERVE_MS, isOver))) {
      // The container may end at any moment.
      await this.#cpuLimit.observe().catch(() => undefined);
      if (performance.now() > deadline) break;
    }
    await this.#unthrottle();
    return stop;
  }

  pause(): Promise<Json> {
    return this.#next(async () => {
      const life = this.#life;
      if (life === undefined) return "was not running";
      life.paused ||= await this.#haltUnderLimit(life.container).finally(() => this.#throttle());
      return life.paused ? { ...this.#evidence(), stopped: true } : "was not running";
    });
  }

  async #haltUnderLimit(container: Docker.Container): Promise<Life["paused"]> {
    if (this.#cpuLimit === undefined) return this.#halt(container);
    await this.#cpuLimit.set(Math.max(this.#cpuShare, LEAST_SHARE.freeze));
    const paused = await this.#halt(container).catch(() => false as const);
    if (paused) return paused;
    await this.#unthrottle();
    const unlimited = await this.#halt(container);
    if (unlimited) this.unlimitedMoments.add("pause");
    return unlimited;
  }

  async #halt(container: Docker.Container): Promise<Life["paused"]> {
    const { daemon, disk } = this.#container.parts;
    // Podman reports a pause that its runtime has tried in vain.
    const isReported = (error: unknown): boolean =>
      daemon.engine === "Podman" && /\bpause \S+ failed/.test(reasonOf(error));
    try {
      await unlessOver(
        container,
        this.actions.pause(() => container.pause(), isReported),
      );
    } catch (error) {
      if (disk !== undefined && (await pauseBySignal(container.id))) return "signal";
      throw error;
    }
    return (await container.inspect()).State.Paused && "freezer";
  }

  resume(): Promise<Json> {
    return this.#next(async () => {
      const life = this.#life;
      if (!life?.paused) return "was not paused";
      if (life.paused === "signal") resumeBySignal(life.container.id);
      else await unlessOver(life.container, life.container.unpause());
      life.paused = false;
      return this.#evidence();
    });
  }

  limitCpu(share: number): Promise<number> {
    return this.#next(async () => {
      this.#cpuShare = share;
      if (share < Infinity) this.enforcedCpu = undefined;
      if (share === Infinity || this.#life === undefined) await this.#unthrottle();
      else await this.#throttle();
      return this.#throttled + ((await this.#cpuLimit?.observe()) ?? 0);
    });
  }

  async #throttle(): Promise<void> {
    if (this.#cpuShare === Infinity || this.#life === undefined) return;
    this.#cpuLimit ??= await throttle(this.#life.container, this.#container.parts.daemon);
    await this.#cpuLimit.set(this.#cpuShare);
    this.enforcedCpu = this.#cpuLimit.enforced();
  }

  async #throttleBeforeStart(container: Docker.Container): Promise<void> {
    if (this.#cpuShare === Infinity) return;
    this.#cpuLimit = await throttle(container, this.#container.parts.daemon);
    const isSet = await this.#cpuLimit.set(Math.max(this.#cpuShare, LEAST_SHARE.start));
    if (!isSet) this.unlimitedMoments.add("start");
  }

  async #unthrottle(): Promise<void> {
    this.#throttled += (await this.#cpuLimit?.lift()) ?? 0;
    this.#cpuLimit = undefined;
  }

  async #begin(program: Launch): Promise<void> {
    const container = await this.#container.prepare(program, (step) => this.#runStep(step));
    if (container === undefined) return;
    await this.#throttleBeforeStart(container);
    const started = await this.#run(container);
    if (started === undefined) return;
    this.#incarnations++;
    const { Pid } = (await container.inspect()).State;
    // Zero if it is over already.
    const life: Life = {
      container,
      pid: Pid || undefined,
      isOneTree: program.commands.length <= 1,
      paused: false,
      expected: false,
      exit: Promise.resolve(0),
    };
    this.#life = life;
    life.exit = this.#watch(life, started);
    for (const command of program.commands.slice(1)) await this.#beside(life, command);
    await this.#throttle();
  }

  async #runStep(step: Docker.Container): Promise<boolean> {
    const started = await this.#run(step);
    if (started === undefined) return false;
    this.#step = step;
    const code = await started.code;
    await started.silence;
    const killed = this.#step === undefined;
    this.#step = undefined;
    if (code !== 0 && !killed) this.#options.ended(code);
    return code === 0;
  }

  /** A refusal of the first start is a mistake in the set-up. */
  #explain(error: unknown): never {
    if (statusOf(error) === undefined || this.#incarnations > 0) throw error;
    const { daemon, service } = this.#container.parts;
    throw new UsageError(
      `${daemon.engine} cannot start the container of ${service.name} (${reasonOf(error)}); check its image, command and settings`,
      { cause: error },
    );
  }

  /** If the daemon refuses a restart, which a disk fault can cause, this reports the end and returns undefined. */
  async #run(container: Docker.Container): Promise<Started | undefined> {
    try {
      const { code, silence } = await this.actions.start(() =>
        startAttached(this.#docker, container, this.#log()),
      );
      // A container that is removed, or whose daemon goes, is as good as killed.
      return { code: code.catch(() => KILLED), silence };
    } catch (error) {
      if (statusOf(error) === undefined || this.#incarnations === 0) throw error;
      this.#options.ended(NOT_STARTED, this.#refused(error));
      return undefined;
    }
  }

  /** Logs the daemon's refusal, and returns it as the reason of the node's end. */
  #refused(error: unknown): string {
    unlessDiskFull(() => fs.appendFileSync(this.#options.log, `${reasonOf(error)}\n`));
    return `could not be started, since ${this.#container.parts.daemon.engine} refused (${reasonOf(error)})`;
  }

  async #watch(life: Life, started: Started): Promise<number> {
    const own = await started.code;
    life.pid = undefined;
    const code = own === KILLED ? (life.cause ?? own) : own;
    await started.silence;
    this.#life = undefined;
    if (!life.expected)
      this.#options.ended(code === KILLED ? "SIGKILL" : code, own === KILLED ? life.refusal : undefined);
    return own;
  }

  /** Starts one more process of the node, whose end is the node's. */
  async #beside(life: Life, command: readonly string[]): Promise<void> {
    const ended = (code: number): void => {
      if (life.expected || life.pid === undefined) return;
      life.cause ??= code;
      // The action is queued, so that it cannot hit the next incarnation.
      const kill = async (): Promise<unknown> =>
        life.pid === undefined || this.actions.end(() => life.container.kill());
      void this.#next(kill).catch(() => undefined);
    };
    try {
      const { exit } = await launch(this.#docker, life.container, command, this.#log());
      exit.then(ended, () => ended(KILLED));
    } catch (error) {
      if ((await life.container.inspect()).State.Running) life.refusal = this.#refused(error);
      ended(NOT_STARTED);
    }
  }

  #end(how: (container: Docker.Container) => Promise<unknown>, signal: string): Promise<Json> {
    return this.#next(async () => {
      const life = this.#life;
      if (life === undefined) return "was not running";
      const evidence = this.#evidence();
      life.expected = true;
      countServerCpu(cpuSeconds(this.pids()));
      // Docker thaws what it signals. Podman refuses to stop what is frozen, and may wait forever to kill it.
      if (life.paused === "freezer" && this.#container.parts.daemon.engine === "Podman")
        await life.container.unpause();
      if (life.paused === "signal" && signal !== "SIGKILL") resumeBySignal(life.container.id);
      await unlessOver(
        life.container,
        this.actions.end(() => how(life.container)),
      );
      const code = await life.exit;
      return { ...evidence, signal, ...(signal !== "SIGKILL" && { ends: [code] }) };
    });
  }

  /** Writes at once: who reads the log next shall find it. */
  #log(): Writable {
    return new Writable({
      write: (chunk: Buffer, _encoding, done) => {
        unlessDiskFull(() => fs.appendFileSync(this.#options.log, chunk));
        done();
      },
    });
  }

  #evidence(): { readonly container: string; readonly pid: number | null } {
    return { container: (this.#life?.container.id ?? "").slice(0, 12), pid: this.#life?.pid ?? null };
  }
}

/** A container that has ended by itself refuses everything, with a status that differs between daemons. */
async function unlessOver(container: Docker.Container, request: Promise<unknown>): Promise<void> {
  try {
    await request;
  } catch (error) {
    if (statusOf(error) === 404 || statusOf(error) === 304) return;
    if ((await container.inspect()).State.Running && statusOf(error) !== 409) throw error;
  }
}

function namespaceOf(pid: number): string | undefined {
  return targetOf(`/proc/${pid}/ns/pid`);
}
