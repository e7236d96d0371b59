/** What a system says to run its real server inside the simulator, in lock-step. */
import type { Plan } from "../../core/plan.ts";
import type { SystemBase } from "../../core/system.ts";
import type { Command, RealSystem } from "../real/definition.ts";

export interface LockstepSystem<Options = unknown>
  extends SystemBase<Options>,
    Pick<RealSystem<Options>, "install" | "logs" | "ports"> {
  /**
   * The server that a node runs. The node listens at the first of `ports`, and cannot reach other nodes. Called for every run, and before it as a
   * check: it must have no side effects. Throws UsageError.
   */
  lockstep?(options: Options, nodes: number): Server;
  /** Imports what its clients would import on first use: a simulated run cannot wait for a real file. */
  loadDrivers?(): Promise<unknown>;
}

/** An installed program that is linked with glibc. It runs in the node's directory, which survives a kill. */
export interface Server {
  /** A path, or a name on the PATH. It has to stay in the foreground. */
  readonly program: string;
  args(plan: Plan): Command;
  /** The Unix socket that it listens on, by its path in the node's directory. */
  readonly socket: string;
  /** Whether it forks a process for each connection. */
  readonly forks?: boolean;
  /** After how much silence it probes a TCP connection, ten times and a second apart; never by default. */
  readonly keepAliveSeconds?: number;
  /** What asks it to shut down; SIGTERM by default. */
  readonly stopSignal?: NodeJS.Signals;
  /** What the node's directory holds at first; nothing by default. */
  readonly template?: Template;
  /** Makes the filter of one connection. */
  filter?(): Filter;
}

/** A directory that is built once and cached. */
export interface Template {
  /** Everything that the content depends on, besides the server's program. */
  key(): readonly string[];
  /** Rejects with UsageError. */
  build(builder: TemplateBuilder): Promise<void>;
}

/** Runs programs in the template's directory, in real time, but with a fixed wall clock and seeded randomness. */
export interface TemplateBuilder {
  /** The server's file, and the template's directory as these programs see it. */
  readonly program: string;
  readonly directory: string;
  /** Rejects with UsageError, which quotes the output, unless the command exits with 0. `what` names it there. */
  run(what: string, command: Command, input?: string): Promise<void>;
  /**
   * Makes the server's socket reachable for this user at a TCP port of 127.0.0.1, until `use` has settled. `env` gives
   * a Node program the same fixed date, and seeded randomness.
   */
  forward(use: (port: number, env: NodeJS.ProcessEnv) => Promise<void>): Promise<void>;
}

/** Keeps what cannot be deterministic out of one connection. */
export interface Filter {
  /** Sees the client's bytes, in any pieces. Returns the name of a command among them that has to be refused. */
  request(bytes: Buffer): string | undefined;
  /** Masks the server's bytes, which end with a whole reply. */
  response?(bytes: Buffer): Buffer;
}
