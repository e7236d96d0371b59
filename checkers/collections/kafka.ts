/**
 * Logs like Kafka's: a send to a key returns the message's offset, and a poll returns the next messages in the order of
 * offsets. Offsets may have gaps. After Jepsen's kafka workload (jepsen/src/jepsen/tests/kafka.clj), without the
 * isolation of transactions.
 */

import type { Checker, Verdict } from "../../core/checker.ts";
import { canonical } from "../../core/history/canonical.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import type { Omission } from "../../core/scope.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { visitPrecedents } from "../precedence.ts";

type Key = Json;
type Send = readonly ["send", Key, Json];
/** A message with its offset, which may be unknown; or just the message, if no response had an offset. */
type Sent = readonly ["send", Key, readonly [offset: number | null, message: Json] | Json];
type Entries = readonly (readonly [offset: number | null, message: Json])[];
type Polled = readonly ["poll"] | readonly ["poll", { readonly [key: string]: Entries }];

export type KafkaSignature = {
  send: { in: readonly Send[]; out: readonly Sent[] };
  poll: { in: readonly Polled[]; out: readonly Polled[] };
  txn: { in: readonly (Send | Polled)[]; out: readonly (Sent | Polled)[] };
  /** From here on a process polls these keys, from wherever. */
  assign: { in: readonly Key[]; out: Json };
  /** The same, but which of these it polls is up to the system, at any time. */
  subscribe: { in: readonly Key[]; out: Json };
  /** The process goes on with another client. */
  crash: { in: Json; out: Json };
};

type Act = Operation<KafkaSignature>;

/** A message of one key. All are different. */
interface Message {
  readonly text: string;
  sender: Act | undefined;
  poller: Act | undefined;
  offset: number | undefined;
  /** The operation that reported the offset. */
  by: Act | undefined;
}

interface Log {
  readonly messages: Map<string, Message>;
  readonly byOffset: Map<number, Message>;
}

export const kafka: Checker<KafkaSignature> = {
  name: "kafka",
  check: (history) => check(history, true),
};

/**
 * This variant does not check whether polls reached the end of each log, for a workload that does so itself
 * (whole-log.ts).
 */
export const kafkaWithoutEnds: Checker<KafkaSignature> = {
  name: "kafka",
  check: (history) => check(history, false),
};

/** Neither Jepsen's nor Maelstrom's workload bounds the time after which a poll must return a message. */
export const POLL_LAG: Omission = {
  what: "the lag of polls before the final polls",
  why: "this log guarantees no recency",
};

/** What the checker leaves out of a history that has such an operation. */
const UNCHECKED = [
  ["txn", { what: "isolation between transactions", why: "the checker of logs looks for no cycles" }],
  [
    "subscribe",
    {
      what: "skipped and repeated messages of subscribers",
      why: "the store may reassign their keys at any time",
      remedy: "Let some consumers use `assign`.",
    },
  ],
] as const;

function check(history: History<KafkaSignature>, checksEnds: boolean): Verdict {
  const verdict = new LogCheck(history).verdict(checksEnds);
  const notCompared = UNCHECKED.flatMap(([f, omission]) =>
    history.byFunction(f).length > 0 ? omission : [],
  );
  return notCompared.length === 0 ? verdict : { ...verdict, notCompared };
}

/** Empty polls in a row that show the end of a log. One may just have timed out. */
const EMPTY_POLLS = 2;

class LogCheck {
  readonly #history: History<KafkaSignature>;
  readonly #findings = new Findings();
  readonly #logs = new Map<string, Log>();
  /** Acknowledged messages that a poll shows to be lost. `proof` follows "No consumer ever polled it,". */
  readonly #losses = new Map<Message, { readonly key: string; readonly poll: Act; readonly proof: string }>();
  #polled = 0;
  /** The reason why polled messages cannot be attributed to their sends, if there is one. */
  #doubt: string | undefined;
  /** The messages that were sent twice. Only the others are checked. */
  readonly #ambiguous = new Set<Message>();

  constructor(history: History<KafkaSignature>) {
    this.#history = history;
  }

