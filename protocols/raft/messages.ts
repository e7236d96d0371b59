/** Reads a store's messages as those of figure 2 in the Raft paper. */

import { finished } from "../../core/cluster/traffic/text.ts";
import { isObject } from "../../core/history/json.ts";
import { hashLabel } from "../../core/runtime/random.ts";
import type { Doubt } from "./breaches.ts";
import type { RaftField, RaftProtocol } from "./declaration.ts";
import { Fields, isTrue, type Message, numberIn, ownValuesOf, property } from "./fields.ts";
import { isCertain, isPreVote, kindOf, namesConsent, OUTCOMES, REFUSAL, type Rpc, rpcOf } from "./kinds.ts";
import type { Position } from "./position.ts";

export interface Entry extends Position {
  /** A hash; undefined if the entry has none. */
  readonly command: number | undefined;
  /** The command itself, unless the system has said which parts of it count. */
  readonly parts: unknown;
}

export interface Vote {
  readonly kind: "vote";
  readonly term: number;
  readonly last: Position;
  /** False if it has so few fields that it may be another message. It then convicts nobody. */
  readonly isCertain: boolean;
}

export interface Append {
  readonly kind: "append";
  readonly term: number;
  readonly previous: Position;
  readonly entries: readonly Entry[];
  readonly commit: number;
  readonly isCertain: boolean;
  /** Its `leaderId` as a text, which is empty if it has none. */
  readonly leader: string;
  /** Whether an entry after the log's first looks like a change of members. */
  readonly hasConfiguration: boolean;
}

/** The last index that a request covers. */
export function endOf({ previous, entries }: Append): number {
  return previous.index + entries.length;
}

/** A snapshot, or one of its chunks. Its numbers are 0 if it has none. */
export interface Snapshot {
  readonly kind: "snapshot";
  readonly term: number;
  readonly index: number;
  readonly isFirst: boolean;
  readonly isLast: boolean;
}

export type Request = Vote | Append | Snapshot | { readonly kind: "ignored"; readonly preVote?: Vote };

export interface Reply {
  readonly kind: "reply";
  readonly to: Request["kind"];
  /** 0 if it has none. */
  readonly term: number;
  readonly isOk: boolean;
  readonly matchIndex: number | undefined;
  /** Its greatest number beside the term, by which it may tell the leader of more entries than it was sent. */
  readonly hint: number;
  /** Its lowest field that may be a `matchIndex` by another name. */
  readonly limit: { readonly name: string; readonly index: number } | undefined;
  /** Of a refusal: whether it says that the previous entry is missing, and where it says that the log ends. */
  readonly isConflict: boolean | undefined;
  readonly lastIndex: number | undefined;
}

const DEEPEST_VALUE = 32;
const CONFIGURATION = /conf|member|voter|learner|peer|server|joint|(add|remove)[-_ ]?node/i;
const STORED = /match|durable|stored|persist|sync|flush|written|accepted/;
const INDEX = /^(?!.*(conflict|commit|applied|prev|first|snapshot|read)).*(index|idx|last|next|upto|length)/;

/** Stores omit zero and false, so that is what a missing field means, provided that it is `seen` at all. */
export class Messages {
  readonly seen = new Set<RaftField>();
  /** For a field that is not seen, the declaration that would probably show it. */
  readonly advice = new Map<RaftField, string>();
  /** Set if a term may have several leaders by design, or if entries have other indexes than their places say. */
  readonly doubts: { terms?: Doubt; indexes?: Doubt } = {};
  readonly fields: Fields;
  readonly #ignore: RaftProtocol["ignore"];
  readonly #ignored = new Set<string>();
  /** By how much the own index of the first entry differed from its place. */
  #shift: number | undefined;

  constructor(protocol: RaftProtocol) {
    this.fields = new Fields(protocol);
    this.#ignore = protocol.ignore;
  }

  /** Whether a one-way vote may answer a request that was ignored. */
  get mixesVotes(): boolean {
    return this.#ignored.has("vote") && !this.#ignored.has("vote reply");
  }

