/** Reads the names of locks and their fencing tokens from the values of `acquire` and `release`, in any usual layout. */
import type { History, Operation } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json } from "../../core/history/op.ts";

const NAME = /^(?:(?:lock|mutex|resource)(?:[-_]?(?:name|id|key))?|name|key|path)$/i;
const TOKEN = /^(?:token|fenc(?:e|ing)(?:[-_]?token)?)$/i;
const HOLDER = /^(?:owner|holder|client|process|node|session)(?:[-_]?(?:id|uid|name))?$/i;
const SUCCESS = /^(?:ok|success|acquired|released|locked|unlocked)\??$/i;

/** What one operation says. */
export interface LockCall {
  /** The lock's name; undefined if the values name no lock. */
  readonly name: string | undefined;
  /** The integer that an acquire returned. */
  readonly token: number | undefined;
  readonly isRefused: boolean;
  /** True for a release that is taken to have no effect, since its process had been refused the lock. */
  readonly isIdle?: boolean;
}

/** A part of the values that is neither a name nor a token. */
interface Unread {
  /** Where the part is, such as "the field mode of acquire". */
  readonly what: string;
  /** True if the part cannot explain two holders, because it only says who holds the lock. */
  readonly isHarmless: boolean;
}

export interface LockValues {
  /** One call for each operation of the history, in order. */
  readonly calls: readonly LockCall[];
  /** How many different names there are. */
  readonly names: number;
  /** True if there are several names, and an operation that may have taken effect has none. */
  readonly lacksNames: boolean;
  /** True if the names may as well be those of the holders of one lock, since no two clients use the same name. */
  readonly mayNameHolders: boolean;
  /** True if a field's name says that the integers are tokens. */
  readonly areTokensLabelled: boolean;
  readonly unread: readonly Unread[];
}

/** The parts of one value. */
interface Parts {
  name?: Json;
  token?: number;
  isRefused?: boolean;
  /** A scalar value, whose meaning depends on the rest of the history. */
  bare?: number | string;
}

export function lockValuesOf(history: History): LockValues {
  return new Reader(history.client).read();
}

class Reader {
  readonly #operations: readonly Operation[];
  readonly #unread = new Map<string, boolean>();
  readonly #labelled = { name: false, token: false };
  /** For each process, the locks that it has asked for and not released, with their tokens. */
  readonly #held = new Map<number, Map<string | undefined, number | undefined>>();
  readonly #names = new Set<string>();
  #anyName: boolean | undefined;
  /** For each result, the only process that got it; undefined if several did. */
  #receivers: ReadonlyMap<Json | undefined, number | undefined> | undefined;
  /** True if each acquire only repeats its argument, as Jepsen's clients do by default. */
  readonly #echoes: boolean;

