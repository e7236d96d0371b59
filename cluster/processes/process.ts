/** A node that is one or more processes of this machine. */

import fs from "node:fs";
import { join } from "node:path";
import type { Json } from "../../core/history/op.ts";
import { SDK_FILE, sdkEnvironment } from "../../core/result/assertions/antithesis.ts";
import { JOURNAL_FILE, JOURNAL_VARIABLE } from "../../protocols/raft/journal/file.ts";
import { countServerCpu } from "../cpu-time.ts";
import { textOf } from "../files.ts";
import { cpuSeconds, signal, statusOf } from "../proc.ts";
import { AssertionFile, SEAL } from "../real/assertion-file.ts";
import { withPreload } from "../real/clock/preloaded.ts";
import { directoryOf } from "../real/host/mark.ts";
import { until } from "../real/host/process-set.ts";
import { noteSharedMemory } from "../real/host/shared-memory.ts";
import type { Member, MemberOptions } from "../real/machines.ts";
import type { TookEffect } from "../real/runtime.ts";
import type { Launch, MemberSpec } from "../services/launch.ts";
import { createDirectory, handOver, keepPrepared, restorePrepared, syncDirectory } from "./directory.ts";
import { type Host, runCommand, type Session, type Started, startCommand } from "./host.ts";
import { ProjectViews } from "./project-view.ts";
import { type User, userOf } from "./user.ts";

/** How long a node may take to end when it is asked to. */
const SHUTDOWN_MS = 10_000;
/** The least pause between two reads of its assertions. */
const FOLLOW_MS = 20;

export interface ProcessOptions extends MemberOptions {
  readonly host: Host;
  launch(spec: MemberSpec): Launch;
  /** A directory of its own for its assertions and its journal, which no disk fault reaches. */
  readonly output: string;
  /** The directory of its `PreloadedClock`, if it has one. */
  readonly clock?: string | undefined;
  /** Its disk can lose what was not synced. */
  readonly volatile: boolean;
  remark(text: string): void;
}

/** One incarnation, from a start until its last process is gone. */
interface Life {
  session: Session;
  /** The commands that run: one of the init, or the node's own. */
  commands: readonly Started[];
  /** Resolves when they have been started, or never will be. */
  booted: Promise<void>;
  /** Whether Faultline has asked the process to end. */
  expected: boolean;
  paused: boolean;
  /** Its CPU-seconds that were counted. */
  counted: number;
  /** Once it is ending: resolves to the number of processes that were killed. */
  ending: Promise<number> | undefined;
}

