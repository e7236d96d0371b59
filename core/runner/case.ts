/** Plays a case. Its steps follow each other's completion, so it stays the same case when the system's timing changes. */

import { kindOfCall, watchCalls } from "../cluster/traffic/remote-calls.ts";
import type { Traffic } from "../cluster/traffic/traffic.ts";
import { script } from "../generator/script.ts";
import {
  type Call,
  type Invocation,
  type Json,
  NEMESIS,
  type NodeId,
  type Op,
  type Thread,
} from "../history/op.ts";
import {
  AT_CALL,
  type Attempts,
  BACKGROUND,
  type Case,
  type Course,
  isOutside,
  KILL,
  type LoggedCall,
  passingMs,
  RESTART,
  type Step,
} from "../plan/case.ts";
import { classify } from "../result/error-kinds.ts";
import { MILLISECOND, type Runtime } from "../runtime/runtime.ts";
import type { ListedOperation } from "../workload.ts";
import type { Driver } from "./driver.ts";

interface Setting {
  readonly driver: Driver;
  readonly runtime: Runtime;
  readonly concurrency: number;
  readonly traffic: Traffic | undefined;
  operations(): readonly ListedOperation[];
  /** How many of the case's faults have taken effect. */
  hits(): number;
  ready(node: NodeId): Promise<unknown>;
}

/** The pause before a retry, which doubles. A case without a prefix begins after as long. */
export const RETRY_MS = 500;
/** A pool may find its broken connection only by using it. */
const READ_RETRIES = 2;
/** A node that does not serve so long after its start is left to the checkers. */
const STARTING_MS = 60_000;
const MOST_CALLS = 20_000;

export class CasePlayer {
  readonly #case: Case;
  readonly #setting: Setting;
  readonly #listeners = new Map<Thread, (event: Op) => void>();
  readonly #calls: LoggedCall[] = [];
  /** The calls so far by kind, once `during` has begun. */
  #counts: Map<string, number> | undefined;
  #onCall: (() => void) | undefined;
  #fail: (error: unknown) => void = () => {};

