/**
 * Watches whether the process behind an endpoint runs, without knowing its protocol and without sending it a byte.
 *
 * A knock opens a connection, holds it for a moment, and then closes its own half. A process that runs closes the other
 * half. A paused process does not, although its kernel accepts the connection. A process that ends breaks the connection
 * that is being held, however soon a supervisor starts it again. None of this depends on a quorum or on the other nodes.
 */
import net from "node:net";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import type { Target } from "./targets.ts";

/** Servers close idle connections after some seconds, so no connection is held for that long. */
const HOLD_MS = 500;
/** A process that leaves a knock unanswered for so long is halted, also if it responds later. */
const SILENCE_MS = 1_000;
/** The same for the last knock before the heal, which prolongs a short fault to this length. */
const LAST_SILENCE_MS = 300;
/** An endpoint that is far away gets so many times as long as its first knock took. */
const SLOWNESS = 4;

type Outcome = "answered" | "silent" | "broken";

export class Knocks {
  /** When a connection broke although the one before it had not, by `performance.now`. */
  readonly breaks: number[] = [];
  /** Since when all connections have broken. */
  refusingSince: number | undefined;
  /** When the process last answered, by `performance.now`. It is undefined unless the process has been silent since. */
  silentSince: number | undefined;
  /** Resolves when a connection is being held, or cannot be. */
  readonly armed: Promise<void>;
  readonly #target: Pick<Target, "host" | "port">;
  readonly #isExplained: (since: number) => boolean;
  readonly #ended: Promise<void>;
  #socket: net.Socket | undefined;
  #usualMs = 0;
  #isEnding = false;
  #isClosed = false;
  /** Ends the present wait early. */
  #wake = (): void => {};

  /** `isExplained` says whether another fault may have changed the node's response since a time of `performance.now`. */
  constructor(target: Pick<Target, "host" | "port">, isExplained: (since: number) => boolean) {
    this.#target = target;
    this.#isExplained = isExplained;
    let arm = (): void => {};
    this.armed = new Promise((resolve) => {
      arm = resolve;
    });
    this.#ended = this.#watch(arm).finally(arm);
  }

  /** Resolves after a last knock. */
  end(): Promise<void> {
    this.#isEnding = true;
    this.#wake();
    return this.#ended;
  }

  close(): void {
    this.#isClosed = true;
    this.#socket?.destroy();
    void this.end();
  }

  async #watch(arm: () => void): Promise<void> {
    let before: Outcome | undefined;
    let answeredAt = 0;
    for (let isLast = false; !isLast && !this.#isClosed;) {
      isLast = this.#isEnding;
      const began = performance.now();
      const wasExplained = this.#isExplained(began);
      const knocked = wasExplained ? undefined : await this.#knock(before === undefined ? undefined : arm);
      if (this.#isClosed) return;
      const outcome = this.#isExplained(began) ? undefined : knocked;
      if (outcome === "broken" && before !== "broken") {
        [this.refusingSince, this.silentSince] = [performance.now(), undefined];
        if (before !== undefined) this.breaks.push(this.refusingSince);
      }
      if (outcome === "answered" || outcome === "silent") this.refusingSince = undefined;
      if (outcome === "answered") [answeredAt, this.silentSince] = [performance.now(), undefined];
      if (outcome === "silent" && before === "answered") this.silentSince = answeredAt;
      if (outcome === "silent" && this.#isEnding) return;
      if (before === undefined && outcome === "answered") this.#usualMs = performance.now() - began;
      before = outcome;
      if (outcome === "answered") continue;
      arm();
      // The knocks on a paused process stay in its queue of connections, so they become rarer.
      await this.#wait(Math.max(HOLD_MS, (began - (this.silentSince ?? began)) / 2));
    }
  }

  /** With `held`, the connection is held first, and `held` is called once it is open. */
  async #knock(held?: () => void): Promise<Outcome> {
    const { host, port } = this.#target;
    const socket = net.connect({ host, port }).on("error", () => {});
    this.#socket = socket.resume();
    const closed = new Promise((resolve) => socket.once("close", resolve));
    const opened = new Promise((resolve) => socket.once("connect", resolve).once("close", resolve));
    try {
      if (!(await this.#within(opened))) return "silent";
      held?.();
      if (held !== undefined) await this.#wait(HOLD_MS, closed);
      // The close of a process that has ended may be waiting to be read.
      await nextTurn();
      if (socket.destroyed || socket.readableEnded) return "broken";
      socket.end();
      return (await this.#within(closed)) ? "answered" : "silent";
    } finally {
      socket.destroy();
    }
  }

  /** Whether `event` happens before the node counts as silent. */
  async #within(event: Promise<unknown>): Promise<boolean> {
    const began = performance.now();
    let hasHappened = false;
    const happened = event.then(() => {
      hasHappened = true;
    });
    const left = (least: number): number =>
      began + Math.max(least, SLOWNESS * this.#usualMs) - performance.now();
    await this.#wait(left(SILENCE_MS), happened);
    await Promise.race([happened, sleep(Math.max(0, left(LAST_SILENCE_MS)))]);
    // If this process itself has stood still, the response may be waiting to be read.
    if (!hasHappened) await nextTurn().then(() => nextTurn());
    return hasHappened;
  }

  /** Waits until the time is over, `event` has happened, or the watch is ending. */
  #wait(ms: number, event?: Promise<unknown>): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => resolve(clearTimeout(timer));
      const timer = setTimeout(wake, this.#isEnding ? 0 : ms);
      this.#wake = wake;
      void event?.then(wake);
    });
  }
}
