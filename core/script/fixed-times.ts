/**
 * What became of each call of a script with fixed times. Nothing waits for these calls, so their history has to tell.
 *
 * Such a script often sends calls that are meant to hang, and a corrected store may let a call hang that a faulty store
 * has served. So a fault may excuse silence (excused-silence.ts), and with it the delay of the thread's next calls.
 */
import { faultCall } from "../history/fault-call.ts";
import { type FaultSpan, faultSpans, fields, tookEffect } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { History, Operation } from "../history/history.ts";
import type { Nanos, Op } from "../history/op.ts";
import { CONCLUDE, type Plan, type ScriptedCall } from "../plan.ts";
import type { MissedStep } from "../result.ts";
import { SECOND, seconds } from "../runtime/runtime.ts";
import { errorOf } from "./damage.ts";
import { excusedSilenceIn, type MayStaySilent } from "./excused-silence.ts";
import { formOf, whyOverlong } from "./functions.ts";
import { playOf } from "./play.ts";
import { hadNoEffect, healFailed, startFailed } from "./reasons.ts";
import { operationsOf } from "./recorded.ts";
import type { Scene } from "./scene.ts";
import { type Attempt, whyUnheard } from "./unheard.ts";

/** Latencies differ between seeds and machines, so only a longer delay counts as a change of the script's order. */
const SLACK: Nanos = SECOND;

/** A call of the script that has completed. */
interface Made {
  readonly position: number;
  readonly call: ScriptedCall;
  readonly due: Nanos;
  readonly invocation: Op;
  readonly completion: Op;
}

/** The calls that did not happen. Only a failure or a cut ends such a script before its last call. */
export function missedCalls(scene: Scene, history: History): MissedStep[] {
  const account = new Account(scene, history);
  return account.made.flatMap((made) => {
    const why = account.whyMissed(made);
    return why === undefined ? [] : { step: made.position, why };
  });
}

class Account {
  /** In the order of their invocations. */
  readonly made: readonly Made[];
  readonly #scene: Scene;
  readonly #spans: readonly FaultSpan[];
  readonly #threads: ReadonlyMap<number | undefined, readonly Made[]>;
  /** For each call, the call with the latest time among those that began before it. */
  readonly #latestBefore = new Map<Made, Made | undefined>();
  /** By thread and function, the index of the last completion that was a success. */
  readonly #lastServed = new Map<string, number>();
  readonly #mayStaySilent: MayStaySilent;

  constructor(scene: Scene, history: History) {
    this.#scene = scene;
    this.made = madeIn(scene.plan, history);
    this.#spans = faultSpans(history);
    this.#threads = groupBy(this.made, ({ call }) => call.thread);
    this.#mayStaySilent = excusedSilenceIn(history, this.#spans, scene);
    let latest: Made | undefined;
    for (const each of this.made) {
      this.#latestBefore.set(each, latest);
      if (each.completion.type === "ok")
        this.#lastServed.set(`${each.call.thread} ${each.call.f}`, each.completion.index);
      const isAction = each.call.thread !== undefined || faultCall(each.call.f).fault !== "";
      if (isAction && each.due > (latest?.due ?? -1)) latest = each;
    }
  }

  whyMissed(made: Made): string | undefined {
    const { call, completion } = made;
    if (call.thread !== undefined) return this.#whyUnheard(made) ?? this.#whyOvertaken(made);
    const { verb, fault } = faultCall(call.f);
    if (verb === "start") return this.#whyNotInjected(made, fault) ?? this.#whyTooLate(made, fault);
    return verb === "heal" && completion.type !== "ok" ? healFailed(fault, errorOf(completion)) : undefined;
  }