  /** A message that has to say by itself what it is. Undefined if it is not understood. */
  read(message: Message): Request | Reply | undefined {
    const kind = kindOf(message);
    const isExcluded = this.isExcluded(message);
    if (isExcluded || isPreVote(message)) {
      if (kind === undefined) return undefined;
      this.#ignored.add(kind);
      if (kind.endsWith("reply")) return this.reply(message, "ignored");
      const term = kind === "vote" && !isExcluded ? numberIn(message.get("term")) : undefined;
      return { kind: "ignored", ...(term !== undefined && { preVote: this.#vote(message, term) }) };
    }
    if (kind === undefined) return undefined;
    if (kind.endsWith("reply")) return this.reply(message, kind.split(" ")[0] as Rpc);
    const term = this.#number(message, "term");
    if (kind === "snapshot") {
      const { values } = message;
      const index = this.#number(message, "lastIncludedIndex") ?? 0;
      const isLast = values.has("done") ? isTrue(values.get("done")) : true;
      return { kind, term: term ?? 0, index, isFirst: !numberIn(values.get("offset")), isLast };
    }
    if (term === undefined) return undefined;
    this.#checkTerm(message);
    return kind === "append" ? this.#append(message, term) : this.#vote(message, term);
  }

  #vote(message: Message, term: number): Vote {
    const last = this.#position(message, "lastLogIndex", "lastLogTerm");
    return { kind: "vote", term, last, isCertain: isCertain(message, "vote") };
  }

  /** Whether the system says that the message does not count. */
  isExcluded(message: Message): boolean {
    const ignore = this.#ignore;
    return Boolean(ignore && this.fields.call(() => ignore(message.body, message.route, message.via)));
  }

  /** A message as the reply to a request of this kind. */
  reply(message: Message, to: Request["kind"]): Reply {
    const outcome = message.get(to === "vote" ? "voteGranted" : "success");
    const isOk = isTrue(outcome ?? to === "snapshot");
    if (to === "vote" || to === "append") {
      if (isOk) this.seen.add(OUTCOMES[to]);
      else if (outcome === undefined) this.advise(message, to);
    }
    let hint = 0;
    let limit: Reply["limit"];
    for (const [name, value] of message.values) {
      const number = numberIn(value);
      if (number === undefined || name.endsWith("term")) continue;
      hint = Math.max(hint, number);
      const index = name.includes("next") ? number - 1 : number;
      if ((STORED.test(name) || (number > 0 && INDEX.test(name))) && index < (limit?.index ?? Infinity))
        limit = { name, index };
    }
    const conflict = isOk ? undefined : message.get("conflict");
    const omitted = this.seen.has("matchIndex") || this.fields.isDeclared("matchIndex") ? 0 : undefined;
    return {
      kind: "reply",
      to,
      term: numberIn(message.get("term")) ?? 0,
      isOk,
      matchIndex: isOk && to === "append" ? (this.#number(message, "matchIndex") ?? omitted) : undefined,
      hint,
      limit,
      isConflict: this.fields.isDeclared("conflict") ? Boolean(conflict) : conflict === true || undefined,
      lastIndex: numberIn(message.get("lastLogIndex")) || undefined,
    };
  }

  /** Returns the declaration that reads the message as a consent to this RPC, if one of its flags or its type says so. */
  advise(message: Message, rpc: "vote" | "append"): string | undefined {
    const { body, type, route, values } = message;
    if ((rpcOf(message) ?? rpc) !== rpc || REFUSAL.test(type || route)) return undefined;
    const [flag] = [...values].find(([name, value]) => value === true && namesConsent(name)) ?? [];
    const [key] = Object.entries(body).find(([, value]) => value === type) ?? [];
    const test = key && namesConsent(type) && `message${property(key)} === ${JSON.stringify(type)}`;
    if (!flag && !test) return undefined;
    const reader = flag ? JSON.stringify(flag) : `(message) => ${test}`;
    const line = `fields: { ${OUTCOMES[rpc]}: ${finished(reader)} } in protocol`;
    if (flag || rpcOf(message)) this.advice.set(OUTCOMES[rpc], line);
    return line;
  }

  /** openraft orders leaders by their term and their id. */
  #checkTerm(message: Message): void {
    const leader = message.get("leaderId");
    if (isObject(leader) && "term" in leader && "node_id" in leader && !this.fields.isComputed("term"))
      this.doubts.terms = {
        why: "a leader's id includes its term, so that a term may have several",
        remedy:
          "fields: { term: ({ vote }) => 1000 * vote.leader_id.term + vote.leader_id.node_id } in protocol",
      };
  }

  #append(message: Message, term: number): Append {
    const { fields, seen } = this;
    const previous = this.#position(message, "prevLogIndex", "prevLogTerm");
    const given = message.get("entries");
    let hasConfiguration = false;
    const entries = (Array.isArray(given) ? given : []).map((each: unknown, i): Entry => {
      const [entry, values] = [Object(each), ownValuesOf(isObject(each) ? each : {})];
      const index = previous.index + 1 + i;
      const own = numberIn(fields.get("entryTerm", entry, values, message.route));
      const command = fields.get("command", entry, values, message.route);
      seen.add("entries");
      if (own !== undefined) seen.add("entryTerm");
      if (command !== undefined) seen.add("command");
      this.#checkIndex(numberIn(values.get("index")), index);
      const text = canonical(command);
      hasConfiguration ||=
        index > 1 && CONFIGURATION.test(values.size === 2 && text ? text : canonical(each));
      return {
        index,
        term: own ?? 0,
        command: text === "" ? undefined : hashLabel(0, text),
        parts: fields.isComputed("command") ? undefined : command,
      };
    });
    return {
      kind: "append",
      term,
      previous,
      entries,
      commit: this.#number(message, "leaderCommit") ?? 0,
      isCertain: isCertain(message, "append"),
      leader: canonical(message.get("leaderId")),
      hasConfiguration,
    };
  }

  #checkIndex(own: number | undefined, place: number): void {
    if (!own || this.fields.isDeclared("prevLogIndex")) return;
    this.#shift ??= own - place;
    if (own - place !== this.#shift)
      this.doubts.indexes = {
        why: "the indexes of entries do not follow prevLogIndex",
        remedy: "fields: { prevLogIndex: (message) => message.entries[0].index - 1 } in protocol",
      };
  }

  #number(message: Message, field: RaftField): number | undefined {
    const number = numberIn(message.get(field));
    if (number !== undefined) this.seen.add(field);
    return number;
  }

