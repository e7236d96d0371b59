/** Reads what `admin.state` has returned, which may be the unchanged response of a node. */
import { types } from "node:util";
import { unlessThrown } from "../../../core/attempt.ts";
import { canonical } from "../../../core/history/canonical.ts";
import { isObject, type JsonObject } from "../../../core/history/json.ts";
import type { Json, NodeId } from "../../../core/history/op.ts";

interface ReadState {
  /** Undefined if the result has none. */
  readonly position: number | undefined;
  readonly parts: JsonObject;
  /**
   * How the parts are known to be replicated data: the user has `declared` so, or their fields are `named` like it.
   * Otherwise they may as well describe the node, as its role does.
   */
  readonly certainty: "declared" | "named" | "none";
  /** The remaining fields of the result. */
  readonly others: JsonObject;
}

export type Replica = ReadState & { readonly node: NodeId };

/** Names in lower case, without punctuation. The first one that a result has is its position. */
const POSITIONS = "position appliedindex lastapplied lastappliedindex applied index revision".split(" ");
const DIGEST = /^(?:state|data|kv|fsm)?(?:digest|hash|checksum|crc|crc32|md5|sha1|sha256)$/;
/** These hold the data only as a map or a list: `state` may also be "leader", and `store` a directory. */
const DATA = /^(?:data|values|keys|items|kv|map|table|store|state)$/;
/** These may also describe the node, so they count only if no other field holds a digest or the data. */
const AMBIGUOUS = /^(?:store|state)$/;

/** Undefined if the result has nothing to compare. */
export function stateIn(result: unknown): ReadState | undefined {
  const value = jsonOf(result);
  if (value === null || value === "") return undefined;
  if (!isObject(value)) return { position: undefined, parts: { value }, certainty: "none", others: {} };
  const plain = (name: string): string => name.toLowerCase().replace(/[^a-z\d]/g, "");
  const [field] = POSITIONS.flatMap((wanted) =>
    Object.keys(value).filter((name) => plain(name) === wanted && /^-?\d+$/.test(String(value[name]))),
  );
  const position = field === undefined ? undefined : Number(value[field]);
  const rest = Object.entries(value).filter(([name]) => name !== field);
  if (isObject(value.parts)) {
    // Released definitions may have no position, or one that is no number.
    const state = { position: (value.position ?? position) as number, parts: value.parts, others: {} };
    return Object.keys(value.parts).length === 0 ? undefined : { ...state, certainty: "declared" };
  }
  if (field !== undefined && rest.length === 0) return undefined;
  const named = rest.filter(
    ([name, part]) => DIGEST.test(plain(name)) || (DATA.test(plain(name)) && typeof part === "object"),
  );
  if (named.length === 0) return { position, parts: Object.fromEntries(rest), certainty: "none", others: {} };
  const certain = named.filter(([name]) => !AMBIGUOUS.test(plain(name)));
  const parts = certain.length > 0 ? certain : named;
  const others = rest.filter((each) => !parts.includes(each));
  return {
    position,
    parts: Object.fromEntries(parts),
    certainty: "named",
    others: Object.fromEntries(others),
  };
}

/**
 * The order of a map's keys is no part of the state. A server may send JSON without saying so. Returns null if the result
 * contains an object whose contents JSON does not show, such as a promise, since any two of those would look equal.
 */
function jsonOf(result: unknown): Json {
  const parsed =
    typeof result === "string" && /^\s*[{[]/.test(result) && unlessThrown(() => JSON.parse(result));
  let isOpaque = false;
  const text = JSON.stringify(parsed || (result ?? null), (_, value: unknown) => {
    if (value instanceof Map) return Object.fromEntries(value);
    if (value instanceof Set) return [...value].map((item) => JSON.stringify(jsonOf(item))).sort();
    if (types.isAnyArrayBuffer(value)) return Buffer.from(value).toString("hex");
    if (typeof value === "object" && value !== null && !types.isTypedArray(value))
      isOpaque ||= Symbol.toStringTag in value && Object.keys(value).length === 0;
    return typeof value === "bigint" ? String(value) : value;
  });
  return isOpaque ? null : canonical(JSON.parse(text ?? "null"));
}
