/**
 * Notices requests that differ by more than Raft's fields, so that they may belong to several groups or be pre-votes. A
 * mark is anything else that a request has: a part of its route, a header, its port, a field or a handshake.
 */

import { finished } from "../../core/cluster/traffic/text.ts";
import { isObject } from "../../core/history/json.ts";
import type { NodeId } from "../../core/history/op.ts";
import { parsedJson } from "../wire/json-stream.ts";
import type { Doubt } from "./breaches.ts";
import { ARGUMENTS, type Fields, type Message, plain, property } from "./fields.ts";

/** A mark with more values counts requests or tells the time. */
const MOST_VALUES = 256;
const DEEPEST_MARK = 3;
const USUAL_HEADER =
  /^(:|host$|content-|accept|user-agent$|connection$|sec-|te$|grpc-|authorization$|cookie$)/;
/** Names of a sender or a receiver, and flags of the real votes that follow a transfer. */
const HARMLESS =
  /^x?(raft)?(from|to|src|source|sender|dst|dest|destination|target|node|peer|server|candidate|leader)(id|addr|address|name|url)?$|^addr|transfer|force|disrupt/;
const UUID = /^[\da-f]{8}(-?[\da-f]{4}){3}-?[\da-f]{12}$/i;
const GROUP = /group|shard|partition|region|range|tablet/i;

/** The values that one mark has had. */
class Mark {
  readonly inVotes = new Set<unknown>();
  readonly inAppends = new Set<unknown>();
  /** How often it was sent, and how often with the same value as at some time before on that link. */
  uses = 0;
  repeats = 0;
  readonly byLink = new Map<string, Set<unknown>>();
  readonly #byReceiver = new Map<NodeId, unknown>();
  /** Whether each node has always got the same value, as of its own port. */
  namesReceiver = true;

  add(kind: "vote" | "append", from: NodeId, to: NodeId, value: unknown): void {
    const [all, link] = [kind === "vote" ? this.inVotes : this.inAppends, `${from} ${to}`];
    const known = this.byLink.get(link) ?? new Set();
    this.uses++;
    if (known.has(value)) this.repeats++;
    else if (known.size < MOST_VALUES) this.byLink.set(link, known.add(value));
    if (all.size < MOST_VALUES) all.add(value);
    this.namesReceiver &&= (this.#byReceiver.get(to) ?? value) === value;
    this.#byReceiver.set(to, value);
  }

  get isCounter(): boolean {
    return 2 * this.repeats < this.uses - this.byLink.size;
  }
}

/** A part of a handshake. */
interface Greeting {
  /** What the message calls itself, without anything that may name a group. */
  readonly kind: string;
  readonly marks: ReadonlyMap<string, unknown>;
}

export class Marks {
  /** By the expression with which `ignore` reads each. */
  readonly #marks = new Map<string, Mark>();
  /** The marks of each node's last request for a vote, and those with which the first leader won. */
  readonly #lastVotes = new Map<NodeId, Map<string, unknown>>();
  #winning: Map<string, unknown> | undefined;
  /** The marks that have differed between two requests for votes, with their values. */
  readonly #varying = new Map<string, Set<unknown>>();
  /** For each different handshake, its words and then each of its messages. */
  readonly #handshakes = new Map<string, readonly Greeting[]>();

  add(kind: "vote" | "append", from: NodeId, to: NodeId, message: Message): void {
    const own = marksOf(message);
    const sender = message.get(kind === "vote" ? "candidateId" : "leaderId");
    if (this.#handshakes.size < MOST_VALUES) {
      const parts = marksOfHandshake(message, [from, to, sender]);
      this.#handshakes.set(JSON.stringify(parts.map(({ marks }) => [...marks])), parts);
    }
    for (const [name, value] of own) {
      if (typeof value === "string" && /\D/.test(value) && (value === from || value === sender))
        own.delete(name);
      else {
        const mark = this.#marks.get(name) ?? new Mark();
        this.#marks.set(name, mark);
        mark.add(kind, from, to, value);
      }
    }
    const last = this.#lastVotes.get(from);
    if (kind === "append") this.#winning ??= last;
    else {
      this.#compare(own, last ?? own, true);
      this.#compare(own, this.#winning ?? own, false);
      this.#lastVotes.set(from, own);
    }
  }

