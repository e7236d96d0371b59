/** Reads a store's messages as those of figure 2 in the Raft paper. */
import { isObject } from "../history/json.ts";
import { hashLabel } from "../runtime/random.ts";
import type { RaftField, RaftProtocol } from "./declaration.ts";
import { Fields, ownValuesOf, type Values } from "./fields.ts";

/** A place in a log. Its term is 0 if it is unknown, or before the first entry. */
export interface Position {
  readonly index: number;
  readonly term: number;
}

export interface Entry extends Position {
  /** A hash; undefined if the entry has none. */
  readonly command: number | undefined;
}

export interface Vote {
  readonly kind: "vote";
  readonly term: number;
  readonly last: Position;
}

export interface Append {
  readonly kind: "append";
  readonly term: number;
  readonly previous: Position;
  readonly entries: readonly Entry[];
  readonly commit: number;
}

/** The last index that a request covers. */
export function endOf({ previous, entries }: Append): number {
  return previous.index + entries.length;
}

export type Request = Vote | Append | { readonly kind: "snapshot" } | { readonly kind: "ignored" };

export interface Reply {
  readonly kind: "reply";
  readonly to: "vote" | "append";
  /** 0 if it has none. */
  readonly term: number;
  readonly isOk: boolean;
  /** 0 if it has none. */
  readonly matchIndex: number;
  /** Its greatest number beside the term, by which it may tell the leader of more entries than it was sent. */
  readonly hint: number;
}

const PRE_VOTE = /pre[-_ ]?(vote|elect)/i;
const RPC = /snapshot|vote|append|heartbeat/i;
const OUTCOMES = { vote: "voteGranted", append: "success" } as const;
const REPLY = /resp|repl(y|ies)|result|res$|ack$/i;
/** The fields by which requests for votes may differ in their meaning. */
const VARIANTS = /type|kind|phase|method|group|shard/;

/** Stores omit zero and false, so that is what a missing field means, provided that it is `seen` at all. */
export class Messages {
  readonly seen = new Set<RaftField>();
  /** The sorts of requests for votes. A second one may be a pre-vote, or belong to another group. */
  readonly sortsOfVotes = new Set<string>();
  hasIgnored = false;
  /** Set if replies are requests of their own. A response then says only that a message has arrived. */
  isOneWay = false;
  readonly fields: Fields;
  readonly #ignore: RaftProtocol["ignore"];

  constructor(protocol: RaftProtocol) {
    this.fields = new Fields(protocol);
    this.#ignore = protocol.ignore;
  }

