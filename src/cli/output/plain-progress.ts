/** Progress for a log: plain lines, at intervals that grow, so that a night of many hours gives few of them. */

/** The interval is a tenth of the time that the work has taken so far, within these limits. */
const INTERVAL_MS = { least: 10_000, most: 300_000 };
/** After a longer pause, the next work counts as new. */
const PAUSE_MS = 1_000;

export class PlainProgress {
  #work: { readonly since: number; printedAt: number; idleSince?: number | undefined } | undefined;

  /** Notes whether there is work at the time `now`, and returns the milliseconds until its next lines are due. */
  untilDue(now: number, isBusy: boolean): number {
    if (!isBusy) {
      if (this.#work !== undefined) this.#work.idleSince ??= now;
      return Infinity;
    }
    if (this.#work === undefined || now - (this.#work.idleSince ?? now) > PAUSE_MS)
      this.#work = { since: now, printedAt: now };
    this.#work.idleSince = undefined;
    const { since, printedAt } = this.#work;
    return printedAt + Math.min(INTERVAL_MS.most, Math.max(INTERVAL_MS.least, (now - since) / 10)) - now;
  }

  /** The text to print at the time `now`. Its prefix lets a reader of the log filter it out. */
  text(now: number, lines: readonly string[]): string {
    if (this.#work !== undefined) this.#work.printedAt = now;
    return lines.map((line) => `progress: ${line.trim()}\n`).join("");
  }
}