export class ProcessMember implements Member {
  readonly #options: ProcessOptions;
  #life: Life | undefined;
  #incarnations = 0;
  /** Its directory is there, but not complete. */
  #unfinished = false;
  #user: User | undefined;
  #views: ProjectViews | undefined;
  readonly #assertions = new AssertionFile(async () => {
    const file = join(this.#options.output, SDK_FILE);
    return fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
  });

  constructor(options: ProcessOptions) {
    this.#options = options;
  }

  get state(): Member["state"] {
    if (this.#life === undefined) return "dead";
    return this.#life.paused ? "paused" : "running";
  }

  get pid(): number | undefined {
    return this.#life?.commands[0]?.child.pid;
  }

  pids(): readonly number[] {
    return this.#life === undefined ? [] : this.#options.host.processes.pids();
  }

  async start(spec: MemberSpec): Promise<Json> {
    if (this.#life?.ending !== undefined) await this.#life.ending;
    this.#life ??= this.#begin(spec);
    await this.#life.booted;
    return { pid: this.pid ?? null, incarnation: this.#incarnations };
  }

  async exec(command: readonly string[], timeoutMs: number): Promise<void> {
    if (this.#life === undefined || this.#life.paused) throw new Error(`it is ${this.state}`);
    await runCommand(this.#options.host, this.#life.session, command, timeoutMs);
  }

  async assertions(): Promise<string> {
    await this.#assertions.close();
    fs.rmSync(join(this.#options.output, SDK_FILE), { force: true });
    return this.#assertions.take();
  }

  async journal(): Promise<string> {
    return textOf(join(this.#options.output, JOURNAL_FILE)) ?? "";
  }

  async kill(tookEffect?: TookEffect): Promise<Json> {
    const { pid = null } = this;
    const life = this.#life;
    if (life === undefined) return "was not running";
    life.expected = true;
    return { pid, signal: "SIGKILL", processes: await this.#end(life, undefined, tookEffect) };
  }

  async stop(): Promise<Json> {
    const { pid = null } = this;
    const life = this.#life;
    if (life === undefined) return "was not running";
    life.expected = true;
    this.#countCpu(life);
    const { stopSignal } = life.session.launch;
    const groups = life.commands.flatMap(({ child }) => child.pid ?? []);
    for (const group of groups) signal(-group, stopSignal);
    // Those of other groups are left to their parents, as long as these live.
    const asked = new Set<number>();
    const ended = await until(() => {
      if (life.ending !== undefined) return true;
      if (life.commands.some(({ child }) => child.exitCode === null && child.signalCode === null))
        return false;
      const left = this.pids();
      for (const other of left.filter((each) => !asked.has(each))) {
        if (!groups.includes(statusOf(other)?.group ?? 0)) signal(other, stopSignal);
        asked.add(other);
      }
      return left.length === 0;
    }, SHUTDOWN_MS);
    await this.#end(life);
    const ends = await Promise.all(life.commands.map(({ exit }) => exit));
    return { pid, signal: ended ? stopSignal : "SIGKILL", ends };
  }

  async pause(): Promise<Json> {
    const life = this.#life;
    await life?.booted;
    if (life === undefined || life.ending !== undefined) return "was not running";
    life.paused = true;
    const stopped = await this.#options.host.processes.freeze();
    return { pid: this.pid ?? null, stopped, processes: this.pids().length };
  }

  async resume(): Promise<Json> {
    if (this.#life?.paused !== true) return "was not paused";
    this.#life.paused = false;
    this.#options.host.processes.thaw();
    return { pid: this.pid ?? null };
  }

  #begin(spec: MemberSpec): Life {
    const { output, clock } = this.#options;
    const given = this.#options.launch(spec);
    const env: Launch["env"] = { ...sdkEnvironment(output), ...given.env };
    if (given.writesJournal) env[JOURNAL_VARIABLE] = join(output, JOURNAL_FILE);
    if (clock !== undefined)
      env.NODE_OPTIONS = withPreload(
        clock,
        env.NODE_OPTIONS ?? process.env.NODE_OPTIONS,
        given.commands.flat(),
      );
    const launch = { ...given, env };
    this.#user ??= userOf(launch.user);
    fs.mkdirSync(output, { recursive: true, mode: 0o700 });
    const file = join(output, SDK_FILE);
    // The file of the last life is still there if that life was ending when this start began.
    if (fs.existsSync(file)) this.#assertions.afterStep().catch(() => {});
    else {
      fs.writeFileSync(file, SEAL, { flag: "wx" });
      this.#assertions.sealed();
    }
    if (this.#user !== undefined)
      for (const path of [output, file]) fs.lchownSync(path, this.#user.uid, this.#user.gid);
    if (launch.mayChangeProject)
      this.#options.remark(
        "Nodes whose program has `createDirectory: false` work in the project itself, so a write by a relative path changes the project's real files; --place docker prevents that.",
      );
    const cwd = launch.createDirectory ? spec.directory : process.cwd();
    const life: Life = {
      session: { launch, user: this.#user, cwd },
      commands: [],
      booted: Promise.resolve(),
      expected: false,
      paused: false,
      counted: 0,
      ending: undefined,
    };
    this.#incarnations++;
    this.#assertions.follow(FOLLOW_MS);
    life.booted = this.#boot(life, given).catch((error: Error) => this.#failed(life, error.message));
    return life;
  }

  /** `given` is the launch without the variables that name directories of this run. */
  async #boot(life: Life, given: Launch): Promise<void> {
    if (life.session.launch.createDirectory) await this.#prepare(life, given);
    for (const { exit } of this.#run(life, life.session.launch.commands))
      void exit.then((how) => this.#failed(life, how));
    await Promise.all(life.commands.map(({ running }) => running));
  }

  async #prepare(life: Life, given: Launch): Promise<void> {
    const { launch, user, cwd: directory } = life.session;
    this.#unfinished ||= !fs.existsSync(directory);
    if (this.#unfinished) await createDirectory(directory, launch.files);
    const isRestored = this.#unfinished && (await restorePrepared(directory, given));
    await this.#showProject(life);
    if (user !== undefined)
      for (const path of [life.session.view?.copy ?? directory, directory]) await handOver(path, user);
    if (!this.#unfinished) return;
    for (const [i, command] of [...launch.init.entries()].slice(isRestored ? launch.prepared : 0)) {
      const how = await this.#run(life, [command])[0]?.exit;
      await this.#assertions.afterStep();
      if (how !== 0)
        throw new Error(`init ${command[0]}: ${typeof how === "number" ? `exit code ${how}` : how}`);
      if (i + 1 === launch.prepared) await keepPrepared(directory, given);
    }
    if (this.#options.volatile) await syncDirectory(directory);
    // Syncs mean nothing on a disk that has lost its power.
    this.#unfinished = life.expected;
  }

  async #showProject(life: Life): Promise<void> {
    const { launch, cwd } = life.session;
    const { output } = this.#options;
    if (launch.project !== undefined)
      this.#views ??= new ProjectViews(launch.project, { ...this.#options, scratch: `${output}-view` });
    const view = launch.project && (await this.#views?.open(launch, cwd, this.#unfinished));
    if (view) life.session = { ...life.session, view, cwd: view.folder };
  }

  #run(life: Life, commands: readonly (readonly string[])[]): readonly Started[] {
    if (life.expected) throw new Error("it was stopped");
    const log = fs.openSync(this.#options.log, "a");
    try {
      life.commands = commands.map((command) => startCommand(this.#options.host, life.session, command, log));
      return life.commands;
    } finally {
      fs.closeSync(log);
    }
  }

  /** Called before processes end, when /proc still has their times. */
  #countCpu(life: Life): void {
    const more = Math.max(0, cpuSeconds(this.pids()) - life.counted);
    life.counted += more;
    countServerCpu(more);
  }

  /** One of its commands has ended, or could not be started. */
  #failed(life: Life, how: number | string): void {
    if (!life.expected) void this.#end(life, how);
  }

  /** Kills the remaining processes. `how` is given if the node ended by itself. */
  #end(life: Life, how?: number | string, tookEffect?: TookEffect): Promise<number> {
    const { mark, processes } = this.#options.host;
    life.ending ??= (async () => {
      noteSharedMemory(directoryOf(mark), () => processes.pids());
      // One that is only being started may not have joined the others yet.
      await Promise.all(life.commands.map(({ running }) => running));
      this.#countCpu(life);
      const killing = processes.kill();
      // They are signalled by now, and run no more code. Freeing their memory may take much longer.
      tookEffect?.();
      const killed = await killing;
      for (const { child } of life.commands) child.kill("SIGKILL");
      await Promise.all([life.booted, ...life.commands.map(({ exit }) => exit)]);
      life.session.view?.close();
      this.#assertions.stopFollowing();
      this.#life = undefined;
      if (how !== undefined) this.#options.ended(how);
      return killed;
    })();
    return life.ending;
  }
}
