/**
 * Ends the collapse of a queue for a lock or an election.
 *
 * The queue serves its oldest client, who is the next to give up. On a slow network that client has left before it learns
 * of its turn, so a crowded queue may never give anybody a turn, and the run would check nothing.
 */
import { gaveUp } from "../../../checkers/coordination/overdue-holders.ts";
import type { Context, OpGenerator, Step } from "../../../core/generator/generator.ts";
import { Wrapper } from "../../../core/generator/wrappers.ts";
import type { Call, Op, Signature } from "../../../core/history/op.ts";

/** So many clients may give up before the queue counts as collapsed. */
const MOST_GIVEN_UP = 3;

interface Queue<S extends Signature> {
  /** The function by which a client joins the queue. */
  readonly f: Call<S>["f"];
  /** Replaces a call of that function while the queue is thinned. */
  readonly patient?: Call<S>;
}

type Counts = { readonly waiting: number; readonly givenUp: number };

/** If clients give up before any has had a turn, only one client at a time joins the queue, until one succeeds. */
export function thinning<S extends Signature>(queue: Queue<S>, load: OpGenerator<S>): OpGenerator<S> {
  return new Thinning(load, queue, { waiting: 0, givenUp: 0 });
}

class Thinning<S extends Signature> extends Wrapper<S, Queue<S>, Counts> {
  next(context: Context): Step<S> {
    const { f, patient } = this.settings;
    const step = this.inner.next(context);
    if (step.kind !== "op" || step.call.f !== f || this.memory.givenUp < MOST_GIVEN_UP)
      return this.pass(step);
    if (this.memory.waiting > 0) return { kind: "wait", rest: this };
    return this.pass({ ...step, call: patient ?? step.call });
  }

  override update(context: Context, event: Op<S>): OpGenerator<S> {
    const inner = this.inner.update(context, event);
    if (event.f !== this.settings.f) return this.with(inner);
    if (event.type === "ok") return inner;
    const { waiting, givenUp } = this.memory;
    if (event.type === "invoke") return this.with(inner, { waiting: waiting + 1, givenUp });
    return this.with(inner, { waiting: waiting - 1, givenUp: givenUp + Number(gaveUp(event)) });
  }
}