  /** A message that has to say by itself what it is. Undefined if it is none of Raft's. */
  read(body: object, route: string): Request | Reply | undefined {
    const message = new Message(this.fields, body, route, this.seen);
    const kind = kindOf(message);
    if (kind === undefined) return undefined;
    if (this.#isIgnored(message)) {
      this.hasIgnored = true;
      return kind.endsWith("reply") ? undefined : { kind: "ignored" };
    }
    if (kind === "snapshot") return { kind };
    if (kind === "vote reply" || kind === "append reply")
      return replyIn(message, kind === "vote reply" ? "vote" : "append");
    const term = message.number("term");
    if (term === undefined) return undefined;
    if (kind === "append") return appendIn(message, term);
    if (this.#ignore === undefined && this.sortsOfVotes.size < 2) this.sortsOfVotes.add(sortOf(message));
    return { kind, term, last: message.position("lastLogIndex", "lastLogTerm") };
  }

  /** A message as the reply to a request of this kind. If it `mayBeOther`, it must have the field of such a reply. */
  reply(body: object, route: string, to: Request["kind"] | undefined, mayBeOther = false): Reply | undefined {
    if (to !== "vote" && to !== "append") return undefined;
    const message = new Message(this.fields, body, route, this.seen);
    return mayBeOther && (!message.has(OUTCOMES[to]) || this.#isIgnored(message))
      ? undefined
      : replyIn(message, to);
  }

  #isIgnored({ body, route, label, values }: Message): boolean {
    if (this.#ignore !== undefined && this.fields.call(this.#ignore, body, route)) return true;
    if (PRE_VOTE.test(label) || PRE_VOTE.test(route)) return true;
    for (const [name, value] of values)
      if ((value === true || isObject(value)) && PRE_VOTE.test(name)) return true;
    return false;
  }
}

class Message {
  readonly fields: Fields;
  readonly body: object;
  readonly route: string;
  readonly values: Values;
  readonly seen: Set<RaftField>;

  constructor(fields: Fields, body: object, route: string, seen: Set<RaftField>) {
    this.fields = fields;
    this.body = body;
    this.route = route.replace(/\?.*/, "");
    this.values = fields.valuesOf(body);
    this.seen = seen;
  }

  /** Its type if that names an RPC, or else the end of its route. */
  get label(): string {
    const type = this.get("type");
    return typeof type === "string" && (RPC.test(type) || PRE_VOTE.test(type))
      ? type
      : this.route.slice(this.route.lastIndexOf("/") + 1);
  }

  get(field: RaftField): unknown {
    return this.fields.get(field, this.body, this.values, this.route);
  }

  has(...fields: RaftField[]): boolean {
    return fields.some((field) => this.get(field) !== undefined);
  }

  number(field: RaftField): number | undefined {
    const number = numberIn(this.get(field));
    if (number !== undefined) this.seen.add(field);
    return number;
  }

  position(index: RaftField, term: RaftField): Position {
    return { index: this.number(index) ?? 0, term: Math.max(0, this.number(term) ?? 0) };
  }
}

/** JSON has 64-bit numbers as texts. */
function numberIn(value: unknown): number | undefined {
  const number = typeof value === "string" && /^-?\d+$/.test(value) ? Number(value) : value;
  return Number.isSafeInteger(number) ? (number as number) : undefined;
}

function isTrue(value: unknown): boolean {
  return value === true || value === 1 || value === "true";
}

type Kind = "vote" | "append" | "snapshot" | "vote reply" | "append reply";

/** The fields decide. The label only chooses among them, since one type may have the fields of all messages. */
function kindOf(message: Message): Kind | undefined {
  const { label } = message;
  const named = /snapshot/i.test(label)
    ? "snapshot"
    : /vote/i.test(label)
      ? "vote"
      : /append|heartbeat/i.test(label)
        ? "append"
        : undefined;
  if (named !== undefined && REPLY.test(label)) return named === "snapshot" ? undefined : `${named} reply`;
  if (named === "snapshot") return named;
  const kinds = [voteKindOf(message, named === "vote"), appendKindOf(message, named === "append")];
  if (named !== undefined) return kinds[named === "vote" ? 0 : 1];
  const fitting = kinds.filter((kind) => kind !== undefined);
  if (fitting.length === 0 && message.has("lastIncludedIndex")) return "snapshot";
  return fitting.length === 1 ? fitting[0] : undefined;
}

/** A reply may repeat fields of its request. */
function voteKindOf(message: Message, isNamed: boolean): Kind | undefined {
  const hasLog = message.has("lastLogIndex") && message.has("lastLogTerm");
  const granted = message.get("voteGranted");
  if (granted !== undefined)
    return hasLog && message.has("candidateId") && !isTrue(granted) ? "vote" : "vote reply";
  return isNamed || message.has("candidateId") || (hasLog && !message.has("success", "leaderId"))
    ? "vote"
    : undefined;
}

function appendKindOf(message: Message, isNamed: boolean): Kind | undefined {
  const success = message.get("success");
  if (success !== undefined)
    return message.has("entries", "leaderCommit") && !isTrue(success) ? "append" : "append reply";
  if (message.has("prevLogIndex", "prevLogTerm", "leaderCommit")) return "append";
  const signs = [
    isNamed,
    message.has("entries"),
    message.has("leaderId"),
    /appendentries/i.test(message.label),
  ];
  return signs.filter(Boolean).length > 1 ? "append" : undefined;
}

function appendIn(message: Message, term: number): Append {
  const { fields, route, seen } = message;
  const previous = message.position("prevLogIndex", "prevLogTerm");
  const given = message.get("entries");
  const entries = (Array.isArray(given) ? given : []).map((each: unknown, i): Entry => {
    const [entry, values] = [Object(each), ownValuesOf(isObject(each) ? each : {})];
    const own = numberIn(fields.get("entryTerm", entry, values, route));
    const command = fields.get("command", entry, values, route);
    seen.add("entries");
    if (own !== undefined) seen.add("entryTerm");
    if (command !== undefined) seen.add("command");
    const text = canonical(command);
    return {
      index: previous.index + 1 + i,
      term: own ?? 0,
      command: text === "" ? undefined : hashLabel(0, text),
    };
  });
  return { kind: "append", term, previous, entries, commit: message.number("leaderCommit") ?? 0 };
}

function replyIn(message: Message, to: Reply["to"]): Reply {
  const field = OUTCOMES[to];
  const isOk = isTrue(message.get(field));
  if (isOk) message.seen.add(field);
  let hint = 0;
  for (const [name, value] of message.values)
    if (!name.endsWith("term")) hint = Math.max(hint, numberIn(value) ?? 0);
  return {
    kind: "reply",
    to,
    term: message.number("term") ?? 0,
    isOk,
    matchIndex: message.number("matchIndex") ?? 0,
    hint,
  };
}

function sortOf({ route, values }: Message): string {
  const marks = [...values].flatMap(([name, value]) =>
    value === true || (VARIANTS.test(name) && typeof value !== "object") ? `${name}: ${value}` : [],
  );
  return `${route.replace(/\d+/g, "*")} {${marks.sort().join(", ")}}`.trim();
}

/** A value as a text that stays the same when a store saves and loads it: without order, and without empty fields. */
function canonical(value: unknown, depth = 0): string {
  if (typeof value !== "object" || value === null) return value ? String(value) : "";
  if (depth > 32) return "";
  const parts = Object.entries(value).map(([name, part]) => [name, canonical(part, depth + 1)]);
  return parts
    .flatMap(([name, text]) => (text === "" ? [] : `${name}(${text})`))
    .sort()
    .join();
}
