/** What the programmed store does. A behaviour whose field is left out never occurs. */
export interface Program {
  /** How long each request takes, and how long a new connection takes to open. */
  readonly latencyMs: number;
  readonly connectMs?: number;
  /** One in so many requests takes `stallMs` longer. */
  readonly stallEvery?: number;
  readonly stallMs?: number;
  /** One in so many requests is rejected. */
  readonly rejectEvery?: number;
  /** The requests a second that the cluster can serve. Further requests wait in a queue. */
  readonly capacity?: number;
  /** For each death of a leader in turn, the time until the next leader serves. */
  readonly failoversMs?: readonly number[];
  /** What becomes of a request during a failover. */
  readonly withoutLeader?: "refuses" | "holds" | "drops";
  /** While a node is down, responses leave only at these intervals, as if each waited for a slow disk. */
  readonly flushEveryMs?: number;
  /** If set, no node reports an election. At most, a probe finds the first leader. */
  readonly silence?: "probed" | "total";
  /** How long a restarted node holds its requests. */
  readonly restartMs?: number;
  /** The times between two needless elections, and between two needless suspicions. Neither disturbs a client. */
  readonly electionEveryMs?: number;
  readonly suspicionEveryMs?: number;
  /** One in so many increments of the counter is applied twice. */
  readonly duplicateEvery?: number;
  /** At these intervals, the next lease that is renewed is lost instead. */
  readonly leaseLossEveryMs?: number;
  /** How long a lease outlives its TTL. */
  readonly overstayMs?: number;
  /** The time from the response to a write until its watch events. One in `slowWatchEvery` revisions takes `slowWatchMs`. */
  readonly watchLagMs?: number;
  readonly slowWatchEvery?: number;
  readonly slowWatchMs?: number;
  /** At these intervals, the next new watch that asks for no past revision is ended as if its revisions had been compacted. */
  readonly compactionEveryMs?: number;
  /** One in so many watch events is wrong in this way. */
  readonly watchErrorEvery?: number;
  readonly watchError?: "missing" | "repeated";
  /** What is different while a node is down. */
  readonly whileDown?: Partial<Program>;
  /** What is different in every second run. */
  readonly withOddSeeds?: Partial<Program>;
}

export function isNth(count: number, every: number | undefined): boolean {
  return every !== undefined && count % every === 0;
}
