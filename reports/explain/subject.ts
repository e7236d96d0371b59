/** The key, element, job or lease that a violation is about, and the messages that mention it. */
import type { Facts } from "../../core/checker.ts";
import { mentions } from "../../core/cluster/traffic/decoded.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { MessageRecord } from "../../core/result.ts";
import { listed } from "../html/format.ts";
import { literal } from "./values.ts";

export interface Subject {
  /** "element 28", "key r0", "id-7" */
  readonly name: string;
  /** What stands for it in operations and messages. */
  readonly words: readonly string[];
  /** Whether it is an id that clients chose, so that whatever mentions it is about it. A number may be a coincidence. */
  readonly isId: boolean;
}

/** Facts that name a thing, the most specific first. */
const THINGS = ["element", "instance", "lease", "key", "row"] as const;
/** A message that arrives more often is a poll or a heartbeat. */
const MOST_REPEATS = 5;

/** Without such a fact, as for a user's property, it is the ids in the arguments of the witness. */
export function subjectOf(facts: Facts, witness: readonly Operation[]): Subject | undefined {
  if (typeof facts.id === "string") return { name: facts.id, words: [facts.id], isId: true };
  const kind = THINGS.find((each) => isScalar(facts[each]));
  if (kind !== undefined) {
    // A store of one register need not send its key.
    const values = kind === "key" ? [facts.newerValue, facts.from] : [];
    const words = [facts[kind], ...values].filter(isScalar).map(String);
    return { name: `${kind} ${literal(facts[kind] as Json)}`, words, isId: false };
  }
  return idsIn(witness);
}

/** The ids in the arguments of operations, as one subject. */
export function idsIn(operations: readonly Operation[]): Subject | undefined {
  const ids = [...new Set(operations.flatMap(({ input }) => leavesOf(input).filter(isId)))];
  return ids.length === 0 ? undefined : { name: listed(ids.map(literal)), words: ids, isId: true };
}

/** The strings and numbers anywhere in a value. */
export function leavesOf(value: Json | undefined): (string | number)[] {
  if (isScalar(value)) return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(leavesOf) : [];
}

export function isAbout({ words }: Subject, text: string): boolean {
  return words.some((word) => mentions(text, word));
}

/** The size of a message that could not be read is none of its contents. */
export function messagesAbout(subject: Subject, messages: readonly MessageRecord[]): MessageRecord[] {
  return messages.filter(
    ({ what, connection, decoded }) =>
      (connection === undefined || decoded !== undefined) && isAbout(subject, what),
  );
}

/** The deliveries of each message that a node received several times from other nodes. */
export function repeatsIn(messages: readonly MessageRecord[]): MessageRecord[][] {
  const groups = new Map<string, MessageRecord[]>();
  for (const message of messages) {
    if (message.arrived === null || message.from === CLIENTS || message.to === CLIENTS) continue;
    const name = `${message.to} ${message.what}`;
    if (!groups.get(name)?.push(message)) groups.set(name, [message]);
  }
  return [...groups.values()].filter(({ length }) => length > 1 && length <= MOST_REPEATS);
}

function isScalar(value: Json | undefined): value is string | number {
  return typeof value === "string" || typeof value === "number";
}

function isId(value: string | number): value is string {
  return (
    typeof value === "string" &&
    value.length > 2 &&
    Number.isNaN(Number(value)) &&
    [...value].some((each) => each >= "0" && each <= "9")
  );
}
