/** Plays drawn requests, retries and reads against a toy store that remembers request ids, and records the history. */
import * as fc from "fast-check";
import { contentOf, REPEAT } from "../../../checkers/repeats/requests.ts";
import { History } from "../../../core/history/history.ts";
import { type Call, type Json, type Nanos, NEMESIS, type Op } from "../../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";

/** The default of `repeatWithinMs`. */
export const REMEMBERED: Nanos = 20 * SECOND;

/** The state of a toy store is the list of the writes that it has applied. A lost write leaves a hole. */
export type Applied = readonly (Call | undefined)[];

export interface Toy {
  /** The write with this serial number. `pick` is a small random number. */
  write(serial: number, pick: number): Call;
  resultOf?(write: Call, position: number): Json;
  /** The calls by which one client reads the whole state, with their results. */
  read(applied: Applied): readonly (readonly [Call, Json])[];
}

interface Attempt {
  readonly invocation: Op;
  completion?: Op;
}

export interface Request {
  readonly call: Call;
  readonly attempts: Attempt[];
  /** Set once the store has applied the request. */
  result?: Json;
}

export interface Look {
  readonly invocation: Op;
  readonly applied: Applied;
  readonly isFinal: boolean;
}

const step = fc.record({
  kind: fc.constantFrom("write", "write", "retry", "retry", "read"),
  pick: fc.nat(11),
  outcome: fc.constantFrom("ok", "ok", "ok", "fail", "lost request", "lost response"),
  /** After how many further steps the request arrives, and after how many more the response does. */
  delays: fc.tuple(fc.constantFrom(0, 0, 0, 1, 4), fc.constantFrom(0, 0, 0, 2)),
  pauseSeconds: fc.constantFrom(0, 0, 0, 0, 3, 11, 21),
});

export const lives = fc.record({
  steps: fc.array(step, { minLength: 2, maxLength: 14, size: "max" }),
  /** How long the store remembers an id. Only if the id was guessed may the store ignore it. */
  ids: fc.constantFrom("kept", "forgotten in time", "forgotten in time", "guessed and ignored"),
});
export type Life = typeof lives extends fc.Arbitrary<infer T> ? T : never;

/** From the step `from` on, the store lacks every effect of the request with this serial number. */
export interface Loss {
  readonly serial: number;
  readonly from: number;
}

export interface Played {
  readonly history: History;
  readonly requests: readonly Request[];
  readonly looks: readonly Look[];
}

export function play(toy: Toy, { steps, ids }: Life, loss?: Loss): Played {
  const [events, requests, looks, applied] = [[] as Op[], [] as Request[], [] as Look[], [] as Call[]];
  const remembered = { kept: Infinity, "forgotten in time": REMEMBERED, "guessed and ignored": -1 }[ids];
  const agenda: { readonly at: number; readonly act: () => void }[] = [];
  let [time, now, processes] = [0, 0, 0];

  const record = (process: number, type: Op["type"], call: Call): Op => {
    time += MILLISECOND;
    const error = (type === "fail" || type === "info") && { error: "storage error" };
    events.push({ ...call, ...error, index: events.length, time, process, type, node: "n1" } as Op);
    return events.at(-1) as Op;
  };
  const read = (isFinal: boolean): void => {
    const lost = loss && (isFinal || now >= loss.from) ? requests[loss.serial]?.call : undefined;
    const state = applied.map((call) => (call === lost ? undefined : call));
    const [process, first] = [processes++, events.length];
    for (const [call, value] of toy.read(state)) {
      record(process, "invoke", call);
      record(process, "ok", { ...call, value });
    }
    looks.push({ invocation: events[first] as Op, applied: state, isFinal });
  };
  const repetitionOf = (request: Request): Call => {
    const { f, key, value } = request.call;
    const skip = requests
      .slice(requests.indexOf(request) + 1)
      .filter(({ call }) => contentOf(call.f, call.key, call.value) === contentOf(f, key, value)).length;
    return { ...request.call, f: REPEAT, value: { f, value, skip, guessed: ids === "guessed and ignored" } };
  };
  const send = (request: Request, { outcome, delays: [there, back] }: Life["steps"][number]): void => {
    const [process, call] = [processes++, request.attempts.length > 0 ? repetitionOf(request) : request.call];
    const attempt: Attempt = { invocation: record(process, "invoke", call) };
    request.attempts.push(attempt);
    const began = (request.attempts[0] as Attempt).invocation.time;
    const complete = (type: Op["type"], value: Json): void => {
      attempt.completion = record(process, type, { ...call, value });
    };
    const arrive = (): void => {
      if (request.result === undefined || time > began + remembered) {
        request.result = toy.resultOf?.(request.call, applied.length) ?? null;
        applied.push(request.call);
      }
      const { result } = request;
      if (outcome === "ok") agenda.push({ at: now + back, act: () => complete("ok", result) });
    };
    if (outcome !== "ok") complete(outcome === "fail" ? "fail" : "info", call.value);
    if (outcome === "ok" || outcome === "lost response") agenda.push({ at: now + there, act: arrive });
  };

  for (; now < steps.length || agenda.some(({ at }) => at >= now); now++) {
    const next = steps[now];
    time += (next?.pauseSeconds ?? 0) * SECOND;
    if (next?.kind === "read") read(false);
    else if (next?.kind === "retry" && requests.length > 0)
      send(requests[next.pick % requests.length] as Request, next);
    else if (next !== undefined) {
      requests.push({ call: toy.write(requests.length, next.pick), attempts: [] });
      send(requests.at(-1) as Request, next);
    }
    for (const { at, act } of agenda) if (at === now) act();
  }
  record(NEMESIS, "invoke", { f: "heal-all", value: null });
  record(NEMESIS, "ok", { f: "heal-all", value: { recovered: 0 } });
  read(false);
  // No level lets a read be stale for so long. As in a run, a state that has changed is given that time once more.
  for (let pass = 0; pass < 2; pass++) {
    time += 31 * SECOND;
    read(true);
  }
  return { history: new History(events), requests, looks };
}