  #position(message: Message, index: RaftField, term: RaftField): Position {
    return { index: this.#number(message, index) ?? 0, term: Math.max(0, this.#number(message, term) ?? 0) };
  }
}

/** The fields in which one command has more than another, if it lacks and changes nothing. */
export function gainedFields(less: unknown, more: unknown, depth = 0): string[] | undefined {
  if (!isObject(less) || !isObject(more) || depth > DEEPEST_VALUE) return undefined;
  const names = [...new Set([...Object.keys(less), ...Object.keys(more)])];
  const changed = names.filter((name) => canonical(less[name]) !== canonical(more[name]));
  const isGain = (name: string): unknown =>
    canonical(less[name]) === "" || gainedFields(less[name], more[name], depth + 1);
  return changed.every(isGain) ? changed : undefined;
}

/** A value as a text that stays the same when a store saves and loads it: without order, and without empty fields. */
function canonical(value: unknown, depth = 0): string {
  if (typeof value !== "object" || value === null) return value ? String(value) : "";
  if (depth > DEEPEST_VALUE) return "";
  const parts = Object.entries(value).map(([name, part]) => [name, canonical(part, depth + 1)]);
  return parts
    .flatMap(([name, text]) => (text === "" ? [] : `${name}(${text})`))
    .sort()
    .join();
}