  verdict(checksEnds: boolean) {
    for (const act of this.#history.client) this.#noteSenders(act);
    for (const act of this.#history.client) this.#noteSends(act);
    for (const act of this.#history.client) this.#notePolls(act);
    for (const [key, log] of this.#logs) {
      this.#checkOrder(key, log);
      this.#checkLosses(key, log);
    }
    if (checksEnds && !this.#history.columns.unfinished) this.#checkEnds();
    let sent = 0;
    let unseen = 0;
    for (const { messages } of this.#logs.values())
      for (const { sender, poller } of messages.values()) {
        if (sender?.type !== "ok") continue;
        sent++;
        if (poller === undefined) unseen++;
      }
    this.#reportLosses(sent);
    this.#checkContinuity();
    if (this.#doubt !== undefined && this.#findings.none)
      return this.#findings.verdict("kafka", this.#logs.size, "keys", { doubt: this.#doubt });
    const unpolled =
      checksEnds && unseen > 0
        ? `${unseen} of ${sent} acknowledged messages were never polled, and may be lost`
        : undefined;
    return this.#findings.verdict("kafka", this.#polled, "polled messages", {
      doubt: sent === 0 ? "no message was sent for certain, so none could be lost" : unpolled,
      evidence: { sent, unseen, keys: this.#logs.size },
    });
  }

  #reportLosses(outOf: number): void {
    for (const [{ text, offset, sender }, { key, poll, proof }] of this.#losses)
      this.#findings.add(
        "lost message",
        "log: nothing acknowledged is lost",
        [(sender as Act).completeIndex, poll.completeIndex],
        () =>
          `${who(sender as Act)} had ${text} acknowledged in ${key} at offset ${offset}. No consumer ever polled it, ${proof}.`,
        { key, element: text, offset, affected: this.#losses.size, outOf },
      );
  }

  #message(key: string, value: Json): Message {
    let log = this.#logs.get(key);
    if (log === undefined) {
      log = { messages: new Map(), byOffset: new Map() };
      this.#logs.set(key, log);
    }
    const text = JSON.stringify(canonical(value));
    let message = log.messages.get(text);
    if (message === undefined) {
      message = { text, sender: undefined, poller: undefined, offset: undefined, by: undefined };
      log.messages.set(text, message);
    }
    return message;
  }

  #noteSenders(act: Act): void {
    if (act.f !== "send" && act.f !== "txn") return;
    for (const step of act.input) {
      if (step[0] !== "send") continue;
      const message = this.#message(nameOf(step[1]), step[2]);
      if (message.sender !== undefined) {
        this.#ambiguous.add(message);
        this.#doubt ??= `${message.text} was sent to ${nameOf(step[1])} twice, so a poll does not show which it got`;
      }
      message.sender = act;
    }
  }

  #noteSends(act: Act): void {
    if (act.f !== "send" && act.f !== "txn") return;
    act.input.forEach((step, i) => {
      if (step[0] !== "send") return;
      const [, key, value] = step;
      const message = this.#message(nameOf(key), value);
      if (this.#ambiguous.has(message)) return;
      const answer = act.output?.[i]?.[2] as Json | undefined;
      if (
        !Array.isArray(answer) ||
        answer.length !== 2 ||
        JSON.stringify(canonical(answer[1])) !== message.text
      )
        return;
      this.#place(nameOf(key), message, answer[0], act);
    });
  }

  #notePolls(act: Act): void {
    for (const [key, entries] of polledBy(act))
      for (const [offset, value] of entries) {
        const message = this.#message(key, value);
        if (this.#ambiguous.has(message)) continue;
        this.#polled++;
        this.#checkOrigin(key, message, act);
        message.poller ??= act;
        this.#place(key, message, offset, act);
      }
  }

  #checkOrigin(key: string, { text, sender }: Message, act: Act): void {
    if (sender === undefined || sender.invokeIndex > act.completeIndex)
      this.#findings.add(
        "unexpected message",
        "log: nothing from nowhere",
        [act.completeIndex],
        () => `${who(act)} polled ${text} from ${key}, which no client had tried to send by then.`,
        { key, value: text, ...(sender && { isWrittenLater: true }) },
      );
    else if (sender.type === "fail")
      this.#findings.add(
        "aborted read",
        "log: a failed send has no effect",
        [sender.completeIndex, act.completeIndex],
        () =>
          `${who(act)} polled ${text} from ${key}, although the send by ${who(sender)} had definitely failed (${sender.error}).`,
        { key, value: text },
      );
    else if (sender === act)
      this.#findings.add(
        "precommitted read",
        "log: only what is committed is polled",
        [act.completeIndex],
        () => `${who(act)} polled ${text} from ${key} in the transaction that sent it.`,
        { key, value: text },
      );
  }

  /** Records the offset that an operation reported for a message. */
  #place(key: string, message: Message, offset: Json, act: Act): void {
    if (typeof offset !== "number") return;
    const { byOffset } = this.#logs.get(key) as Log;
    const { by: before, offset: known } = message;
    if (before !== undefined && known !== offset)
      this.#findings.add(
        "duplicated message",
        "log: each message once",
        [before.completeIndex, act.completeIndex],
        () =>
          `${message.text} is in ${key} at offset ${known} for ${who(before)}, and at ${offset} for ${who(act)}.`,
        { key, element: message.text, offsets: [known ?? null, offset] },
      );
    const other = byOffset.get(offset);
    if (other !== undefined && other !== message)
      this.#findings.add(
        "inconsistent offsets",
        "log: one message at each offset",
        [(other.by as Act).completeIndex, act.completeIndex],
        () =>
          `Offset ${offset} of ${key} has ${other.text} for ${who(other.by as Act)}, and ${message.text} for ${who(act)}.`,
        { key, offset, value: message.text, otherValue: other.text },
      );
    else byOffset.set(offset, message);
    if (before !== undefined) return;
    message.offset = offset;
    message.by = act;
  }

  /** A message that was sent after another was acknowledged must have a greater offset. */
  #checkOrder(key: string, { messages }: Log): void {
    const sends: { text: string; offset: number; invokeIndex: number; completeIndex: number; sender: Act }[] =
      [];
    for (const { text, offset, sender } of messages.values())
      if (offset !== undefined && sender?.type === "ok")
        sends.push({
          text,
          offset,
          sender,
          invokeIndex: sender.invokeIndex,
          completeIndex: sender.completeIndex,
        });
    visitPrecedents(
      sends,
      ({ offset }) => offset,
      (later, earlier) => {
        if (later.offset > earlier.offset) return;
        this.#findings.add(
          "message out of order",
          "log: offsets grow",
          [earlier.completeIndex, later.invokeIndex, later.completeIndex],
          () =>
            `${who(earlier.sender)} had sent ${earlier.text} to ${key}, at offset ${earlier.offset}, before ${who(later.sender)} began to send ${later.text}, which is at offset ${later.offset}.`,
          { key, offset: later.offset, earlierOffset: earlier.offset },
        );
      },
    );
  }

  /** A poll that reached an offset shows that all earlier offsets could be polled. */
  #checkLosses(key: string, { messages }: Log): void {
    let last: Message | undefined;
    for (const message of messages.values())
      if (message.poller !== undefined && message.offset !== undefined)
        if (last === undefined || message.offset > (last.offset as number)) last = message;
    if (last === undefined) return;
    const { poller: reader, offset: reached, text: seen } = last as Required<Message> & { poller: Act };
    const proof = `though ${who(reader)} got to ${seen} at offset ${reached}`;
    this.#noteLosses(key, (offset) => offset <= (reached as number), reader, proof);
  }

  #noteLosses(key: string, isPassed: (offset: number) => boolean, poll: Act, proof: string): void {
    for (const message of this.#logs.get(key)?.messages.values() ?? []) {
      const { sender, poller, offset } = message;
      if (sender?.type !== "ok" || poller !== undefined || offset === undefined) continue;
      if (isPassed(offset) && !this.#losses.has(message)) this.#losses.set(message, { key, poll, proof });
    }
  }

  /** A consumer that was assigned a key after the last send, read from it, and then got nothing more, saw its end. */
  #checkEnds(): void {
    const { client } = this.#history;
    const lastSend = client.reduce(
      (last, { f, type, completeIndex }) =>
        type === "ok" && (f === "send" || f === "txn") ? Math.max(last, completeIndex) : last,
      -1,
    );
    const consumers = new Map<number, { readonly reached: Map<string, number>; empty: Act[] }>();
    for (const act of client) {
      const { process, f, type, invokeIndex } = act;
      if (invokeIndex < lastSend) continue;
      const consumer = consumers.get(process);
      if (f === "assign" && type === "ok") consumers.set(process, { reached: new Map(), empty: [] });
      else if (f === "assign" || f === "subscribe") consumers.delete(process);
      if (f !== "poll" || type !== "ok" || consumer === undefined) continue;
      const polled = [...polledBy(act)].filter(([, entries]) => entries.length > 0);
      for (const [key, entries] of polled) consumer.reached.set(key, entries.at(-1)?.[0] ?? Number.NaN);
      if (polled.length > 0) consumer.empty = [];
      else consumer.empty.push(act);
    }
    const ends = new Map<string, { readonly offset: number; readonly poll: Act }>();
    for (const { reached, empty } of consumers.values())
      if (empty.length >= EMPTY_POLLS)
        for (const [key, offset] of reached) ends.set(key, { offset, poll: empty.at(-1) as Act });
    for (const [key, { offset: end, poll }] of ends)
      this.#noteLosses(
        key,
        (offset) => offset > end,
        poll,
        `and the final polls by ${who(poll)} end at offset ${end}`,
      );
  }

  /** If an `assign` has returned the offsets from which its consumer polls, the first poll skips nothing after those. */
  #checkStart(
    key: string,
    first: number,
    polled: readonly number[],
    assign: Act | undefined,
    poll: Act,
  ): void {
    if (assign === undefined || Array.isArray(assign.output)) return;
    const start: unknown = Object(assign.output)[key];
    if (typeof start !== "number") return;
    const skipped = polled[lowerBound(polled, (offset) => offset < start)];
    if (skipped === undefined || skipped >= first) return;
    this.#findings.add(
      "skipped message",
      "log: polls go on",
      [assign.completeIndex, poll.completeIndex],
      () =>
        `${who(poll)} polled ${key} from offset ${start} and was given offset ${first} first, but not offset ${skipped}, which others polled.`,
      { key, offset: skipped, against: undefined },
    );
  }

  /** A process that polls again gets what follows. */
  #checkContinuity(): void {
    const offsets = new Map<
      string,
      { readonly order: readonly number[]; readonly place: Map<number, number> }
    >();
    for (const [key, { messages }] of this.#logs) {
      const order = [...messages.values()]
        .filter(({ poller, offset }) => poller !== undefined && offset !== undefined)
        .map(({ offset }) => offset as number)
        .sort((a, b) => a - b);
      offsets.set(key, { order, place: new Map(order.map((offset, i) => [offset, i])) });
    }
    /** By process and key: the last offset polled, and by what; undefined for a process that the system assigns keys. */
    const positions = new Map<
      number,
      Map<string, { readonly offset: number; readonly act: Act }> | undefined
    >();
    const assigns = new Map<number, Act>();
    for (const act of this.#history.client) {
      const { process, f } = act;
      if (f === "assign" && act.type === "ok") assigns.set(process, act);
      else if (f === "assign" || f === "crash") assigns.delete(process);
      if (f === "subscribe") positions.set(process, undefined);
      else if (f === "assign" || f === "crash") positions.set(process, new Map());
      if (!positions.has(process)) positions.set(process, new Map());
      const own = positions.get(process);
      if (own === undefined) continue;
      for (const [key, entries] of polledBy(act))
        for (const [offset] of entries) {
          if (offset === null) continue;
          const before = own.get(key);
          own.set(key, { offset, act });
          if (before === undefined) {
            this.#checkStart(key, offset, offsets.get(key)?.order ?? [], assigns.get(process), act);
            continue;
          }
          const { order, place } = offsets.get(key) as {
            order: readonly number[];
            place: Map<number, number>;
          };
          const witness = [before.act.completeIndex, act.completeIndex];
          if (offset <= before.offset)
            this.#findings.add(
              "poll went back",
              "log: polls go on",
              witness,
              () => `${who(act)} polled offset ${offset} of ${key}, after offset ${before.offset}.`,
              { key, offset, earlierOffset: before.offset },
            );
          else if ((place.get(offset) as number) > (place.get(before.offset) as number) + 1)
            this.#findings.add(
              "skipped message",
              "log: polls go on",
              witness,
              () => {
                const missed = order[(place.get(before.offset) as number) + 1];
                return `${who(act)} polled offset ${offset} of ${key} right after offset ${before.offset}, and was never given offset ${missed}, which others polled.`;
              },
              { key, offset: order[(place.get(before.offset) as number) + 1], against: undefined },
            );
        }
    }
  }
}

/** What an operation polled, key by key, in its order. */
function* polledBy(act: Act): Generator<[string, Entries]> {
  if ((act.f !== "poll" && act.f !== "txn") || act.type !== "ok") return;
  for (const step of act.output) if (step[0] === "poll") yield* Object.entries(step[1] ?? {});
}

/** As the keys of what is polled are written. */
function nameOf(key: Key): string {
  return typeof key === "string" ? key : JSON.stringify(canonical(key));
}
