/**
 * The fault `slow-commit`. A held commit shows a bug only if it is overtaken: a later write commits, and a read follows,
 * while the hold lasts. Holds at random seldom are, since they also catch the later writes, and soon all clients wait
 * for locks. So by default the fault holds one commit of each statement at a time, and waits for a later write.
 */
import type { WireCall, WireReply } from "../../core/cluster/traffic/traffic.ts";
import type { ClusterEvent } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND, type Runtime } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { logUniform } from "../network/connection.ts";
import { drawTarget, namesNodes } from "../targets.ts";
import { type Actor, callFault } from "./calls.ts";

export const SLOW_COMMIT = "slow-commit";
/** The bounds on a drawn delay. It lets other writes and a poll pass, and mostly stays below the callers' timeouts. */
const COMMIT_MS = [100, 1_500] as const;
/** A drawn delay counts from the commit of a later write, for which the hold waits so long at most. */
const OVERTAKING_MS = 500;
/** The bounds on the pause after a hold, in which the writers that have waited for its locks get through. */
const REST_MS = [50, 200] as const;
/** How long a heal waits for the reply that proves a commit, in milliseconds. */
const REPLY_MS = 200;
/** A hold begins only while there are fewer others. A statement's first hold has more room, so that rare ones get a turn. */
const MOST_HOLDS = { first: 4, later: 2 };
/** A relay may also claim its rows with a write that returns them. */
const READS = /^(select|with|(update|delete)\b.*\breturning)\b/is;

interface Hold {
  readonly server: NodeId;
  readonly statement: string;
  /** Whether a write that was sent after the held one has committed. */
  hasLaterWrite?: boolean;
  /** When a read that was sent after that commit was served. */
  readAt?: Nanos;
  onLaterWrite(): void;
  release(): void;
}

/** A bare COMMIT is named after the last statement of its transaction. */
function statementOf({ operation, previousOperation }: WireCall): string {
  return /^(commit|end)\b/i.test(operation) ? `${previousOperation}; ${operation}` : operation;
}

/** Whether the reply is neither an error, nor a rollback, nor a count of no rows. */
function mayHaveWritten({ isError, text }: WireReply): boolean {
  return !isError && !/^(ROLLBACK|(INSERT 0|[A-Z]+) 0(?! \d))/.test(text);
}

/** The holds of one injection. */
class SlowCommits implements Actor {
  readonly #value: Fields;
  readonly #runtime: Runtime;
  /** The holds that are not released yet, or still await the reply that proves their commit. */
  readonly #holds = new Set<Hold>();
  /** For each statement that was held, when it may be held again. */
  readonly #restsUntil = new Map<string, Nanos>();

  constructor(value: Fields, runtime: Runtime) {
    this.#value = value;
    this.#runtime = runtime;
  }

