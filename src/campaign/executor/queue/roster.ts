/** The workers of a campaign, as its coordinator sees them. */
import { decode, Offer } from "./protocol.ts";

/** A worker whose offer has not changed for this long counts as dead. */
const SILENCE_MS = 10_000;

export class Roster {
  #seen = new Map<string, { readonly offer: Offer; readonly at: number }>();
  #alive: readonly Offer[] = [];

  /** `offers` is the hash in Redis; `now` is in milliseconds. */
  update(offers: Readonly<Record<string, string>>, now: number): void {
    const before = this.#seen;
    this.#seen = new Map();
    for (const [id, text] of Object.entries(offers)) {
      const offer = decode(Offer, text);
      const known = before.get(id);
      if (offer !== undefined)
        this.#seen.set(id, known?.offer.beat === offer.beat ? known : { offer, at: now });
    }
    this.#alive = [...this.#seen.values()]
      .filter(({ at }) => now - at < SILENCE_MS)
      .map(({ offer }) => offer);
  }

  get fitting(): readonly Offer[] {
    return this.#alive.filter(({ refusal }) => refusal === undefined);
  }

  get refusing(): readonly Offer[] {
    return this.#alive.filter(({ refusal }) => refusal !== undefined);
  }

  /** How many trials to keep open: one for each job and a few more, so that no worker waits for the coordinator. */
  get window(): number {
    const jobs = this.fitting.reduce((sum, offer) => sum + offer.jobs, 0);
    return Math.max(1, jobs + Math.ceil(jobs / 4));
  }
}
