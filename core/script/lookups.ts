/**
 * The requests for who leads, by a script and by the faults that aim at a role themselves. Such a request waits for a node
 * that hangs, and the store's timers run meanwhile. A step that is sent much later for that reason meets another store than
 * the script says, such as one whose lease has expired, or whose fault is over.
 */
import type { Cluster } from "../cluster.ts";
import { faultCall } from "../history/fault-call.ts";
import { type Nanos, NEMESIS, type NodeId, type Op } from "../history/op.ts";
import { SECOND, seconds } from "../runtime/runtime.ts";
import { lengthOf, union } from "../timeline/periods.ts";

/** More than the lookup of a real or an attached cluster takes to give up on a node. */
const TOLERATED: Nanos = 3 * SECOND;
/** A shorter delay is the usual latency of a lookup. */
const NOTICED: Nanos = SECOND / 2;

const SLOW_NODE =
  "a node was slow to say whether it leads (name the step's node, or a role that an earlier step has kept with as)";
const ELECTION = "the run was waiting for a leader";

interface Wait {
  readonly from: Nanos;
  readonly until: Nanos;
  /** Whether no node led meanwhile. */
  readonly isElection: boolean;
  /** Whether it ended with a leader. Otherwise the step had to wait for an election anyway. */
  readonly hasLeader?: boolean;
}

/** A fault that has ended by its duration. */
export interface Expiry {
  readonly fault: string;
  readonly time: Nanos;
}

export interface Delay {
  readonly why: string;
  /** False if the step counts nevertheless, since a role is meant to wait for an election. */
  readonly isMissed: boolean;
}

export class Lookups {
  readonly #cluster: Cluster<unknown>;
  readonly #now: () => Nanos;
  readonly #waits: Wait[] = [];
  /** Whether a fault is starting, and has yet to ask. Its later lookups only watch its effect. */
  #isAiming = false;

  constructor(cluster: Cluster<unknown>, now: () => Nanos) {
    this.#cluster = cluster;
    this.#now = now;
  }

  async leaders(): Promise<readonly NodeId[]> {
    const cluster = this.#cluster;
    const [from, vacancies] = [this.#now(), cluster.search?.vacancies];
    const leaders = await cluster.leaders();
    this.#note(from, cluster.search?.vacancies !== vacancies, leaders.length > 0);
    return leaders;
  }

  /** The same for a fault. */
  leadersForFault(): Promise<readonly NodeId[]> {
    if (!this.#isAiming) return this.#cluster.leaders();
    this.#isAiming = false;
    return this.leaders();
  }

  /** To be called with each event of the history. */
  record({ process, type, f }: Op): void {
    if (process === NEMESIS) this.#isAiming = type === "invoke" && faultCall(f).verb === "start";
  }

  /** Says that the search for a role has lasted from that time until now, with all its lookups and pauses. */
  noteSearch(from: Nanos): void {
    this.#note(from, true);
  }

  #note(from: Nanos, isElection: boolean, hasLeader = false): void {
    const until = this.#now();
    if (until - from > NOTICED) this.#waits.push({ from, until, isElection, hasLeader });
  }

  /** When a fault knew its victims, given the times of its start. */
  aimedAt(invoked: Nanos, completed: Nanos): Nanos {
    return this.#waits.find(({ from, until }) => invoked <= from && until <= completed)?.until ?? invoked;
  }

  /**
   * What has delayed a step that was due at that time, and was to meet the faults that have since `expired`. Only an entry
   * of a schedule can be delayed by an election. Undefined unless the delay matters.
   */
  delayOf(due: Nanos, isScheduled: boolean, expired: readonly Expiry[]): Delay | undefined {
    const waits = this.#waits
      .map((wait) => ({ ...wait, from: Math.max(wait.from, due) }))
      .filter(({ from, until, isElection }) => until - from > NOTICED && (isScheduled || !isElection));
    const delays = waits.flatMap(({ from, until, isElection }) => {
      const over = expired.find(({ time }) => from < time && time <= until);
      if (over === undefined && until - from <= TOLERATED) return [];
      const late = `${seconds(until - from, 1)} late${over ? `, after the end of the ${over.fault}` : ""}`;
      const why = `it was ${late}, since ${isElection ? ELECTION : SLOW_NODE}`;
      return { why, isMissed: over !== undefined || !isElection };
    });
    const total = lengthOf(union(waits.filter(({ isElection, hasLeader }) => hasLeader && !isElection)));
    if (total > TOLERATED)
      delays.push({ why: `it was ${seconds(total, 1)} late, since ${SLOW_NODE}`, isMissed: true });
    return delays.find(({ isMissed }) => isMissed) ?? delays.at(-1);
  }
}
