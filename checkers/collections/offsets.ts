/**
 * Checks what the `kafka` checker cannot know about consumers that keep their own offsets: where a poll started, and
 * what was committed.
 */
import type { Checker } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { Findings, who } from "../findings.ts";

export type Offsets = { readonly [key: string]: number };
export type Messages = { readonly [key: string]: readonly (readonly [offset: number, message: number])[] };

/** Sends and polls are written as the `kafka` checker reads them. */
export type ConsumerSignature = {
  send: {
    in: readonly [readonly ["send", key: string, message: number]];
    out: readonly [readonly ["send", key: string, readonly [offset: number, message: number]]];
  };
  /** Returns what follows the consumer's offsets, and moves them past it. */
  poll: { in: readonly [readonly ["poll"]]; out: readonly [readonly ["poll", Messages]] };
  /** Returns the offsets that the consumer has from now on. */
  assign: {
    in: { readonly keys: readonly string[]; readonly from: "committed" | "beginning" };
    out: Offsets;
  };
  commit: { in: Offsets; out: null };
};

type Call = Operation<ConsumerSignature>;

interface Sent {
  readonly offset: number;
  readonly message: number;
  readonly send: Call;
}

export const offsetsChecker: Checker<ConsumerSignature> = {
  name: "offsets",
  check: (history) => new Consumers(history).verdict(),
};

class Consumers {
  readonly #history: History<ConsumerSignature>;
  readonly #findings = new Findings();
  /** Acknowledged messages, by key. */
  readonly #logs = new Map<string, Sent[]>();
  /** By process and key; `isFirst` until a poll has returned something of that key. */
  readonly #positions = new Map<
    number,
    Map<string, { readonly offset: number; readonly isFirst: boolean }>
  >();

  constructor(history: History<ConsumerSignature>) {
    this.#history = history;
    const sends = history.byFunction("send");
    for (const send of sends) {
      if (send.type !== "ok") continue;
      const [[, key, [offset, message]]] = send.output;
      const log = this.#logs.get(key) ?? [];
      this.#logs.set(key, log);
      log.push({ offset, message, send });
    }
  }

  verdict() {
    const commits = new Map<string, { readonly offset: number; readonly invokeIndex: number }[]>();
    for (const { input, invokeIndex, type } of this.#history.byFunction("commit"))
      for (const [key, offset] of type === "fail" ? [] : Object.entries(input))
        commits.set(key, [...(commits.get(key) ?? []), { offset, invokeIndex }]);
    for (const call of this.#history.client) {
      if (call.type !== "ok") continue;
      if (call.f === "poll") this.#polled(call, call.output[0][1]);
      if (call.f !== "assign") continue;
      const assigned = Object.entries(call.output);
      this.#positions.set(
        call.process,
        new Map(assigned.map(([key, offset]) => [key, { offset, isFirst: true }])),
      );
      for (const [key, offset] of assigned) {
        const before = (commits.get(key) ?? []).filter(({ invokeIndex }) => invokeIndex < call.completeIndex);
        // A node may store the offset to go on from, which is one more.
        if (offset <= 0 || before.some((commit) => offset <= commit.offset + 1)) continue;
        this.#findings.add(
          "uncommitted offset",
          "log: consumers resume where they committed",
          [call.completeIndex],
          () =>
            `list_committed_offsets gave ${who(call)} offset ${offset} of ${key}, but no client had committed that far.`,
          { key, offset },
        );
      }
    }
    const verdict = this.#findings.verdict("offsets", this.#logs.size, "keys");
    const notCompared = [
      { what: "committed offsets", why: "they are allowed to lag, so a lost commit may go unnoticed" },
    ];
    return commits.size === 0 ? verdict : { ...verdict, notCompared };
  }

  #polled(poll: Call, messages: Messages): void {
    const positions = this.#positions.get(poll.process) ?? new Map();
    for (const [key, { offset: from, isFirst }] of positions) {
      const offsets = (messages[key] ?? []).map(([offset]) => offset);
      const [first] = offsets;
      if (first === undefined) continue;
      positions.set(key, { offset: Math.max(from - 1, ...offsets) + 1, isFirst: false });
      if (isFirst) this.#checkStart(poll, key, from, first);
    }
  }

  #checkStart(poll: Call, key: string, from: number, first: number): void {
    const asked = `${who(poll)} polled ${key} from offset ${from} and was given offset ${first} first`;
    if (first < from)
      this.#findings.add("poll went back", "log: polls go on", [poll.completeIndex], () => `${asked}.`, {
        key,
        offset: first,
        earlierOffset: from,
      });
    const skipped = this.#logs.get(key)?.find(({ offset }) => offset >= from && offset < first);
    if (skipped === undefined) return;
    this.#findings.add(
      "skipped message",
      "log: polls go on",
      [skipped.send.completeIndex, poll.completeIndex],
      () => `${asked}, though ${skipped.message} was acknowledged at offset ${skipped.offset}.`,
      { key, offset: skipped.offset },
    );
  }
}