  constructor(given: Case, setting: Setting) {
    this.#case = given;
    this.#setting = setting;
    watchCalls(setting.traffic, ({ lose: _, hold: __, cut: ___, fail: ____, ...call }) => {
      if (this.#counts === undefined) return;
      const kind = `${call.turn} ${kindOfCall(call)}`;
      const nth = (this.#counts.get(kind) ?? 0) + 1;
      this.#counts.set(kind, nth);
      if (this.#calls.length < MOST_CALLS) this.#calls.push({ ...call, nth, time: setting.driver.now() });
      if (this.#onCall !== undefined) setting.runtime.timer(0, this.#onCall);
    });
  }

  /** To be called with each event of the history. */
  record(event: Op): void {
    const thread = event.process === NEMESIS ? NEMESIS : event.process % this.#setting.concurrency;
    this.#listeners.get(thread)?.(event);
  }

  play(): Promise<Course> {
    return new Promise((resolve, reject) => {
      this.#fail = reject;
      this.#play().then(resolve, reject);
    });
  }

  async #play(): Promise<Course> {
    const given = this.#case;
    const before = await this.#inTurn(given.before);
    await this.#sleep(given.before.length > 0 ? given.gapMs : RETRY_MS);
    this.#counts = new Map();
    const during = await (given.faults.length > 0 ? this.#withFaults() : this.#inTurn(given.during));
    if (given.faults.length === 0) await this.#sleep(given.settleMs);
    if (given.idleMs) await this.#sleep(given.idleMs);
    const settled = this.#setting.driver.now();
    const reads = [await this.#read()];
    const after = await this.#inTurn(given.after);
    if (after.length > 0 && given.reads.length > 0) {
      await this.#sleep(given.rereadMs ?? given.settleMs);
      reads.push(await this.#read());
    }
    return { before, during, after, reads, settled, calls: this.#calls };
  }

  async #withFaults(): Promise<Attempts[]> {
    const { during, faults, gapMs, settleMs } = this.#case;
    const { hits } = this.#setting;
    const [first, second] = during;
    if (first?.waitMs) await this.#sleep(first.waitMs);
    await this.#invoke(NEMESIS, { f: `start-${AT_CALL}`, value: { calls: faults as Json } });
    const running = first === undefined ? [] : [this.#perform(first)];
    await new Promise<unknown>((resolve) => {
      this.#onCall = () => hits() > 0 && resolve(null);
      void Promise.all(running).then(() => this.#sleep(gapMs).then(resolve));
    });
    this.#onCall = undefined;
    const lasting = () => this.#sleep(Math.max(...faults.map(({ forMs }) => forMs)));
    let seen = hits();
    const over = lasting();
    if (second !== undefined) {
      // A node gets no request until it serves, while time that passes keeps no thread busy.
      if (second.thread === first?.thread && first.f !== BACKGROUND) await running[0];
      running.push(this.#sleep(second.waitMs ?? 0).then(() => this.#perform(second)));
    }
    const attempts = await Promise.all(running);
    await over;
    // A later fault waits for a call that the system makes while it recovers from the first.
    while (seen < faults.length) {
      if (hits() === seen) await this.#sleep(settleMs);
      if (hits() === seen) break;
      seen = hits();
      await lasting();
    }
    await this.#invoke(NEMESIS, { f: `heal-${AT_CALL}`, value: null });
    await this.#invoke(NEMESIS, { f: "heal-all", value: null });
    await this.#sleep(settleMs);
    return attempts;
  }

  async #inTurn(steps: readonly Step[]): Promise<Attempts[]> {
    const all: Attempts[] = [];
    for (const step of steps) {
      await this.#sleep(step.waitMs ?? (all.length === 0 ? 0 : this.#case.gapMs));
      all.push(await this.#perform(step));
    }
    return all;
  }

  async #read(): Promise<Attempts[]> {
    const all: Attempts[] = [];
    for (const step of this.#case.reads) {
      // Once a read hangs, the others would only wait for their timeouts too.
      if (all.some((attempts) => classify(attempts.at(-1)?.completion as Op, true).kind === "timeout")) break;
      all.push(await this.#perform(step, true));
    }
    return all;
  }

  /** Such a step is the nemesis's, and has no events of its own in the history. */
  async #performOutside(step: Step): Promise<Attempts> {
    const { f, value } = step;
    const event = () =>
      ({ f, value, index: -1, process: NEMESIS, time: this.#setting.driver.now() }) as const;
    const invocation = { ...event(), type: "invoke" } as const;
    if (f === RESTART) {
      const node = String(value);
      await this.#invoke(NEMESIS, { f: `start-${KILL}`, value: { target: node } });
      await this.#invoke(NEMESIS, { f: `heal-${KILL}`, value: null });
      await Promise.race([this.#setting.ready(node), this.#sleep(STARTING_MS)]);
    } else await this.#sleep(passingMs(step));
    return [{ invocation, completion: { ...event(), type: "ok" } }];
  }

  async #perform(step: Step, isSettledRead = false): Promise<Attempts> {
    if (isOutside(step)) return this.#performOutside(step);
    const { f, value, thread, repeats = 0 } = step;
    const { retries = 0 } = this.#setting.operations().find((each) => each.f === f) ?? {};
    const attempts: Attempts[number][] = [];
    for (let pause = RETRY_MS; ; pause = Math.min(2 * pause, 8 * RETRY_MS)) {
      const attempt = await this.#invoke(thread, { f, value });
      attempts.push(attempt);
      const isLasting = ["refusal", "timeout"].includes(classify(attempt.completion, true).kind);
      const isOpen = isSettledRead
        ? !isLasting && attempts.length <= READ_RETRIES
        : (attempts[0]?.completion.type === "info" && attempts.length <= retries) ||
          (!isLasting && attempts.length <= repeats);
      if (attempt.completion.type === "ok" || !isOpen) return attempts;
      await this.#sleep(repeats > 0 ? 0 : pause);
    }
  }

  #invoke(thread: Thread, call: Call): Promise<Attempts[number]> {
    return new Promise((resolve) => {
      let invocation: Invocation;
      this.#listeners.set(thread, (event) => {
        if (event.type === "invoke") invocation = event;
        else resolve({ invocation, completion: event });
      });
      this.#setting.driver.phase(script([{ at: 0, thread, call }])).catch(this.#fail);
    });
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#setting.runtime.timer(Math.round(ms * MILLISECOND), resolve));
  }
}