  /** Set if the requests may belong to several groups. */
  get groups(): Doubt | undefined {
    for (const [name, mark] of this.#marks) {
      const { inVotes, inAppends } = mark;
      const shared = [...inVotes].filter((value) => inAppends.has(value));
      // A store may omit the number of its group 0, and a group may begin without an election.
      const isSeveral =
        (!mark.namesReceiver && inVotes.size > 1 && shared.length > 0 && !mark.isCounter) ||
        (shared.length > 0 && this.#varying.get(name)?.has(undefined) && !mark.isCounter) ||
        (!mark.namesReceiver && inAppends.size > 1 && (GROUP.test(name) || isNumbered(name, inAppends)));
      if (isSeveral) return this.#groupsBy(name, inAppends);
    }
    // A message that only some connections begin with is other traffic, such as a forwarded write.
    const handshakes = [...this.#handshakes.values()];
    const length = Math.min(...handshakes.map((parts) => parts.length));
    // Messages of different kinds, such as a greeting and a request to join, differ without naming groups.
    const alike = new Map<string, Greeting[]>();
    for (const parts of handshakes)
      for (const [i, part] of parts.slice(0, length).entries())
        alike.set(`${i} ${part.kind}`, [...(alike.get(`${i} ${part.kind}`) ?? []), part]);
    const [fewest] = [...alike.values()]
      .flatMap((parts) =>
        [...new Set(parts.flatMap(({ marks }) => [...marks.keys()]))].map((name) => ({
          name,
          values: new Set(parts.map(({ marks }) => marks.get(name))),
        })),
      )
      .filter(({ values }) => values.size > 1 && !isOneId(values))
      .sort((a, b) => a.values.size - b.values.size);
    return fewest && this.#groupsBy(fewest.name, fewest.values);
  }

  #groupsBy(name: string, values: ReadonlySet<unknown>): Doubt {
    return doubt(`${name} may name several groups`, [
      `${name} !== ${JSON.stringify([...values].sort()[0])}`,
      ...this.#preVoteTests(name),
    ]);
  }

  /** Set if some requests for votes may be pre-votes. */
  get preVotes(): Doubt | undefined {
    const tests = this.#preVoteTests();
    return tests.length > 0
      ? doubt("some requests for votes differ, and may be pre-votes", tests)
      : undefined;
  }

  #preVoteTests(except?: string): string[] {
    for (const [name, values] of this.#varying) {
      const mark = this.#marks.get(name) as Mark;
      const isOptional = values.has(undefined);
      if (name === except || (mark.namesReceiver && !isOptional)) continue;
      if (mark.isCounter && mark.inAppends.size > 1) continue;
      const value = [...values].find((each) => each !== this.#winning?.get(name));
      const isVote = value === undefined ? '"lastLogIndex" in message && ' : "";
      return [`${isVote}${name} === ${JSON.stringify(value)}`];
    }
    return [];
  }

  /** Two candidates may differ in their own numbers and texts, such as a priority. */
  #compare(one: Map<string, unknown>, other: Map<string, unknown>, isSameSender: boolean): void {
    for (const name of new Set([...one.keys(), ...other.keys()])) {
      const [a, b] = [one.get(name), other.get(name)];
      const isTelling =
        isSameSender || typeof a !== typeof b || typeof a === "boolean" || /^route|type|kind/i.test(name);
      if ((a || b) && a !== b && isTelling)
        this.#varying.set(name, (this.#varying.get(name) ?? new Set()).add(a).add(b));
    }
  }
}

/** A node that is joining does not know its cluster's id yet. Unlike the number 0, such an id is nobody's default. */
function isOneId(values: ReadonlySet<unknown>): boolean {
  return values.size === 2 && values.has(undefined) && [...values].some((value) => UUID.test(String(value)));
}

function isNumbered(name: string, values: ReadonlySet<unknown>): boolean {
  return name.startsWith("route") && [...values].every((value) => /\d/.test(String(value)));
}

function doubt(why: string, tests: readonly string[]): Doubt {
  const test = tests.map(finished).join(" || ");
  const names = /\bvia\./.test(test)
    ? "message, route, via"
    : /\broute\./.test(test)
      ? "message, route"
      : "message";
  return {
    why: finished(why),
    remedy: `ignore: (${names}) => ${test} in protocol, or else ignore: () => false`,
  };
}

type Named = readonly [name: string, value: unknown];

function marksOf({ body, route, via, fields }: Message): Map<string, unknown> {
  const headers = Object.entries(via.headers).filter(([name]) => !USUAL_HEADER.test(name));
  return new Map([
    ...route
      .split("/")
      .map((part, i): Named => [`route.split("/")[${i}]`, part])
      .slice(1),
    ...marksIn("message", body, fields),
    ...marksIn("via.query", via.query, fields),
    ...marksIn("via.headers", Object.fromEntries(headers), fields),
    ["via.port", via.port],
  ]);
}

/** It leaves out the names of the `nodes`, unless they are numbers, as those of groups are. */
function marksOfHandshake({ opening, fields }: Message, nodes: readonly unknown[]): Greeting[] {
  const { words, messages } = opening.handshake;
  const greeting = (type: unknown, marks: readonly Named[]): Greeting => ({
    kind: typeof type === "string" && !GROUP.test(type) ? type.replace(/\d+/g, "") : "",
    marks: new Map(marks.filter(([, value]) => !nodes.includes(value) || !/\D/.test(String(value)))),
  });
  return [
    greeting(
      "",
      words.map((word, i): Named => [`via.handshake.words[${i}]`, word]),
    ),
    ...messages.map((each, i) =>
      greeting(
        fields.get("type", each, fields.valuesOf(each), ""),
        marksIn(`via.handshake.messages[${i}]`, each, fields, 1),
      ),
    ),
  ];
}

function marksIn(path: string, object: object, fields: Fields, depth = 0): Named[] {
  return Object.entries(object).flatMap(([key, value]): Named[] => {
    const name = plain(key);
    if (fields.isOfRaft(name) || HARMLESS.test(name)) return [];
    const own = `${path}${property(key, depth > 0)}`;
    const inner = typeof value === "string" && value.startsWith('{"') ? parsedJson(value) : undefined;
    if (inner !== undefined && depth < DEEPEST_MARK)
      return marksIn(`JSON.parse(${own})`, inner, fields, depth + 1);
    if (typeof value !== "object") return [[own, value]];
    const isEnvelope = depth < DEEPEST_MARK && (isObject(value) || (value && ARGUMENTS.test(name)));
    return isEnvelope ? marksIn(own, value, fields, depth + 1) : [];
  });
}
