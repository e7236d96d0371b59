/** Finds the paper's fields in a store's message, whatever its spelling and its envelopes. */
import { isObject } from "../history/json.ts";
import { parsedJson } from "../wire/json-stream.ts";
import { FIELDS, type RaftField, type RaftProtocol, type RaftReader } from "./declaration.ts";

/** The values of a message by their plain names. */
export type Values = ReadonlyMap<string, unknown>;

const DEEPEST_ENVELOPE = 3;
/** The names under which a message says what it is. */
const LABELS: readonly string[] = ["type", "kind", "method", "rpc", "msgtype", "messagetype"];

function plain(name: string): string {
  return name.toLowerCase().replace(/[_-]/g, "");
}

export class Fields {
  /** The first error of a function of the declaration. It may be meant for other messages, so it stops nothing. */
  error: string | undefined;
  readonly #names = new Map<RaftField, readonly string[]>();
  readonly #declared: NonNullable<RaftProtocol["fields"]>;

  constructor({ fields = {} }: RaftProtocol) {
    this.#declared = fields;
    for (const field of FIELDS) {
      const own = fields[field] ?? [];
      const usual = field === "type" ? LABELS : [field === "entryTerm" ? "term" : field];
      this.#names.set(field, [...(typeof own === "function" ? [] : [own].flat()), ...usual].map(plain));
    }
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
    let value = typeof own === "function" ? this.call(own, message, route) : undefined;
    for (const name of this.#names.get(field) ?? []) value ??= values.get(name);
    return value ?? undefined;
  }

  call(reader: RaftReader, message: object, route: string): unknown {
    try {
      return reader(message, route);
    } catch (error) {
      this.error ??= String(error);
      return undefined;
    }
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
    const part = Array.isArray(value) && (name === "params" || name === "args") ? value[0] : value;
    const content = typeof part === "string" && part.startsWith('{"') ? parsedJson(part) : part;
    return isObject(content) ? layersOf(content, depth + 1) : [];
  });
  return [layer, ...inner];
}
