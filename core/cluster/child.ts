/** A program of the tester's that is spoken to in lines: a process, or a guest of the simulator. */

import type { ClientContext } from "../system.ts";
import type { Transport } from "./traffic/transport.ts";

export interface ChildSettings {
  readonly command: readonly string[];
  readonly cwd: string | undefined;
  readonly env: { readonly [name: string]: string };
}

export interface ChildHandlers {
  line(text: string): void;
  /** `how` goes on from the program's name: "exited with status 1". No line follows. */
  ended(how: string): void;
}

export interface Child {
  /** The end of what it wrote to its standard error. */
  readonly stderr: string;
  send(line: string): void;
  closeInput(): void;
  /** Kills it and its process group. */
  kill(): void;
}

/** Throws UsageError if the program cannot run there. */
export type StartChild = (settings: ChildSettings, handlers: ChildHandlers) => Child;

/** The context of a client in a simulation that can run programs. */
export interface ContextWithGuests extends ClientContext {
  readonly startChild: StartChild;
  /** A cheaper way for plain HTTP requests. */
  readonly transport?: Transport | undefined;
}
