/** The initial values that the first results of a history suggest, in the shapes that `--init` takes. */
import type { History, Operation } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json } from "../../core/history/op.ts";

const READS = ["read", "get", "dequeue", "pop", "drain"];

/** Most of the candidates are wrong, so the caller has to check the history with each. The simplest come first. */
export function initialValuesIn({ client }: History): Json[] {
  const done = client.filter(({ type }) => type === "ok");
  const reads = done.filter(({ f, output }) => READS.includes(f) && output !== null);
  const registers = firstReadsOfTransactions(done);
  const given = new Set(client.flatMap(({ f, input }) => (READS.includes(f) ? [] : input)));
  const unwritten = new Set(reads.flatMap(({ output }) => output ?? []).filter((each) => !given.has(each)));
  const [first] = reads;
  const revision = Object(done[0]?.output).revision;
  const candidates: (Json | undefined)[] = [
    0,
    first && withoutUpdates(first, done),
    [...unwritten].find((each) => each !== null),
    registers[0]?.[1],
    revision > 1 ? revision - 1 : undefined,
    unwritten.size > 0 ? [...unwritten].filter((each) => each !== null) : undefined,
    ...(registers.length > 0
      ? [Object.fromEntries(registers.map(([name]) => [name, 0])), Object.fromEntries(registers)]
      : []),
  ];
  return [...new Map(candidates.map((each) => [JSON.stringify(each), each])).values()].filter(
    (each) => each !== undefined,
  );
}

/** The result of a read, less what was added or appended before it. */
function withoutUpdates(
  { output, key, invokeIndex }: Operation,
  done: readonly Operation[],
): Json | undefined {
  const updates = done
    .filter(
      (each) => ["add", "append"].includes(each.f) && each.key === key && each.completeIndex < invokeIndex,
    )
    .map(({ input }) => input);
  if (updates.length === 0) return isObject(output ?? null) || Array.isArray(output) ? undefined : output;
  if (typeof output === "string") return output.slice(0, -updates.join("").length) || undefined;
  const rest = Number(output) - updates.reduce((sum: number, each) => sum + Number(each), 0);
  // A negative start would explain away a lost update.
  return typeof output === "number" && rest > 0 ? rest : undefined;
}

/** For each register, the first value that a transaction has read. */
function firstReadsOfTransactions(done: readonly Operation[]): [string, Json][] {
  const first = new Map<string, Json>();
  for (const step of done.flatMap(({ output }) => (Array.isArray(output) ? output : []))) {
    if (!Array.isArray(step) || !["r", "read"].includes(step[0])) continue;
    const name = typeof step[1] === "string" ? step[1] : JSON.stringify(step[1]);
    if (!first.has(name)) first.set(name, step[2] ?? null);
  }
  return [...first].filter(([, value]) => value !== null);
}