  observe(call: WireCall): void {
    const earlier = [...this.#holds].filter(({ server }) => server === call.to);
    if (earlier.length === 0 || call.isRoutine) return;
    const { clock } = this.#runtime;
    if (call.holdCommit !== undefined)
      call.onReply((reply) => {
        for (const hold of mayHaveWritten(reply) ? earlier : []) {
          // The reply of a function does not say whether it has written, so only the held function itself counts.
          if (/^(SELECT|CALL)/.test(reply.text) && hold.statement !== statementOf(call)) continue;
          if (!hold.hasLaterWrite) hold.onLaterWrite();
          hold.hasLaterWrite = true;
        }
      });
    if (!READS.test(call.operation)) return;
    const passed = earlier.filter(({ hasLaterWrite }) => hasLaterWrite);
    call.onReply(({ isError }) => {
      for (const hold of isError ? [] : passed) hold.readAt ??= clock.monotonic();
    });
  }

  /** Only a reply shows that the transaction which has waited did commit, so the hit is recorded with that reply. */
  act(call: WireCall, random: Random, record: (hit: Fields) => void): void {
    const statement = statementOf(call);
    if (!this.#selects(statement, random)) return;
    const [value, runtime] = [this.#value, this.#runtime];
    const { clock } = runtime;
    const delayMs = Number(value.delayMs ?? logUniform(random, ...COMMIT_MS));
    const waitsForWrite = value.delayMs === undefined;
    const longestMs = waitsForWrite ? Math.min(COMMIT_MS[1], OVERTAKING_MS + delayMs) : delayMs;
    const held = call.holdCommit?.();
    const since = clock.monotonic();
    let releasedAt: Nanos | undefined;
    /** Returns for how long a write was held. */
    const release = (): Nanos => {
      for (const timer of timers) timer.cancel();
      const waited = held?.() ?? 0;
      const rest = waited > 0 ? logUniform(random.fork("rest"), ...REST_MS) * MILLISECOND : 0;
      if (releasedAt === undefined) this.#restsUntil.set(statement, clock.monotonic() + rest);
      releasedAt ??= clock.monotonic();
      if (waited === 0) this.#holds.delete(hold);
      return waited;
    };
    const releaseIn = (ms: number) => runtime.timer(Math.round(ms * MILLISECOND), release);
    const timers = [releaseIn(longestMs)];
    const onLaterWrite = (): void => {
      if (waitsForWrite && releasedAt === undefined) timers.push(releaseIn(delayMs));
    };
    const hold: Hold = { server: call.to, statement, release, onLaterWrite };
    this.#holds.add(hold);
    this.#restsUntil.set(statement, Infinity);
    call.onReply(({ isError, text }) => {
      const waited = release();
      const heldMs = Math.round(waited / MILLISECOND);
      this.#holds.delete(hold);
      if (heldMs === 0 || isError || text === "ROLLBACK") return;
      const until = releasedAt as Nanos;
      record({
        action: SLOW_COMMIT,
        // A script repeats the hold with this delay, so it includes the wait for a later write.
        delayMs: waitsForWrite ? Math.round((until - since) / MILLISECOND) : delayMs,
        heldMs,
        isOvertaken: (hold.readAt ?? Infinity) <= until,
      });
    });
  }

  async heal(): Promise<void> {
    for (const hold of [...this.#holds]) hold.release();
    for (let ms = 0; ms < REPLY_MS && this.#holds.size > 0; ms += 5)
      await wait(this.#runtime, 5 * MILLISECOND);
  }

  #selects(statement: string, random: Random): boolean {
    const { nth, chance } = this.#value;
    if (nth !== undefined) return true;
    if (chance !== undefined) return random.fork("chance").chance(Number(chance));
    const restsUntil = this.#restsUntil.get(statement);
    // A hold whose connection was lost gets no reply, so only the statements that are not released count.
    const holds = [...this.#restsUntil.values()].filter((until) => until === Infinity).length;
    if (restsUntil === undefined) return holds < MOST_HOLDS.first;
    return holds < MOST_HOLDS.later && restsUntil <= this.#runtime.clock.monotonic();
  }
}

export const slowCommit: Fault = {
  ...callFault({
    name: SLOW_COMMIT,
    summary: "holds SQL writes before their commit, with their ids and locks, while other connections go on",
    colour: "#c47f17",
    draw: (random, options) => ({
      target: namesNodes(options) ? drawTarget(random, options, ["all"]) : "all",
    }),
    counts: ({ holdCommit }) => holdCommit !== undefined,
    obstacle:
      "its calls are encrypted, or commit no writes to PostgreSQL or MariaDB; switch TLS off, or leave it out",
    open: (value, runtime) => new SlowCommits(value, runtime),
  }),
  isOptIn: true,
};

/** How many held commits a later write and a read have overtaken. The history lacks the hits of the last injection. */
export function overtakenCommitsIn(trace: readonly ClusterEvent[]): number {
  return trace.filter(({ kind, detail }) => kind === "fault-call" && detail.isOvertaken === true).length;
}
