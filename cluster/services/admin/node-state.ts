/** Reads what `admin.state` has returned, which may be the unchanged response of a node. */
import { unlessThrown } from "../../../core/attempt.ts";
import { canonical } from "../../../core/history/canonical.ts";
import { isObject, type JsonObject } from "../../../core/history/json.ts";
import type { Json } from "../../../core/history/op.ts";

export interface ReadState {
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

/** Names in lower case, without punctuation. The first one that a result has is its position. */
const POSITIONS = "position appliedindex lastapplied lastappliedindex applied index revision".split(" ");
const DIGEST = /^(?:state|data|kv|fsm)?(?:digest|hash|checksum|crc|crc32|md5|sha1|sha256)$/;
/** These hold the data only as a map or a list: `state` may also be "leader", and `store` a directory. */
const DATA = /^(?:data|values|keys|items|kv|map|table|store|state)$/;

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
  const isData = ([name, part]: [string, Json]): boolean =>
    DIGEST.test(plain(name)) || (DATA.test(plain(name)) && typeof part === "object");
  if (!rest.some(isData)) return { position, parts: Object.fromEntries(rest), certainty: "none", others: {} };
  const [parts, others] = [rest.filter(isData), rest.filter((each) => !isData(each))];
  return {
    position,
    parts: Object.fromEntries(parts),
    certainty: "named",
    others: Object.fromEntries(others),
  };
}

/** The order of a map's keys is no part of the state. A server may send JSON without saying so. */
function jsonOf(result: unknown): Json {
  const parsed =
    typeof result === "string" && /^\s*[{[]/.test(result) && unlessThrown(() => JSON.parse(result));
  const text = JSON.stringify(parsed || (result ?? null), (_, value: unknown) => {
    if (value instanceof Map) return Object.fromEntries(value);
    if (value instanceof Set) return [...value].map((item) => JSON.stringify(jsonOf(item))).sort();
    return typeof value === "bigint" ? String(value) : value;
  });
  return canonical(JSON.parse(text ?? "null"));
}