  #whyUnheard({ call, invocation, completion }: Made): string | undefined {
    const { node = "" } = completion;
    if (completion.type === "ok") return undefined;
    const form = formOf(this.#scene.functions, call.f);
    const overlong = whyOverlong(form, call.value, this.#scene.plan.timeout);
    // As in a script by roles, a call may need several attempts.
    const isServedLater = (this.#lastServed.get(`${call.thread} ${call.f}`) ?? -1) > invocation.index;
    if (overlong === undefined && isServedLater) return undefined;
    return whyUnheard(completion, {
      asked: node,
      on: node,
      other: undefined,
      held: this.#held(node, invocation.time, completion.time),
      mayStaySilent: this.#mayStaySilent(node, invocation.time, completion.time),
      isRead: form?.isRead === true,
      isPlain: false,
      // A corrected store may cancel a watch, and the calls that were to continue that watch then fail.
      listens: false,
      isRepeat: false,
      overlong,
    });
  }

  /** Any fault that excuses silence counts as a cut. */
  #held(node: string, began: Nanos, ended: Nanos): Attempt["held"] {
    const during = this.#spans.filter(({ from, until }) => from <= ended && until > began);
    const own = during.filter(({ nodes, doneBy }) => nodes.includes(node) && doneBy <= began);
    if (own.some(({ effect }) => effect === "down")) return "down";
    if (own.some(({ effect, until }) => effect === "paused" && until >= ended)) return "paused";
    return during.length > 0 && this.#mayStaySilent(node, began, ended) ? "cut off" : undefined;
  }

  #whyOvertaken(made: Made): string | undefined {
    const { call, due, invocation } = made;
    const rival = this.#latestBefore.get(made);
    if (rival === undefined || rival.due <= due || invocation.time - due <= SLACK) return undefined;
    const isInTheWay = ({ completion }: Made): boolean =>
      completion.time > due && completion.index < invocation.index;
    const earlier = this.#threads.get(call.thread)?.filter(isInTheWay) ?? [];
    const long = earlier.find((each) => this.#lastsByItsValue(each));
    const isExcused = earlier.some((each) =>
      this.#mayStaySilent(each.invocation.node ?? "", each.due, due + SLACK),
    );
    const cause = long ?? (isExcused ? undefined : earlier[0]);
    if (cause === undefined) return undefined;
    return `step ${rival.position + 1} overtook it (it began ${seconds(invocation.time - due, 2)} late, behind step ${cause.position + 1} on its thread)`;
  }

  #lastsByItsValue({ call: { f, value }, invocation, completion }: Made): boolean {
    const least = value === null ? 0 : (formOf(this.#scene.functions, f)?.leastTimeout?.(value) ?? 0);
    return least > SLACK && completion.type === "ok" && completion.time - invocation.time >= least;
  }

  #whyNotInjected({ call, invocation, completion }: Made, fault: string): string | undefined {
    // The outcome of a transfer, whose evidence has `to`, may show only after its heal.
    const { to, instant } = fields(completion.value);
    if (to !== undefined && instant === true && this.#scene.hitsOf(fault) === 0) return hadNoEffect(fault);
    // The node that gets an admin request may be one that has to refuse.
    if (fields(call.value).on !== undefined) return undefined;
    if (completion.type !== "ok") return startFailed(fault, errorOf(completion));
    const span = this.#spans.find(({ index }) => index === invocation.index);
    if (span === undefined || tookEffect(span)) return undefined;
    // The script says when a fault with stages ends, and a pending request may succeed during a later span.
    const isUnderWay = fields(span.healed).unfinished !== undefined || fields(span.did).outcome === "pending";
    return isUnderWay ? undefined : hadNoEffect(fault);
  }

  /** A start waits for earlier starts and heals, and for its lookup. It is too late if all calls that were to meet it are over. */
  #whyTooLate({ due, invocation, completion }: Made, fault: string): string | undefined {
    const began = this.#scene.lookups.aimedAt(invocation.time, completion.time);
    if (began - due <= SLACK) return undefined;
    const isHeal = ({ call, invocation: { index } }: Made): boolean =>
      index > invocation.index && [`heal-${fault}`, "heal-all", CONCLUDE].includes(call.f);
    const end = this.#threads.get(undefined)?.find(isHeal)?.due ?? Infinity;
    const meant = this.made.filter(
      (each) => each.call.thread !== undefined && each.due > due && each.due < end,
    );
    const meets = ({ completion: { index, time } }: Made): boolean =>
      index > invocation.index && time >= began;
    if (meant.length === 0 || meant.some(meets)) return undefined;
    return `its ${fault} began ${seconds(began - due, 2)} late, after the calls that were to meet it`;
  }
}

function madeIn(plan: Plan, history: History): Made[] {
  const play = playOf(plan);
  const script = (play.kind === "calls" ? play.calls : []) as readonly ScriptedCall[];
  const { events, nemesis } = history;
  const operations = operationsOf(plan, history);
  const eventsOf = (operation: Operation | undefined): (Op | undefined)[] =>
    operation ? [events[operation.invokeIndex], events[operation.completeIndex]] : [];
  // The nemesis makes one call at a time, in the order of the script's times.
  let next = 0;
  return [...script.entries()]
    .sort(([, a], [, b]) => a.at - b.at)
    .flatMap(([position, call]) => {
      const [invocation, completion] =
        call.thread === undefined ? [nemesis[next++], nemesis[next++]] : eventsOf(operations[position]);
      const due = Math.round(call.at * SECOND);
      return invocation && completion ? { position, call, due, invocation, completion } : [];
    })
    .sort((a, b) => a.invocation.index - b.invocation.index);
}
