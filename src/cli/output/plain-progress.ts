/** Progress for a log: one line when the work has turned to something else, and otherwise one a minute. */

import { wordsWithin } from "../../../reports/html/remedy.ts";
import { WIDTH } from "../../campaign/output/layout.ts";

const INTERVAL_MS = 60_000;
/** Work that ends sooner is not worth a line. */
const SETTLED_MS = 10_000;
/** After a longer pause, the next work counts as new. */
const PAUSE_MS = 1_000;

export class PlainProgress {
  #work = { topic: "", since: 0 };
  #printed = { topic: "", line: "", at: 0 };
  #idleSince: number | undefined = -Infinity;

  /** Notes the topic of the work at the time `now`, if there is work. Returns the milliseconds until a line is due. */
  untilDue(now: number, topic: string | undefined): number {
    if (topic === undefined) {
      this.#idleSince ??= now;
      return Infinity;
    }
    const isNew = now - (this.#idleSince ?? now) > PAUSE_MS;
    this.#idleSince = undefined;
    if (isNew) this.#printed = { topic: "", line: "", at: now };
    if (isNew || topic !== this.#work.topic) this.#work = { topic, since: now };
    const asNews = topic === this.#printed.topic ? Infinity : this.#work.since + SETTLED_MS;
    return Math.min(asNews, this.#printed.at + INTERVAL_MS) - now;
  }

  /** The text to print at the time `now`. Its prefix lets a reader of the log filter it out. */
  text(now: number, line: string): string {
    const minutes = Math.floor((now - this.#work.since) / 60_000);
    const age = line === this.#printed.line && minutes > 0 ? ` (for ${minutes} min)` : "";
    this.#printed = { topic: this.#work.topic, line, at: now };
    const text = `progress: ${line}`;
    const room = WIDTH - age.length;
    return `${text.length > room ? `${wordsWithin(text, room - 1)}…` : text}${age}\n`;
  }
}
