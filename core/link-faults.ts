/** Link faults in force, and which connections, requests and replies they hit: the same on every backend. */
import type { LinkFault, Turn } from "./cluster.ts";
import type { Nanos } from "./history/op.ts";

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

/** A fault in force on some links, and what it has done on them. */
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

  /** Counts a request or a reply on one of its links. Returns how late it makes it; Infinity if it is lost. */
  aimAt(turn: Turn): Nanos {
    const { aim } = this.fault;
    if (aim?.at !== turn) return 0;
    this.#turns++;
    if (aim.nth?.includes(this.#turns) === false) return 0;
    this.count(aim.delay === undefined ? "resets" : "delayed");
    return aim.delay ?? Infinity;
  }
}

/** How late the faults of a link make a request or a reply that is sent now. */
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

/** Whether one of them makes requests or replies late. When none does any more, those that wait are released. */
export function isDelaying(faults: readonly ActiveFault[]): boolean {
  return faults.some(({ fault }) => fault.aim?.delay !== undefined);
}
