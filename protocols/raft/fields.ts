/** Finds the paper's fields in a store's message, whatever its spelling and its envelopes. */
import { isObject } from "../../core/history/json.ts";
import { parsedJson } from "../wire/json-stream.ts";
import type { Content } from "../wire/parser.ts";
import { FIELDS, type RaftField, type RaftProtocol } from "./declaration.ts";
import type { Handshake } from "./handshake.ts";

/** The values of a message by their plain names. */
type Values = ReadonlyMap<string, unknown>;

const DEEPEST_ENVELOPE = 3;
/** The names of the list of a call's arguments. */
export const ARGUMENTS = /^(params|args)$/;
/** The names under which a message says what it is. */
const LABELS: readonly string[] = ["type", "kind", "method", "rpc", "msgtype", "messagetype"];

export function plain(name: string): string {
  return name.toLowerCase().replace(/[_-]/g, "");
}

/** The code that reads a property, after that of its object. */
export function property(name: string, isOptional = false): string {
  if (/^[a-z_$][\w$]*$/i.test(name)) return `${isOptional ? "?" : ""}.${name}`;
  return `${isOptional ? "?." : ""}[${JSON.stringify(name)}]`;
}

/** JSON has 64-bit numbers as texts. */
export function numberIn(value: unknown): number | undefined {
  const number = typeof value === "string" && /^-?\d+$/.test(value) ? Number(value) : value;
  return Number.isSafeInteger(number) ? (number as number) : undefined;
}

export function isTrue(value: unknown): boolean {
  return value === true || value === 1 || value === "true";
}

export class Fields {
  /** The first error of a function of the declaration. It may be meant for other messages, so it stops nothing. */
  error: string | undefined;
  readonly #names = new Map<RaftField, readonly string[]>();
  readonly #ofRaft: ReadonlySet<string>;
  readonly #declared: NonNullable<RaftProtocol["fields"]>;

  constructor({ fields = {} }: RaftProtocol) {
    this.#declared = fields;
    for (const field of FIELDS) {
      const own = fields[field] ?? [];
      const usual = field === "type" ? LABELS : [field === "entryTerm" ? "term" : field];
      this.#names.set(field, [...(typeof own === "function" ? [] : [own].flat()), ...usual].map(plain));
    }
    this.#ofRaft = new Set([...this.#names].flatMap(([field, names]) => (field === "type" ? [] : names)));
  }

  /** Whether a plain name is that of a field other than `type`. */
  isOfRaft(name: string): boolean {
    return this.#ofRaft.has(name);
  }

  isDeclared(field: RaftField): boolean {
    return this.#declared[field] !== undefined;
  }

  isComputed(field: RaftField): boolean {
    return typeof this.#declared[field] === "function";
  }

  /** Of two equal names, that beside the term counts: an envelope may have a `success` of its own. */
  valuesOf(message: object): Values {
    const layers = layersOf(message, 0);
    const terms = this.#names.get("term") ?? [];
    const core = layers.find((layer) => layer.some(([name]) => terms.includes(name))) ?? [];
    return new Map([...layers.toReversed().flat(), ...core]);
  }

  /** Undefined if the message lacks the field. */
  get(field: RaftField, message: object, values: Values, route: string): unknown {
    const own = this.#declared[field];
    let value = typeof own === "function" ? this.call(() => own(message, route)) : undefined;
    for (const name of this.#names.get(field) ?? []) value ??= values.get(name);
    return value ?? undefined;
  }

  call(reader: () => unknown): unknown {
    try {
      return reader();
    } catch (error) {
      this.error ??= String(error);
      return undefined;
    }
  }
}

/** The port that a connection was made to, and how it began. */
interface Opening {
  readonly port: number;
  readonly handshake: Pick<Handshake, "words" | "messages">;
}

/** How a message travelled: its connection, and the query and the headers of its request. */
interface Via extends Opening {
  readonly query: { readonly [name: string]: string };
  readonly headers: { readonly [name: string]: string };
}

/** One parsed message. */
export class Message {
  readonly fields: Fields;
  readonly body: object;
  readonly content: Content;
  /** Without its query. */
  readonly route: string;
  readonly values: Values;
  /** Empty unless it is a text. */
  readonly type: string;
  readonly opening: Opening;

  constructor(fields: Fields, body: object, content: Content, opening: Opening) {
    this.fields = fields;
    this.body = body;
    this.content = content;
    this.route = content.route.replace(/\?.*/, "");
    this.values = fields.valuesOf(body);
    this.opening = opening;
    const type = this.get("type");
    this.type = typeof type === "string" ? type : "";
  }

  get via(): Via {
    const { route, headers = [] } = this.content;
    const query = Object.fromEntries(new URLSearchParams(route.slice(this.route.length)));
    return { ...this.opening, query, headers: Object.fromEntries(headers) };
  }

  /** Whether it has a list of messages. */
  get isBatch(): boolean {
    const hasTerm = (each: unknown): boolean =>
      isObject(each) && new Message(this.fields, each, this.content, this.opening).has("term");
    return [...this.values].some(
      ([name, value]) =>
        Array.isArray(value) && !this.fields.isOfRaft(name) && !ARGUMENTS.test(name) && hasTerm(value[0]),
    );
  }

  get(field: RaftField): unknown {
    return this.fields.get(field, this.body, this.values, this.route);
  }

  has(...fields: RaftField[]): boolean {
    return fields.some((field) => this.get(field) !== undefined);
  }
}

/** The fields of an entry. Its command is data of the clients, and is not looked into. */
export function ownValuesOf(entry: object): Values {
  return new Map(layerOf(entry));
}

type Layer = readonly (readonly [name: string, value: unknown])[];

function layerOf(object: object): Layer {
  return Object.entries(object).map(([name, value]) => [plain(name), value]);
}

/** An object, and then those within it: also as the one argument of a call, or as a text. */
function layersOf(object: object, depth: number): Layer[] {
  const layer = layerOf(object);
  if (depth === DEEPEST_ENVELOPE) return [layer];
  const inner = layer.flatMap(([name, value]) => {
    const part = Array.isArray(value) && ARGUMENTS.test(name) ? value[0] : value;
    const content = typeof part === "string" && part.startsWith('{"') ? parsedJson(part) : part;
    return isObject(content) ? layersOf(content, depth + 1) : [];
  });
  return [layer, ...inner];
}