  constructor(operations: readonly Operation[]) {
    this.#operations = operations;
    this.#echoes = operations.every(
      ({ f, input, output }) => f !== "acquire" || typeof output !== "number" || output === input,
    );
  }

  read(): LockValues {
    const operations = this.#operations;
    const calls = operations.map((each) =>
      each.f === "acquire" ? this.#acquire(each) : this.#release(each),
    );
    const isNamed = this.#names.size > 1;
    return {
      calls: isNamed ? calls : calls.map((call) => ({ ...call, name: undefined })),
      names: this.#names.size,
      lacksNames:
        isNamed && calls.some(({ name }, i) => name === undefined && operations[i]?.type !== "fail"),
      mayNameHolders: isNamed && !this.#labelled.name && !isContended(operations, calls),
      areTokensLabelled: this.#labelled.token,
      unread: [...this.#unread].map(([what, isHarmless]) => ({ what, isHarmless })),
    };
  }

  #acquire({ f, input, output = null, process, type }: Operation): LockCall {
    const asked = this.#partsOf(f, input);
    const given = asked.name ?? asked.bare;
    const got = this.#partsOf(f, output, given);
    const name = textOf(given ?? got.name);
    const { bare } = got;
    const isEcho = bare === given && (this.#echoes || typeof bare === "string");
    const token = got.token ?? (!isEcho && Number.isSafeInteger(bare) ? (bare as number) : undefined);
    if (bare !== undefined && !isEcho && token === undefined && !SUCCESS.test(String(bare)))
      this.#leave("the result of acquire", this.#isOfOneProcess(bare));
    if (got.name !== undefined && textOf(got.name) !== name)
      this.#leave("the name that acquire returns", false);
    if (type === "ok" && asked.token !== undefined && asked.token !== token)
      this.#leave("the number that acquire is given", false);
    const isRefused = got.isRefused === true;
    if (name !== undefined) this.#names.add(name);
    if (type !== "fail" && !isRefused) this.#heldBy(process).set(name, token);
    return { name, token, isRefused };
  }

  #release({ f, input, output = null, process, type }: Operation): LockCall {
    const held = this.#heldBy(process);
    const asked = this.#partsOf(f, input);
    const got = this.#partsOf(f, output, asked.name ?? asked.bare);
    const { bare } = asked;
    const byToken = [...held].find(([, token]) => token !== undefined && token === (asked.token ?? bare));
    const isName =
      held.has(textOf(bare)) || (byToken === undefined && !held.has(undefined) && this.#isNamed());
    const stated = textOf(asked.name ?? (isName ? bare : undefined) ?? got.name);
    // A release without a name is of the lock with its token, or of the only lock that its process holds.
    const name = stated ?? byToken?.[0] ?? (held.size === 1 ? [...held.keys()][0] : undefined);
    const tokens = [asked.token, got.token, isName ? undefined : bare];
    if (type === "ok" && tokens.some((token) => token !== undefined && token !== held.get(name)))
      this.#leave("the token of release", true);
    const isEcho = got.bare === bare || got.bare === held.get(name) || textOf(got.bare) === name;
    if (got.bare !== undefined && !isEcho && !SUCCESS.test(String(got.bare)))
      this.#leave("the result of release", this.#isOfOneProcess(got.bare));
    const isRefused = got.isRefused === true;
    if (name !== undefined) this.#names.add(name);
    if (type === "ok" && !isRefused) held.delete(name);
    return { name, token: undefined, isRefused };
  }

  /** `known` is the name that the invocation gave, which tells the name from the token in a pair of numbers. */
  #partsOf(f: string, value: Json, known?: Json): Parts {
    if (value === null) return {};
    if (typeof value === "boolean") return { isRefused: !value };
    if (typeof value !== "object") return { bare: value };
    const parts: Parts = {};
    if (isObject(value)) {
      for (const [field, part] of Object.entries(value)) {
        if (part === null) continue;
        if (NAME.test(field) && parts.name === undefined) [parts.name, this.#labelled.name] = [part, true];
        else if (TOKEN.test(field) && Number.isSafeInteger(part) && parts.token === undefined)
          [parts.token, this.#labelled.token] = [part as number, true];
        else if (SUCCESS.test(field) && typeof part === "boolean") parts.isRefused = !part;
        else this.#leave(`the field ${field} of ${f}`, HOLDER.test(field) || TOKEN.test(field));
      }
      return parts;
    }
    const items = value as readonly Json[];
    const positions = [
      items.indexOf(known ?? Number.NaN),
      items.findIndex((item) => typeof item === "string"),
    ];
    const named = positions.find((position) => position >= 0) ?? 0;
    items.forEach((item, i) => {
      if (item === null) return;
      if (i === named) parts.name = item;
      else if (typeof item === "boolean") parts.isRefused = !item;
      else if (Number.isSafeInteger(item) && parts.token === undefined) parts.token = item as number;
      else this.#leave(`element ${i + 1} of the values of ${f}`, false);
    });
    return parts;
  }

  /** Whether some acquire says which lock it wants. */
  #isNamed(): boolean {
    this.#anyName ??= this.#operations.some(({ f, input }) => f === "acquire" && input !== null);
    return this.#anyName;
  }

  /** Whether a result is a text that only one process gets, such as the ID of a client, and so is no refusal. */
  #isOfOneProcess(result: number | string): boolean {
    if (this.#receivers === undefined) {
      const receivers = new Map<Json | undefined, number | undefined>();
      for (const { output, process } of this.#operations)
        receivers.set(
          output,
          receivers.has(output) && receivers.get(output) !== process ? undefined : process,
        );
      this.#receivers = receivers;
    }
    return typeof result === "string" && /\d/.test(result) && this.#receivers.get(result) !== undefined;
  }

  #heldBy(process: number): Map<string | undefined, number | undefined> {
    const held = this.#held.get(process) ?? new Map();
    this.#held.set(process, held);
    return held;
  }

  #leave(what: string, isHarmless: boolean): void {
    this.#unread.set(what, isHarmless && this.#unread.get(what) !== false);
  }
}

/** Whether two clients use one name. A process that follows a crashed process may be the same client. */
function isContended(operations: readonly Operation[], calls: readonly LockCall[]): boolean {
  const crashes = new Map(
    operations
      .filter(({ type }) => type === "info")
      .map(({ process, completeIndex }) => [process, completeIndex]),
  );
  const lastUser = new Map<string, number>();
  return operations.some(({ process, invokeIndex, key }, i) => {
    if (calls[i]?.name === undefined) return false;
    const name = JSON.stringify([key, calls[i].name]);
    const last = lastUser.get(name) ?? process;
    lastUser.set(name, process);
    return last !== process && invokeIndex < (crashes.get(last) ?? Number.POSITIVE_INFINITY);
  });
}

function textOf(name: Json | undefined): string | undefined {
  return name === undefined || typeof name === "string" ? name : JSON.stringify(name);
}
