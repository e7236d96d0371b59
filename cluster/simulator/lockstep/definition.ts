/** What a system says to run its real server inside the simulator, in lock-step. */
import type { Plan } from "../../../core/plan.ts";
import type { SystemBase } from "../../../core/system.ts";
import type { Command, RealSystem } from "../../services/program.ts";

export interface LockstepSystem<Options = unknown>
  extends SystemBase<Options>,
    Pick<RealSystem<Options>, "install" | "logs" | "ports"> {
  /**
   * Returns the installed server, such as Redis, that each node runs in the simulator. The server runs in lock-step,
   * which means that the simulator controls its clock and decides when it runs. The node listens on the first of
   * `ports`, and cannot connect to other nodes. Faultline calls this function for every run, and also beforehand to
   * check the plan, so the function must have no side effects. Throw UsageError to refuse the options or the number of
   * nodes.
   */
  lockstep?(options: Options, nodes: number): Server;
  /**
   * Returns true if the nodes have to connect to each other, given these options and this number of nodes. A server
   * from `lockstep` cannot connect to other nodes, so the simulator then runs the system's `program` instead.
   */
  hasPeers?(options: Options, nodes: number): boolean;
  /** Imports what its clients would import on first use: a simulated run cannot wait for a real file. */
  loadDrivers?(): Promise<unknown>;
}

/**
 * A real server that runs in lock-step with the simulator: an installed program that is linked with glibc. It runs in
 * the node's directory, which survives a kill.
 */
export interface Server {
  /** A path, or a name on the PATH. It has to stay in the foreground. */
  readonly program: string;
  args(plan: Plan): Command;
  /** The Unix socket that it listens on, by its path in the node's directory. */
  readonly socket: string;
  /** Whether it forks a process for each connection. */
  readonly forks?: boolean;
  /**
   * The number of seconds for which a TCP connection may be idle before the server sends keep-alive probes. The server
   * sends up to ten probes, a second apart. By default, it sends none.
   */
  readonly keepAliveSeconds?: number;
  /** The signal that shuts it down; SIGTERM by default. */
  readonly stopSignal?: NodeJS.Signals;
  /** What the node's directory holds at first; nothing by default. */
  readonly template?: Template;
  /** Makes the filter of one connection. `directory` is the path under which Faultline reaches the node's directory. */
  filter?(directory: string): Filter;
}

/** A directory that is built once and cached. */
export interface Template {
  /** What the directory holds when `build` begins. Templates that differ only in their last steps share it. */
  readonly base?: Template;
  /** Everything that the content depends on, besides the server's program. */
  key(): readonly string[];
  /** True if the key cannot name everything. Then only the process that built the template uses it. */
  readonly isTransient?: boolean;
  /** Rejects with UsageError. */
  build(builder: TemplateBuilder): Promise<void>;
}

/** Runs programs in the template's directory, in real time, but with a fixed wall clock and seeded randomness. */
export interface TemplateBuilder {
  /** The server's file, and the template's directory as these programs see it. */
  readonly program: string;
  readonly directory: string;
  /**
   * Runs a command. Unless it exits with 0, this rejects with a UsageError that calls it `what` and quotes its output.
   */
  run(what: string, command: Command, input?: string): Promise<void>;
  /**
   * Makes the server's socket reachable for this user at a TCP port of 127.0.0.1, until `use` has settled. `env` gives
   * a Node program the same fixed date, and seeded randomness.
   */
  forward(use: (port: number, env: NodeJS.ProcessEnv) => Promise<void>): Promise<void>;
}

/** Keeps nondeterministic commands and replies out of one connection. */
export interface Filter {
  /**
   * Gets the client's bytes in arbitrary pieces, and returns the name of a command among them that has to be refused.
   */
  request(bytes: Buffer): string | undefined;
  /** Masks the server's bytes, which end with a whole reply. */
  response?(bytes: Buffer): Buffer;
  /** How the server probes this connection after the requests so far, in seconds. It overrides `keepAliveSeconds`. */
  keepAlive?(): {
    readonly idle: number;
    readonly interval: number;
    readonly count: number;
    /** TCP_USER_TIMEOUT; 0 for none. */
    readonly userTimeout?: number;
  };
}
