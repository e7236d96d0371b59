/** Active link faults, and which connections, requests and replies they hit. Every backend shares this logic. */
import type { LinkFault, Turn } from "../core/cluster.ts";
import type { Nanos } from "../core/history/op.ts";

export type LinkEffect =
  | "dropped"
  | "delayed"
  | "duplicated"
  | "reordered"
  | "held"
  | "corrupted"
  | "limited"
  | "refused"
  | "resets";

/** A fault that is active on some links, with the counts of its effects. */
export class ActiveFault {
  readonly fault: LinkFault;
  readonly effects: { [effect: string]: number } = {};
  #turns = 0;

  constructor(fault: LinkFault) {
    this.fault = fault;
  }

  count(effect: LinkEffect, times = 1): void {
    if (times > 0) this.effects[effect] = (this.effects[effect] ?? 0) + times;
  }

  /** Counts a request or a reply on one of the fault's links. Returns its delay; Infinity if it is lost. */
  aimAt(turn: Turn): Nanos {
    const { aim } = this.fault;
    if (aim?.at !== turn) return 0;
    this.#turns++;
    if (aim.nth?.includes(this.#turns) === false) return 0;
    this.count(aim.delay === undefined ? "resets" : "delayed");
    return aim.delay ?? Infinity;
  }
}

/** The delay that a link's faults add to a request or a reply that is sent now. */
export function aimAt(faults: readonly ActiveFault[], turn: Turn): Nanos | "lost" {
  const delay = faults.reduce((sum, active) => sum + active.aimAt(turn), 0);
  return delay === Infinity ? "lost" : delay;
}

/** Whether the faults of a link refuse the connection that is opened now. */
export function refuses(faults: readonly ActiveFault[]): boolean {
  const refusing = faults.filter(({ fault }) => fault.refuse === true);
  for (const active of refusing) active.count("refused");
  return refusing.length > 0;
}

/**
 * Whether one of the faults delays requests or replies. When the last such fault is healed, the waiting ones are
 * released.
 */
export function isDelaying(faults: readonly ActiveFault[]): boolean {
  return faults.some(({ fault }) => fault.aim?.delay !== undefined);
}
