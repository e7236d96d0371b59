/** The processes of one incarnation of a node, and the signals between them. */

import { signals } from "../../files/constants.ts";
import type { LoopRuntime } from "../event-loop.ts";
import type { Guest, GuestHandlers, GuestProgram } from "../guest.ts";
import type { PipeEnd } from "./pipe.ts";

/** What a child has from its parent. */
export interface Parentage {
  readonly parent: Guest;
  /** Whether it leads its own process group. */
  readonly isDetached: boolean;
  /** By descriptor. Output that goes to no pipe goes to the child's handlers. */
  readonly pipes: readonly (PipeEnd | undefined)[];
}

export type Start = (runtime: LoopRuntime, program: GuestProgram, handlers: GuestHandlers) => Guest;

interface Entry {
  readonly guest: Guest;
  readonly group: number;
}

const IGNORED_SIGNALS = ["SIGCHLD", "SIGCONT", "SIGPIPE", "SIGURG", "SIGWINCH", "SIGUSR1"];

export class ProcessTable {
  readonly #runtime: LoopRuntime;
  readonly #start: Start;
  readonly #entries = new Map<number, Entry>();
  #nextPid: number;
  #drained: (() => void) | undefined;

  constructor(runtime: LoopRuntime, start: Start) {
    this.#runtime = runtime;
    this.#start = start;
    this.#nextPid = 100 + runtime.random.fork("pid").below(30_000);
  }

  newPid(): number {
    return this.#nextPid++;
  }

  add(guest: Guest): void {
    const { pid } = guest.process;
    const { parentage } = guest;
    const inherited = parentage?.isDetached === false ? this.#groupOf(parentage.parent) : undefined;
    for (const [other, entry] of this.#entries) if (!exists(entry)) this.#entries.delete(other);
    this.#entries.set(pid, { guest, group: inherited ?? pid });
  }

  /** A child has its node's timers, and so pauses and ends with it, but random numbers of its own. */
  spawn(program: GuestProgram, handlers: GuestHandlers): Guest {
    const runtime = this.#runtime;
    const own: LoopRuntime = {
      node: runtime.node,
      network: runtime.network,
      clock: runtime.clock,
      random: runtime.random.fork("child").fork(this.#nextPid),
      timer: (delay, body) => runtime.timer(delay, body),
      defer: (body) => runtime.defer(body),
      trace: (kind, detail) => runtime.trace(kind, detail),
    };
    return this.#start(own, program, {
      ...handlers,
      ended: (end) => {
        handlers.ended(end);
        this.#checkDrained();
      },
    });
  }

  /** Signals the processes outside the groups of `leaders`, and calls `done` when no process is left. */
  drain(leaders: readonly Guest[], signal: string, done: () => void): void {
    for (const { guest, group } of this.#entries.values())
      if (!leaders.some(({ process }) => process.pid === group)) guest.signal(signal);
    this.#drained = done;
    this.#checkDrained();
  }

  /** Its parent has learnt of its end. */
  reap(pid: number): void {
    this.#entries.delete(pid);
  }

  /** Whom `kill(pid)` of `sender` reaches. 0 and negative numbers name process groups. */
  find(sender: Guest, pid: number): Guest[] {
    const group = pid === 0 ? this.#groupOf(sender) : -pid;
    const matches = ([own, entry]: [number, Entry]): boolean => own === pid || entry.group === group;
    return [...this.#entries]
      .filter((each) => matches(each) && exists(each[1]))
      .map(([, { guest }]) => guest);
  }

  #checkDrained(): void {
    if (![...this.#entries.values()].some(({ guest }) => guest.alive)) this.#drained?.();
  }

  #groupOf(guest: Guest): number | undefined {
    return this.#entries.get(guest.process.pid)?.group;
  }
}

/** A child that has ended is a zombie until it is reaped. */
function exists({ guest }: Entry): boolean {
  return guest.alive || guest.parentage?.parent.alive === true;
}

/** Whether a signal ends a process that has no handler for it. */
export function terminates(signal: string): boolean {
  return !IGNORED_SIGNALS.includes(signal);
}

export function signalName(signal: string | number): string | undefined {
  return Object.entries(signals).find((entry) => entry.includes(signal))?.[0];
}

/** A signal that ends its target does so at once. */
export function sendSignal(sender: Guest, target: Guest, name: string): void {
  if (name === "SIGSTOP") sender.refuse("SIGSTOP", "use the fault pause");
  if (!sender.alive) return;
  if (name !== "SIGKILL" && (target.process.listenerCount(name) > 0 || !terminates(name)))
    target.signal(name);
  else target.terminate(name);
}
