/**
 * Transactions on registers by session, in the notations of testers of weak isolation. They tell what each session
 * did in which order, and nothing of what happened at the same time.
 *
 * AWDIT's litmus tests have a line for each step, `w KEY VALUE` or `r KEY VALUE`; a line of `-` ends a transaction,
 * one of `=` a session. Plume and PolySI write `w(KEY,VALUE,SESSION,TRANSACTION)`, with -1 for the transaction of a
 * write that was aborted, and 0 is what all keys hold in the beginning.
 */
import type { Json, Op } from "../op.ts";
import { FormatError, type TextSource } from "./text-source.ts";

type Step = readonly [f: "r" | "w", key: Json, value: Json];

/** A transaction as one operation: its invocation and its completion. */
class Transactions {
  #events = 0;

  *run(process: number, steps: readonly Step[], type: "ok" | "fail" = "ok"): Generator<Op> {
    if (steps.length === 0) return;
    const common = { process, f: "txn", value: steps };
    yield { ...common, ...this.#at(), type: "invoke" };
    yield type === "ok"
      ? { ...common, ...this.#at(), type }
      : { ...common, ...this.#at(), type, error: "aborted" };
  }

  #at(): { index: number; time: number } {
    const index = this.#events++;
    return { index, time: index };
  }
}

const LITMUS = /^([rw])\s+(\d+)\s+(\d+)$/;
const END = /^(?:-+|=+)$/;

/** Throws FormatError. */
export function* readLitmus(source: TextSource): Generator<Op> {
  const transactions = new Transactions();
  let session = 0;
  let steps: Step[] = [];
  for (let line = source.nextLine(); line !== undefined; line = source.nextLine()) {
    const text = line.trim();
    const match = LITMUS.exec(text);
    if (match !== null) {
      steps.push(stepOf(match));
      continue;
    }
    if (text === "") continue;
    if (!END.test(text)) throw new FormatError(`not "r KEY VALUE", "w KEY VALUE", --- or ===: ${text}`);
    yield* transactions.run(session, steps);
    steps = [];
    if (text.startsWith("=")) session++;
  }
  yield* transactions.run(session, steps);
}

const PLUME = /^([rw])\((\d+),(\d+),(\d+),(-?\d+)\)$/;
const ABORTED = "-1";

/** Throws FormatError. */
export function* readPlume(source: TextSource): Generator<Op> {
  const transactions = new Transactions();
  /** For each session, its number, and the transaction it is in. */
  const sessions = new Map<string, { readonly process: number; transaction: string; steps: Step[] }>();
  const aborted: Step[] = [];
  /** Keys that held 0, and whether somebody wrote that: else it was there in the beginning. */
  const initial = new Map<Json, boolean>();
  for (let line = source.nextLine(); line !== undefined; line = source.nextLine()) {
    const match = PLUME.exec(line.trim());
    if (match === null) {
      if (line.trim() === "") continue;
      throw new FormatError(`not r(KEY,VALUE,SESSION,TRANSACTION) or w(…): ${line.trim()}`);
    }
    const step = stepOf(match);
    const [name, transaction] = match.slice(4) as [string, string];
    const [f, key, value] = step;
    if (transaction === ABORTED) {
      if (f === "w") aborted.push(step);
      continue;
    }
    if (value === 0) initial.set(key, initial.get(key) === true || f === "w");
    const session = sessions.get(name) ?? { process: sessions.size, transaction, steps: [] };
    sessions.set(name, session);
    if (session.transaction !== transaction) {
      yield* transactions.run(session.process, session.steps);
      session.transaction = transaction;
      session.steps = [];
    }
    session.steps.push(step);
  }
  for (const { process, steps } of sessions.values()) yield* transactions.run(process, steps);
  for (const step of aborted) yield* transactions.run(sessions.size, [step], "fail");
  const unwritten = [...initial].filter(([, written]) => !written).map(([key]) => ["w", key, 0] as const);
  yield* transactions.run(sessions.size + 1, unwritten);
}

function stepOf(match: RegExpExecArray): Step {
  const [, f, key, value] = match as unknown as [string, "r" | "w", string, string];
  return [f, numberOf(key), numberOf(value)];
}

/** Digits that a number cannot hold exactly stay as they are. */
function numberOf(digits: string): Json {
  const number = Number(digits);
  return Number.isSafeInteger(number) ? number : digits;
}
