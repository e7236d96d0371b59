/**
 * Puts repetitions into a load. A request whose outcome is unknown is repeated, and so is a share of the acknowledged
 * ones, since a store cannot tell that its reply has arrived. Any thread may send the repetition, so it often goes to
 * another node. It follows at once or up to seconds later, so that a failover or a restart can come in between.
 * A few requests are instead repeated shortly before the store may forget their ids.
 */
import { contentOf, REPEAT } from "../../checkers/repeats/requests.ts";
import type { Context, OpGenerator, Step } from "../../core/generator/generator.ts";
import { Wrapper } from "../../core/generator/wrappers.ts";
import {
  type Call,
  type Nanos,
  NEMESIS,
  type Op,
  type Process,
  type Signature,
} from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";

const SHARE_AT_ONCE = 0.35;
const SHORTEST_DELAY: Nanos = 50 * MILLISECOND;
const MOST_ATTEMPTS = 4;
/** No further request is chosen while so many wait for their repetition. */
const MOST_WAITING = 32;
/** So many further requests wait for a late repetition. */
const MOST_LATE = 4;
/**
 * When repetitions begin, as shares of the time for which the store must remember an id. Few are late, because an attempt
 * that ends after that time may be applied again.
 */
const USUAL_UNTIL = 0.5;
/** Late repetitions are a `step` apart, so that a wrong result can be traced to one of them. */
const LATE = { from: 0.8, step: 0.04, until: 0.95 };

export interface RepeatSettings {
  /** The functions whose calls are repeated. */
  readonly functions: readonly string[];
  /** The share of the acknowledged requests that are repeated. */
  readonly share: number;
  /** How long after its first attempt the store must know a request. */
  readonly remembered: Nanos;
}

interface Request {
  readonly call: Call;
  readonly content: string;
  readonly began: Nanos;
  /** How many calls with the same content have followed it. */
  readonly skip: number;
  readonly attempts: number;
}

interface Waiting extends Request {
  /** The repetition begins between these times, or not at all. */
  readonly due: Nanos;
  readonly until: Nanos;
  readonly isLate: boolean;
}

interface Memory {
  readonly running: readonly (Request & { readonly process: Process })[];
  readonly waiting: readonly Waiting[];
  /** The request whose repetition is about to be invoked. */
  readonly starting?: Request;
}

export function withRepeats(load: OpGenerator, settings: RepeatSettings): OpGenerator {
  return new Repeating(load, settings, { running: [], waiting: [] });
}

class Repeating extends Wrapper<Signature, RepeatSettings, Memory> {
  next(context: Context): Step {
    const step = this.inner.next(context);
    const { running, waiting } = this.memory;
    const request = waiting.find(({ due, until }) => due <= context.time && context.time <= until);
    if (step.kind !== "op" || request === undefined) return this.pass(step);
    const { f, key, value } = request.call;
    const repetition = { f, value, ...(request.skip > 0 && { skip: request.skip }) };
    const others = waiting.filter((each) => each !== request);
    // It takes the place of the load's own call, which is drawn again.
    return {
      ...step,
      call: { f: REPEAT, value: repetition, ...(key !== undefined && { key }) },
      rest: this.with(this.inner, { running, waiting: others, starting: request }),
    };
  }

  override update(context: Context, event: Op): OpGenerator {
    const inner = this.inner.update(context, event);
    if (event.process === NEMESIS) return this.with(inner);
    return this.with(inner, event.type === "invoke" ? this.#invoked(event) : this.#completed(event, context));
  }

  #invoked({ f, key, value, process, time }: Op): Memory {
    const { running, waiting, starting } = this.memory;
    if (f === REPEAT && starting !== undefined)
      return { running: [...running, { ...starting, process, attempts: starting.attempts + 1 }], waiting };
    if (!this.settings.functions.includes(f)) return this.memory;
    const content = contentOf(f, key, value);
    const followed = <Each extends Request>(each: Each): Each =>
      each.content === content ? { ...each, skip: each.skip + 1 } : each;
    const call = { f, value, ...(key !== undefined && { key }) };
    return {
      running: [...running.map(followed), { call, content, began: time, skip: 0, attempts: 1, process }],
      waiting: waiting.map(followed),
    };
  }

  #completed({ type, process, index, time }: Op, context: Context): Memory {
    const request = this.memory.running.find((each) => each.process === process);
    if (request === undefined) return this.memory;
    const { share, remembered } = this.settings;
    const running = this.memory.running.filter((each) => each !== request);
    const waiting = this.memory.waiting.filter(({ until }) => time <= until);
    const random = context.random.fork("repeats").fork(index);
    // A repetition that was refused has tested nothing, so it is sent again, perhaps to the leader.
    const isWanted = type === "ok" ? random.chance(share) : type === "info" || request.attempts > 1;
    const after = (part: number): Nanos => request.began + part * remembered;
    const late = waiting.filter(({ isLate }) => isLate).length;
    if (!isWanted && type === "ok" && request.attempts === 1 && late < MOST_LATE) {
      const next = {
        ...request,
        due: after(LATE.from + late * LATE.step),
        until: after(LATE.until),
        isLate: true,
      };
      return { running, waiting: [...waiting, next] };
    }
    const until = after(USUAL_UNTIL);
    const isFull = request.attempts === MOST_ATTEMPTS || waiting.length - late === MOST_WAITING;
    if (!isWanted || until <= time || isFull) return { running, waiting };
    const due = time + delayUpTo(until - time, random);
    return { running, waiting: [...waiting, { ...request, due, until, isLate: false }] };
  }
}

/** Short and long delays are equally likely: from 0.1 s to 1 s as likely as from 1 s to 10 s. */
function delayUpTo(longest: Nanos, random: Random): Nanos {
  if (random.chance(SHARE_AT_ONCE) || longest <= SHORTEST_DELAY) return 0;
  const doublings: Nanos[] = [];
  for (let delay = SHORTEST_DELAY; delay < longest; delay *= 2) doublings.push(delay);
  const from = random.pick(doublings);
  return Math.floor(from + random.next() * (Math.min(2 * from, longest) - from));
}
