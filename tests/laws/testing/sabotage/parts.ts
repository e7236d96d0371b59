/** Divides the results of a history into parts by their shape alone, so that a corruption needs to know no workload. */
import type { History, Operation } from "../../../../core/history/history.ts";
import type { Json } from "../../../../core/history/op.ts";

type Path = readonly (string | number)[];

/** A result, or a value at any depth inside it, which the store chose and the request did not contain. */
export interface Part {
  readonly operation: Operation;
  readonly path: Path;
  readonly value: Json;
  /** Parts of one kind have the same position in results of the same function, such as the values of all reads. */
  readonly kind: string;
  /** Parts with one label are also about the same object, such as the values of all reads of the key x. */
  readonly label: string;
  /** Whether the value is a list of any length, unlike a tuple such as `[offset, message]`. */
  readonly isList: boolean;
}

export const same = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);
export const isScalar = (value: Json): boolean => value === null || typeof value !== "object";

/** The numbers, texts and booleans inside a value. */
export function scalarsIn(value: Json): Json[] {
  if (value === null) return [];
  return typeof value === "object" ? Object.values(value).flatMap(scalarsIn) : [value];
}

/** The parts of all results, in the order of their completion. A part comes before the parts inside it. */
export function partsOf(history: History): Part[] {
  return history.client
    .filter(({ type }) => type === "ok")
    .sort((a, b) => a.completeIndex - b.completeIndex)
    .flatMap((operation) => {
      const { f, key = "", input, output = null } = operation;
      const request: Json = f === "repeat" ? Object(input).value : input;
      return within({ operation, path: [], value: output, kind: f, label: `${f} ${key}` }, request, false);
    });
}

/** `request` is the value at the same path in the request. */
function within(part: Omit<Part, "isList">, request: Json | undefined, isItem: boolean): Part[] {
  const { value, path } = part;
  if (request !== null && same(request, value)) return [];
  if (value === null || typeof value !== "object") return [{ ...part, isList: false }];
  const items = Array.isArray(value) ? (value as readonly Json[]) : undefined;
  const asked = Array.isArray(request) ? (request as readonly Json[]) : undefined;
  // A transaction repeats its request, and fills in the results.
  const repeatsRequest = items !== undefined && asked !== undefined && startAlike(items, asked);
  const isList = items !== undefined && !repeatsRequest && !isItem && typeof items[0] !== "string";
  const isListOfTexts =
    !isItem && !repeatsRequest && items?.every((each) => typeof each === "string") === true;
  const names = repeatsRequest ? asked.slice(0, 2) : [items?.[0] ?? Object(value).key];
  const isNamed = !isList && !isListOfTexts && !Array.isArray(names[0]) && (repeatsRequest || isItem);
  const name = isNamed ? names.filter((each) => repeatsRequest || typeof each === "string") : [];
  const inner = Object.entries(value).flatMap(([field, child]) => {
    const step = items === undefined ? field : Number(field);
    const isAny = isList || isListOfTexts || (repeatsRequest && Array.isArray(asked[0]));
    const position = isAny ? "*" : field;
    const kind = `${part.kind}/${repeatsRequest && isNamed ? name[0] : ""}${position}`;
    const label = `${part.label}/${JSON.stringify(name)}${position}`;
    const own = items === undefined || repeatsRequest ? Object(request)[step] : undefined;
    return within(
      { ...part, path: [...path, step], value: child, kind, label },
      own,
      isList || (repeatsRequest && own != null),
    );
  });
  return repeatsRequest ? inner : [{ ...part, isList: isList || isListOfTexts }, ...inner];
}

function startAlike(a: Json | undefined, b: Json | undefined): boolean {
  return Array.isArray(a) && Array.isArray(b) ? startAlike(a[0], b[0]) : typeof a === "string" && a === b;
}

/** A copy of `whole` with another value at `path`. It is unchanged if an earlier change has removed that path. */
export function replaced(whole: Json, path: Path, value: Json): Json {
  const [step, ...rest] = path;
  if (step === undefined) return value;
  if (isScalar(whole) || !(step in Object(whole))) return whole;
  const inner = replaced(Object(whole)[step], rest, value);
  return Array.isArray(whole) ? whole.with(Number(step), inner) : { ...Object(whole), [step]: inner };
}

/** A watch delivers nothing twice. */
export function hasRepeats(delivered: readonly unknown[]): boolean {
  return new Set(delivered.map((each) => JSON.stringify(each))).size < delivered.length;
}
