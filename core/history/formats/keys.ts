/**
 * Independent keys as Jepsen writes them: the value of every operation is a pair of the key and what would be the
 * value without it, `[12 [3 4]]`. That looks like any other pair, so it is told by the whole history: all clients
 * invoke with pairs, some of them ask for the value of a key with `[12 nil]`, and all answers name the key again.
 */
import { type Built, type Columns, NONE } from "../columns.ts";

/** Takes the keys out of the values, if they are in there. */
export function withKeysApart(built: Built): Built {
  const { columns } = built;
  if (!areKeyed(columns)) return built;
  const { values, length } = columns;
  const names = new Map<number, number>();
  const key = new Int32Array(length);
  const input = new Int32Array(length);
  const output = new Int32Array(length);
  const keyRepeated = new Uint8Array(length);
  for (let row = 0; row < length; row++) {
    const pair = columns.input[row] as number;
    const name = values.item(pair, 0);
    key[row] = names.get(name) ?? names.size;
    names.set(name, key[row] as number);
    input[row] = values.item(pair, 1);
    const answer = columns.output[row] as number;
    // What did not work may tell something else instead.
    const repeated = isPair(columns, answer, name);
    output[row] = repeated ? values.item(answer, 1) : answer;
    keyRepeated[row] = repeated ? 1 : 0;
  }
  const keys = [...names.keys()].map((name) => {
    const value = values.decode(name);
    return typeof value === "string" ? value : JSON.stringify(value);
  });
  return { ...built, columns: { ...columns, keys, key, keyRepeated, input, output } };
}

function areKeyed(columns: Columns): boolean {
  const { values, length, input, output, type } = columns;
  const nothing = values.encode(null);
  let asked = false;
  for (let row = 0; row < length; row++) {
    const pair = input[row] as number;
    if (columns.key[row] !== NONE || !isPair(columns, pair)) return false;
    const answer = output[row] as number;
    if (type[row] === 0 && answer !== nothing && !isPair(columns, answer, values.item(pair, 0))) return false;
    const given = values.item(pair, 1);
    asked ||= given === nothing || isEmptyVersion(columns, given);
  }
  return asked;
}

/** `[nil nil]`: a version and a value that are asked for, as Jepsen's test of etcd does. */
function isEmptyVersion({ values }: Columns, code: number): boolean {
  const nothing = values.encode(null);
  return values.length(code) === 2 && values.item(code, 0) === nothing && values.item(code, 1) === nothing;
}

/** Of a key, which is that of this code if one is given, and something else. */
function isPair({ values }: Columns, code: number, key?: number): boolean {
  if (values.length(code) !== 2) return false;
  const first = values.item(code, 0);
  return key === undefined ? values.isScalar(first) && first !== values.encode(null) : first === key;
}
