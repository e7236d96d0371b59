/** What a system says to run its real server inside the simulator, in lock-step. */
import type { SystemBase } from "../../core/system.ts";
import type { Command, RealSystem } from "../real/definition.ts";

export interface LockstepSystem<Options = unknown>
  extends SystemBase<Options>,
    Pick<RealSystem<Options>, "install" | "logs"> {
  readonly lockstep?: Lockstep<Options>;
}

export interface Lockstep<Options = unknown> {
  /** The TCP port of the node on the simulated network. */
  readonly port: number;
  /** Called for every run, and before it as a check: it must have no side effects. Throws UsageError. */
  server(options: Options): Server;
}

/** An installed program that is linked with glibc. It runs in the node's directory, which survives a kill. */
export interface Server {
  /** Stays in the foreground. */
  readonly command: Command;
  /** The Unix socket that the command listens on, by its path in the node's directory. */
  readonly socket: string;
  /** Whether it forks a process for each connection. */
  readonly forks?: boolean;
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
  readonly key: readonly string[];
  /** Rejects with UsageError. */
  build(builder: TemplateBuilder): Promise<void>;
}

/** Runs programs in the template's directory, in real time, but with a fixed wall clock and seeded randomness. */
export interface TemplateBuilder {
  /** Rejects with UsageError, which quotes the output, unless the command exits with 0. `what` names it there. */
  run(what: string, command: Command, input?: string): Promise<void>;
  /** Makes the server's socket reachable for this user at a TCP port of 127.0.0.1, until `use` has settled. */
  forward(use: (port: number) => Promise<void>): Promise<void>;
}

/** Keeps what cannot be deterministic out of one connection. */
export interface Filter {
  /** Sees the client's bytes, in any pieces. Returns the name of a command among them that has to be refused. */
  request(bytes: Buffer): string | undefined;
  /** Masks the server's bytes, which end with a whole reply. */
  response?(bytes: Buffer): Buffer;
}
