/**
 * The lags of watch events. An event that a watch still lacked when it ended counts too, or a watch that delivers nothing
 * would have no lag at all.
 */
import type { Json, Nanos } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { patienceFor } from "../../core/timeline/hang.ts";
import { Delays } from "../delays.ts";

/** `overdue` is the number of events that never came, and had waited far longer than is usual. */
export type LagFigures = { readonly delay: Json; readonly delays: Json; readonly overdue: number };

export class Lags {
  readonly #delays = new Delays();
  readonly #owed: Nanos[] = [];

  add(lag: Nanos, isDelivered: boolean): void {
    if (isDelivered) this.#delays.add(lag);
    else this.#owed.push(lag);
  }

  /** To be called once, after the last event. An event that was still on its way counts with at least the usual lag. */
  end(): LagFigures {
    const usual = (Object(this.#delays.quantiles).p50 ?? 0) * MILLISECOND;
    for (const wait of this.#owed) this.#delays.add(Math.max(wait, usual));
    const overdue = this.#owed.filter((wait) => wait > patienceFor(usual)).length;
    return { delay: this.#delays.quantiles, delays: this.#delays.histogram, overdue };
  }
}
