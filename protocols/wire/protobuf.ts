/** Protocol Buffers as text: with names if the schema is known, and else with the numbers of the fields. */
import {
  createFileRegistry,
  type DescField,
  type DescMessage,
  fromBinary,
  fromJson,
  type JsonValue,
  ScalarType,
  toJson,
} from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { textOf, unlessSecret } from "../../core/cluster/traffic/text.ts";
import type { Json } from "../../core/history/op.ts";
import { MASK } from "../../core/secrets/secrets.ts";
import { type EtcdMessage, etcdMessage } from "./etcd/messages.ts";
import type { Side } from "./parser.ts";

const DEEPEST = 8;
const MOST_FIELDS = 40;
/**
 * Matches the methods whose messages may hold secrets, which cannot be distinguished from other fields without a
 * schema.
 */
const LOGIN = /auth|login|signin|password|secret|token|credential/i;

export class Schemas {
  readonly #methods = new Map<string, Record<Side, DescMessage>>();

  /** Each is a `FileDescriptorSet` in base64. */
  constructor(descriptorSets: Iterable<string> = []) {
    for (const set of descriptorSets)
      for (const type of createFileRegistry(fromBinary(FileDescriptorSetSchema, Buffer.from(set, "base64"))))
        for (const { name, input, output } of type.kind === "service" ? type.methods : [])
          this.#methods.set(`/${type.typeName}/${name}`, { client: input, server: output });
  }

  /** A message that `side` sends in a call of the method at `path`. */
  text(path: string, side: Side, bytes: Buffer): string {
    const schema = this.#methods.get(path)?.[side];
    if (schema === undefined && LOGIN.test(path)) return MASK;
    return messageText(bytes, schema, 0) ?? textOf(bytes);
  }

  /** The same as data, if it is well-formed and its API is one that reports follow. A gateway sends it as JSON. */
  fields(path: string, side: Side, stream: number, sent: Buffer | Json): EtcdMessage | undefined {
    const schema = this.#methods.get(path)?.[side];
    if (schema === undefined) return undefined;
    const decode = (): Json => {
      const message = Buffer.isBuffer(sent)
        ? fromBinary(schema, sent)
        : fromJson(schema, sent as JsonValue, { ignoreUnknownFields: true });
      return toJson(schema, message, { useProtoFieldName: true }) as Json;
    };
    try {
      return etcdMessage(path, side, stream, decode);
    } catch {
      return undefined;
    }
  }
}

/** Undefined if the bytes are no message. */
function messageText(bytes: Buffer, schema: DescMessage | undefined, depth: number): string | undefined {
  if (depth > DEEPEST) return "{…}";
  const reader = new BinaryReader(bytes);
  const fields: string[] = [];
  try {
    while (reader.pos < reader.len && fields.length < MOST_FIELDS) {
      const [number, type] = reader.tag();
      const field = schema?.fields.find((each) => each.number === number);
      const value = valueText(reader, type, field, depth);
      // Every response of etcd names its cluster and its member, in forty digits.
      if (schema?.name !== "ResponseHeader" || !field?.name.endsWith("_id"))
        fields.push(`${field?.name ?? number}: ${unlessSecret(field?.name ?? "", value)}`);
    }
  } catch {
    return undefined;
  }
  return `{${[...fields, ...(reader.pos < reader.len ? ["…"] : [])].join(", ")}}`;
}

function valueText(
  reader: BinaryReader,
  type: WireType,
  field: DescField | undefined,
  depth: number,
): string {
  const scalar = field?.scalar;
  switch (type) {
    case WireType.Varint: {
      if (scalar === ScalarType.BOOL) return String(reader.bool());
      if (scalar === ScalarType.SINT32 || scalar === ScalarType.SINT64) return String(reader.sint64());
      const number = scalar === ScalarType.UINT64 ? reader.uint64() : reader.int64();
      return field?.enum?.value[Number(number)]?.name ?? String(number);
    }
    case WireType.Bit64:
      return String(scalar === ScalarType.DOUBLE ? reader.double() : reader.sfixed64());
    case WireType.Bit32:
      return String(scalar === ScalarType.FLOAT ? reader.float() : reader.sfixed32());
    case WireType.LengthDelimited: {
      const bytes = Buffer.from(reader.bytes());
      // Short text often parses as a message too.
      const isText = field === undefined ? !/[\p{Cc}\uFFFD]/u.test(bytes.toString()) : scalar !== undefined;
      return (isText ? undefined : messageText(bytes, field?.message, depth + 1)) ?? `"${textOf(bytes)}"`;
    }
    default:
      throw new Error("a group");
  }
}
