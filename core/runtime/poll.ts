/** Waits for a replicated system to serve. Only one of its nodes may do so, and a probe of any other may hang. */
import type { Nanos, NodeId } from "../history/op.ts";
import { MILLISECOND, SECOND } from "./runtime.ts";

/** The limits on how long a call that may hang is waited for. */
export const PATIENCE = { least: 50 * MILLISECOND, most: SECOND };
/** The pause between two rounds grows with the wait, from so many times the patience. */
const PAUSE = { patiences: 4, shareOfWait: 1 / 4, most: SECOND };
/** The longest pause between two rounds while the nodes exchange no message. */
const LONGEST_QUIET_PAUSE: Nanos = 2 * SECOND;

export interface Polling {
  /** No probe starts after it. */
  readonly deadline: Nanos;
  /** How long a probe is waited for before the next one starts. It stays pending, and may still succeed. */
  readonly patience: Nanos;
  /** The nodes to ask in a round, in order. */
  nodes(): Iterable<NodeId>;
  /** Resolves to whether the probe was served. */
  probe(node: NodeId): Promise<boolean>;
  /** Whether the nodes are known not to have heard from each other since then, so that they would only refuse again. */
  isQuietSince?(time: Nanos): boolean;
  now(): Nanos;
  sleep(time: Nanos): Promise<void>;
}

export class Poll {
  readonly #polling: Polling;
  readonly #served: Promise<void>;
  #isServed = false;
  #notify = (): void => {};

  constructor(polling: Polling) {
    this.#polling = polling;
    this.#served = new Promise((resolve) => {
      this.#notify = resolve;
    });
  }

  /** Probes a node, also out of turn. */
  async ask(node: NodeId): Promise<void> {
    const { now, deadline, probe } = this.#polling;
    if (this.#isServed || now() >= deadline || !(await probe(node))) return;
    this.#isServed = true;
    this.#notify();
  }

  /** Asks the nodes in rounds. Resolves to whether one has served by the deadline. */
  async run(): Promise<boolean> {
    const { now, deadline, patience, nodes, isQuietSince } = this.#polling;
    const began = now();
    const isOpen = (): boolean => !this.#isServed && now() < deadline;
    while (isOpen()) {
      const askedAt = now();
      for (const node of nodes()) if (isOpen()) await Promise.race([this.ask(node), this.#pause(patience)]);
      const pause = Math.max(PAUSE.patiences * patience, PAUSE.shareOfWait * (now() - began));
      if (isOpen()) await this.#pause(Math.min(PAUSE.most, pause));
      while (isOpen() && isQuietSince?.(askedAt) && now() - askedAt < LONGEST_QUIET_PAUSE)
        await this.#pause(2 * patience);
    }
    return this.#isServed;
  }

  #pause(time: Nanos): Promise<void> {
    return Promise.race([this.#served, this.#polling.sleep(Math.round(time))]);
  }
}
