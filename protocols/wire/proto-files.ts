/** Reads the messages of gRPC as data, by the text of their .proto files. */
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import type { Side } from "./parser.ts";

interface Field {
  readonly name: string;
  /** As it is written in the file. */
  readonly type: string;
  readonly isRepeated: boolean;
  /** Whether its absence means zero, false or an empty list. */
  readonly hasDefault: boolean;
}

const COMMENTS = /("(?:[^"\\\n]|\\.)*")|\/\/.*|\/\*[\s\S]*?\*\//g;
/** A statement, or the head or the end of a block. */
const STATEMENTS = /([^;{}]*)([;{}]|$)/g;
const FIELD = /^(?:(repeated|optional|required) )?([\w.]+) (\w+) ?= ?(\d+)/;
const METHOD = /^rpc (\w+) ?\( ?(?:stream )?([\w.]+) ?\) ?returns ?\( ?(?:stream )?([\w.]+)/;
const NUMBER = /^(double|float|[su]?int(32|64)|s?fixed(32|64))$/;
const DEEPEST = 16;

export class ProtoFiles {
  /** By their full names, the fields of each message and the values of each enum, by number. */
  readonly #messages = new Map<string, Map<number, Field>>();
  readonly #enums = new Map<string, Map<number, string>>();
  readonly #methods = new Map<string, Record<Side | "scope", string>>();

  constructor(texts: readonly string[]) {
    for (const text of texts) this.#parse(text);
  }

  /** A message that `side` sends in a call of the method at `path`. Undefined if it is unknown or malformed. */
  read(path: string, side: Side, bytes: Uint8Array): object | undefined {
    const method = this.#methods.get(path);
    const type = method && this.#resolve(method[side], method.scope);
    try {
      return type === undefined ? undefined : this.#message(type, bytes, 0);
    } catch {
      return undefined;
    }
  }

  #parse(text: string): void {
    const blocks: { readonly kind: string; readonly name: string }[] = [];
    let root = "";
    const plain = text.replace(COMMENTS, (_, string) => (string === undefined ? " " : '""'));
    for (const [, words = "", end] of plain.matchAll(STATEMENTS)) {
      const statement = words.trim().replace(/\s+/g, " ");
      const { kind = "file", name: scope = root } = blocks.at(-1) ?? {};
      const [first = "", second = ""] = statement.split(/[ =]+/);
      const [field, method] = [FIELD.exec(statement), METHOD.exec(statement)];
      if (kind === "file" && first === "package") root = `.${second}`;
      if (kind === "enum") this.#enums.get(scope)?.set(Number(second), first);
      if (kind === "service" && method !== null) {
        const [, name, client = "", server = ""] = method;
        this.#methods.set(`/${scope.slice(1)}/${name}`, { client, server, scope });
      }
      if ((kind === "message" || kind === "oneof") && field !== null && first !== "option") {
        const [, label, type = "", name = "", number] = field;
        const hasDefault = kind === "message" && label !== "optional";
        this.#messages
          .get(scope)
          ?.set(Number(number), { name, type, isRepeated: label === "repeated", hasDefault });
      }
      if (end === "}") blocks.pop();
      if (end !== "{") continue;
      const name = first === "oneof" ? scope : `${scope}.${second}`;
      blocks.push({ kind: first, name });
      if (first === "message") this.#messages.set(name, new Map());
      if (first === "enum") this.#enums.set(name, new Map());
    }
  }

  /** The full name of a type. The innermost scope that has it decides. */
  #resolve(type: string, scope: string): string | undefined {
    const name = type.startsWith(".") ? type : `${scope}.${type}`;
    if (this.#messages.has(name) || this.#enums.has(name)) return name;
    return scope === "" ? undefined : this.#resolve(type, scope.slice(0, scope.lastIndexOf(".")));
  }

  #message(name: string, bytes: Uint8Array, depth: number): object {
    const fields = this.#messages.get(name) ?? new Map<number, Field>();
    const values = new Map<string, unknown>();
    for (const { name: key, type, isRepeated, hasDefault } of fields.values()) {
      if (!hasDefault) continue;
      const zero = NUMBER.test(type) ? 0 : type === "bool" ? false : this.#enum(type, name)?.get(0);
      if (isRepeated || zero !== undefined) values.set(key, isRepeated ? [] : zero);
      else if (type === "string" || type === "bytes") values.set(key, "");
    }
    for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
      const [number, wire] = reader.tag();
      const field = fields.get(number);
      if (field === undefined) reader.skip(wire);
      else if (!field.isRepeated) values.set(field.name, this.#value(reader, wire, field, name, depth));
      else (values.get(field.name) as unknown[]).push(this.#value(reader, wire, field, name, depth));
    }
    return Object.fromEntries(values);
  }

  /** Bytes, packed lists and messages of unknown types become texts with a character for each byte. */
  #value(reader: BinaryReader, wire: WireType, { type }: Field, scope: string, depth: number): unknown {
    if (wire === WireType.Bit32) return type === "float" ? reader.float() : reader.sfixed32();
    if (wire === WireType.Bit64) return type === "double" ? reader.double() : Number(reader.sfixed64());
    if (wire === WireType.Varint) {
      const number = Number(type.startsWith("sint") ? reader.sint64() : reader.int64());
      return type === "bool"
        ? number !== 0
        : NUMBER.test(type)
          ? number
          : (this.#enum(type, scope)?.get(number) ?? number);
    }
    const bytes = reader.bytes();
    const inner = this.#resolve(type, scope);
    if (inner !== undefined && this.#messages.has(inner) && depth < DEEPEST)
      return this.#message(inner, bytes, depth + 1);
    return Buffer.from(bytes).toString(type === "string" ? "utf8" : "latin1");
  }

  #enum(type: string, scope: string): ReadonlyMap<number, string> | undefined {
    return this.#enums.get(this.#resolve(type, scope) ?? "");
  }
}
