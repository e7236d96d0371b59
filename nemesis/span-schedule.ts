/**
 * When a span fault starts and heals: gap, start, span, heal, gap, … Round k draws from the fault's own stream k,
 * whatever else happens.
 *
 * Gaps are exponential, so one may outlast the load. Until the fault has taken effect once, such a gap is wrapped
 * around into the time that is left: a requested fault is always injected. Beyond the planned end of the load, gaps are
 * short, since the runner is waiting for the fault.
 *
 * A span's length counts from the moment at which the fault has taken effect, so a slow injection does not shorten it.
 */
import type { FaultOptions } from "../core/fault.ts";
import type { Context, OpGenerator, Step } from "../core/generator/generator.ts";
import { fields } from "../core/history/fault-spans.ts";
import { type Call, type Json, type Nanos, NEMESIS, type Op } from "../core/history/op.ts";
import type { Random } from "../core/runtime/random.ts";
import { MILLISECOND, SECOND } from "../core/runtime/runtime.ts";
import { timeToTakeEffect } from "../core/timeline/in-force.ts";

/** A load must be longer than this to get a fault. In a shorter one, clients would hardly notice it. */
const NO_ROOM: Nanos = SECOND;

/** The longest gap after the planned end of the load. */
const OVERTIME_GAP: Nanos = SECOND;

export interface Spans {
  readonly name: string;
  /** The mean length of its spans, relative to the plan's; 1 by default. */
  readonly stretch?: number;
  /**
   * Draws what one injection does, in terms that do not depend on the run, such as "isolate a leader". `begin` gets it
   * as `value`.
   */
  draw(random: Random, options: FaultOptions): { readonly [field: string]: Json };
  /** Returns the time that is added to the usual length of a span that starts with this value. */
  leastLength?(value: { readonly [field: string]: Json }, random: Random, options: FaultOptions): Nanos;
}

export function spanSchedule(spans: Spans, options: FaultOptions): OpGenerator {
  const { from = 0, round = 0 } = options.load ?? {};
  // An injection draws its victims by its number, so a later round of the run begins with another.
  const first = startOf(spans, options, round, round === 0 ? 0 : from);
  return new SpanSchedule(spans, options, first, false).withinLoad(from);
}

/** The next step and its time. It is drawn once, since `next` may be called at any time. */
interface Turn {
  readonly round: number;
  /** When the previous step was invoked. */
  readonly since: Nanos;
  readonly due: Nanos;
  readonly call: Call;
}

function meanLength({ stretch = 1 }: Spans, { span }: FaultOptions): Nanos {
  return span * stretch;
}

function startOf(spans: Spans, options: FaultOptions, round: number, since: Nanos): Turn {
  const random = options.random.fork(round);
  const gap = random.fork("gap").exponential(Math.max(0, options.interval - meanLength(spans, options)));
  const value = { ...spans.draw(random.fork("draw"), options), round };
  return {
    round,
    since,
    due: Math.round(since + (MILLISECOND + gap)),
    call: { f: `start-${spans.name}`, value },
  };
}

function healOf(spans: Spans, options: FaultOptions, { round, call }: Turn, since: Nanos): Turn {
  const random = options.random.fork(round);
  const least = spans.leastLength?.(fields(call.value), random.fork("least"), options) ?? 0;
  const length =
    Math.max(least, options.leastSpan ?? 0) + random.fork("length").exponential(meanLength(spans, options));
  const due = Math.min(Math.round(since + MILLISECOND + length), since + (options.mostSpan ?? Infinity));
  return { round, since, due, call: { f: `heal-${spans.name}`, value: null } };
}

/** Moves a start that is due after the planned end of the load close to that end. */
function hurried({ since, due, call }: Turn, { load }: FaultOptions): Nanos {
  if (!load?.hasOvertime || call.value === null || due <= load.until) return due;
  return Math.min(due, Math.max(since, load.until) + MILLISECOND + (due % OVERTIME_GAP));
}

class SpanSchedule implements OpGenerator {
  readonly #spans: Spans;
  readonly #options: FaultOptions;
  readonly #turn: Turn;
  readonly #tookEffect: boolean;
  readonly due: Nanos;

  constructor(spans: Spans, options: FaultOptions, turn: Turn, tookEffect: boolean) {
    this.#spans = spans;
    this.#options = options;
    this.#turn = turn;
    this.#tookEffect = tookEffect;
    this.due = hurried(turn, options);
  }

  next({ time, free }: Context): Step {
    if (time < this.due) return { kind: "wait", until: this.due, rest: this };
    // The nemesis has the lowest thread number, hence comes first when it is free.
    if (free[0] !== NEMESIS) return { kind: "wait", rest: this };
    const { round, call } = this.#turn;
    const after =
      call.value === null
        ? startOf(this.#spans, this.#options, round + 1, time)
        : healOf(this.#spans, this.#options, this.#turn, time);
    return { kind: "op", at: time, thread: NEMESIS, call, rest: this.#with(after) };
  }

  update({ time }: Context, { process, type, f, value }: Op): OpGenerator {
    if (process !== NEMESIS || type === "invoke") return this;
    const { hits = 0, nodes, waitedMs } = fields(value);
    const { name } = this.#spans;
    if (f === `heal-${name}` && type === "ok" && !this.#tookEffect)
      return hits === 0 ? this.withinLoad(time) : this.#with(this.#turn, true);
    if (f !== `start-${name}`) return this;
    const missed = type !== "ok" || (Array.isArray(nodes) && nodes.length === 0);
    if (missed && waitedMs === undefined) return this.#tookEffect ? this : this.withinLoad(time);
    const { since, due } = this.#turn;
    const waited = Number(waitedMs ?? 0) * MILLISECOND;
    const delay = Math.max(waited, timeToTakeEffect(name, value, time - since));
    // The longest span is a guarantee, and the fault may have been in force for most of its injection.
    const latest = since + waited + (this.#options.mostSpan ?? Infinity);
    return delay === 0 ? this : this.#with({ ...this.#turn, due: Math.min(due + delay, latest) });
  }

  /** The same schedule, but due early enough for the least span, or for clients to notice, if `now` allows. */
  withinLoad(now: Nanos): SpanSchedule {
    const { load, span, leastSpan = 0 } = this.#options;
    if (load === undefined || load.until - load.from <= NO_ROOM) return this;
    const whole = leastSpan < load.until - now ? leastSpan : 0;
    const latest = Math.round(load.until - Math.max(whole, Math.min(span, (load.until - load.from) / 4)));
    if (this.#turn.due <= latest || now >= latest) return this;
    // The delay is never 0: a refused start takes no time, and would be retried forever.
    return this.#with({ ...this.#turn, due: now + Math.max(1, (this.#turn.due - latest) % (latest - now)) });
  }

  #with(turn: Turn, tookEffect = this.#tookEffect): SpanSchedule {
    return new SpanSchedule(this.#spans, this.#options, turn, tookEffect);
  }
}
