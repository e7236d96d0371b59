/** The stores that nodes can send requests to by name. Each answers at once; the network adds the time. */
import { canonical } from "../../core/history/canonical.ts";
import type { Json } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { type Body, KEY_DOES_NOT_EXIST, PRECONDITION_FAILED } from "../../workloads/maelstrom/client.ts";
import { stringifyExactly } from "../../workloads/maelstrom/exact-json.ts";

export const SERVICES: readonly string[] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

const NOT_SUPPORTED = 10;
/** States of seq-kv that a request may meet, the newest included. */
const STATES = 32;

export interface Service {
  reply(sender: string, request: Body): Body;
}

/** A value as canonical text, by which it is compared, and as it was given. */
interface Stored {
  readonly text: string;
  readonly value: Json;
  /** The number of the write. */
  readonly version: number;
}

const textOf = (value: Json = null): string => stringifyExactly(canonical(value));
const stored = (value: Json, version: number): Stored => ({ text: textOf(value), value, version });
const error = (code: number, text: string): Body => ({ type: "error", code, text });

/** What a request does to a key that holds `current`. */
function apply(request: Body, current: Stored | undefined): { readonly reply: Body; readonly write?: Json } {
  const { type = null, value = null, from, to = null, create_if_not_exists: creates } = request;
  if (type === "write") return { reply: { type: "write_ok" }, write: value };
  if (type !== "read" && type !== "cas")
    return { reply: error(NOT_SUPPORTED, `there is no request ${textOf(type)}; there are read, write, cas`) };
  if (current === undefined && !(type === "cas" && creates === true))
    return { reply: error(KEY_DOES_NOT_EXIST, "key does not exist") };
  if (type === "read") return { reply: { type: "read_ok", value: current?.value ?? null } };
  if (current === undefined || current.text === textOf(from)) return { reply: { type: "cas_ok" }, write: to };
  return { reply: error(PRECONDITION_FAILED, `current value ${current.text} is not ${textOf(from)}`) };
}

export class LinearizableKv implements Service {
  readonly #values = new Map<string, Stored>();

  reply(_sender: string, request: Body): Body {
    const key = textOf(request.key);
    const { reply, write } = apply(request, this.#values.get(key));
    if (write !== undefined) this.#values.set(key, stored(write, 0));
    return reply;
  }
}

/**
 * A request meets a random state between the last that its sender saw and the newest. If it would change that state, it
 * runs on the newest instead.
 */
export class SequentialKv implements Service {
  /** Replies that the newest state would not have given, and the last of them. */
  stale: { readonly count: number; readonly last: string } | undefined;
  readonly #random: Random;
  readonly #states: number;
  /** By key, oldest first. */
  readonly #versions = new Map<string, Stored[]>();
  readonly #seen = new Map<string, number>();
  #newest = 0;

  constructor(random: Random, mayBeStale: boolean) {
    this.#random = random;
    this.#states = mayBeStale ? STATES : 1;
  }

  reply(sender: string, request: Body): Body {
    const key = textOf(request.key);
    const versions = this.#versions.get(key) ?? [];
    const oldest = Math.max(this.#seen.get(sender) ?? 0, this.#newest - this.#states + 1);
    const state = this.#random.between(oldest, this.#newest);
    const [met, newest] = [versions.findLast(({ version }) => version <= state), versions.at(-1)];
    const old = apply(request, met);
    if (old.write === undefined || textOf(old.write) === met?.text) {
      this.#seen.set(sender, state);
      if (met?.text !== newest?.text) {
        const last = `${request.type} of ${key} by ${sender} met ${met?.text ?? "no value"} when the newest was ${newest?.text}`;
        this.stale = { count: (this.stale?.count ?? 0) + 1, last };
      }
      return old.reply;
    }
    const { reply, write } = apply(request, newest);
    this.#seen.set(sender, ++this.#newest);
    if (write !== undefined)
      this.#versions.set(key, [...versions.slice(-STATES), stored(write, this.#newest)]);
    return reply;
  }
}

/** Two replicas, of which each request reaches one. Now and then one learns the other's writes. */
export class LastWriteWinsKv implements Service {
  readonly #random: Random;
  readonly #replicas = [new Replica(), new Replica()] as const;
  #writes = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  reply(_sender: string, request: Body): Body {
    const [source, target] = [this.#random.pick(this.#replicas), this.#random.pick(this.#replicas)];
    if (source !== target) source.sendTo(target);
    const { values, unsent } = this.#random.pick(this.#replicas);
    const key = textOf(request.key);
    const { reply, write } = apply(request, values.get(key));
    if (write !== undefined)
      for (const map of [values, unsent]) map.set(key, stored(write, this.#writes + 1));
    this.#writes++;
    return reply;
  }
}

class Replica {
  readonly values = new Map<string, Stored>();
  readonly unsent = new Map<string, Stored>();

  sendTo({ values }: Replica): void {
    for (const [key, value] of this.unsent)
      if (value.version > (values.get(key)?.version ?? 0)) values.set(key, value);
    this.unsent.clear();
  }
}

export class TimestampOracle implements Service {
  #next = 0;

  reply(_sender: string, { type = null }: Body): Body {
    return type === "ts"
      ? { type: "ts_ok", ts: this.#next++ }
      : error(NOT_SUPPORTED, `there is no request ${textOf(type)}; there is only ts`);
  }
}
