/** The requests that may write, read or delete a key: those of the project's documents, and usual ones at the paths in its source. */
import { split } from "shlex";
import { unlessThrown } from "../../../core/attempt.ts";
import { isObject } from "../../../core/history/json.ts";
import { allIn } from "../application/server.ts";

export const KEY = "<key>";
export const VALUE = "<value>";

/** Its texts have KEY and VALUE in place of the arguments. A body that is a string is sent as it is, and any other as JSON. */
export interface Request {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  readonly path: string;
  readonly body?: unknown;
  /** Whether the value is sent as a JSON number. */
  readonly isNumeric?: boolean;
}

export interface Candidates {
  readonly writes: readonly Request[];
  readonly reads: readonly Request[];
  /** Only those of the documents. See deletes.ts for the others. */
  readonly deletes: readonly Request[];
}

const OF_KEY = /^(key|k|name)$/i;
const OF_VALUE = /^(value|val|v|data)$/i;
const STEM = /\/(kv\w*|keys?|store|data|db|values?|entries|items?|records?|set|put|write|get|read)$/i;
const DELETING = /\b(del|delete|remove)\b/i;
const DESTRUCTIVE = /\b(cas|join|leave|shutdown|kill|crash)\b/i;
/** A request that deletes one of these is an operator's. */
const OF_CLUSTER = /node|member|peer|server|cluster|admin/i;
const MOST_STEMS = 10;

/** Those of the documents come first. */
export function candidatesIn(documents: string, code: string): Candidates {
  const lines = allIn(documents.replaceAll("\\\n", " "), /\bcurl(?:\.exe)? (.*)/g);
  const documented = lines.flatMap((line) => curlRequest(line) ?? []);
  const deletes = documented.filter(isDelete).filter((each) => !OF_CLUSTER.test(JSON.stringify(each)));
  const all = [...documented.filter((each) => !isDelete(each)), ...stemsIn(code).flatMap(usualRequests)];
  const distinct = [...new Map(all.map((request) => [JSON.stringify(request), request]))];
  const having = (hasValue: boolean): Request[] =>
    distinct.flatMap(([text, request]) =>
      text.includes(KEY) && text.includes(VALUE) === hasValue ? request : [],
    );
  return { writes: having(true), reads: having(false), deletes };
}

function isDelete({ method, path, body }: Request): boolean {
  return DELETING.test(`${method} ${path} ${JSON.stringify(body)}`);
}

/** The path and the body for one key and value. */
export function filled(
  { path, body, isNumeric }: Request,
  key: string,
  value: number,
): { path: string; body: unknown } {
  const fill = (text: string): string => text.replaceAll(KEY, key).replaceAll(VALUE, String(value));
  if (typeof body === "string") return { path: fill(path), body: Buffer.from(fill(body)) };
  const json = JSON.stringify(body)?.replace(`"${VALUE}"`, (text) => (isNumeric ? VALUE : text));
  return { path: fill(path), body: json && JSON.parse(fill(json)) };
}

/** Only the path of its URL is kept, so no request goes to a host that a document names. */
function curlRequest(line: string): Request | undefined {
  const words = unlessThrown(() => split(line.replace(/\s+[#|].*|`.*/, "")), []);
  const option = (pattern: RegExp): string | undefined =>
    words.find((_, i) => pattern.test(words[i - 1] ?? ""));
  const data = option(/^(-d|--data(-raw|-binary)?|--json)$/);
  const named =
    option(/^(-\w*X|--request)$/) ?? words.map((word) => /^-\w*X([A-Z]+)$/.exec(word)?.[1]).find(Boolean);
  const method = (["GET", "POST", "PUT", "PATCH", "DELETE"] as const).find(
    (each) => each === (named ?? (data === undefined ? "GET" : "POST")),
  );
  const [, target] =
    words.map((word) => /^(?:https?:\/\/[^/]+|[\w.-]*:[\w$<>{}]+)(\/\S*)$/.exec(word)).find(Boolean) ?? [];
  if (method === undefined || target === undefined || DESTRUCTIVE.test(`${target} ${data}`)) return undefined;
  const json: unknown = unlessThrown(() => JSON.parse(data ?? ""));
  const body = isObject(json)
    ? generalized(json)
    : data === undefined
      ? undefined
      : (inCommand(data) ?? VALUE);
  const [folders = "", query] = target.split("?");
  const search = query?.replace(/(\w+)=[^&]*/g, (pair, name) =>
    placeholderOf(name) ? `${name}=${placeholderOf(name)}` : pair,
  );
  const has = (placeholder: string): boolean => JSON.stringify([body, search]).includes(placeholder);
  const hasNoValue = method === "GET" || DELETING.test(`${method} ${target} ${data}`);
  const missing = [KEY, ...(hasNoValue || has(KEY) ? [] : [VALUE])].filter((each) => !has(each));
  const segments = folders.split("/");
  const path = [...segments.slice(0, Math.max(1, segments.length - missing.length)), ...missing].join("/");
  // A path such as /remove has no key that could be replaced.
  if (DELETING.test(`${target}`) && !DELETING.test(`${path}?${search}`)) return undefined;
  const isNumeric = /"(value|val|v|data)": *\d/i.test(data ?? "");
  return { method, path: search ? `${path}?${search}` : path, body, ...(isNumeric && { isNumeric }) };
}

function placeholderOf(name: string): string | undefined {
  return OF_KEY.test(name) ? KEY : OF_VALUE.test(name) ? VALUE : undefined;
}

/** For a command such as "SET x 1". */
function inCommand(text: string): string | undefined {
  const [, verb, separator] = /^(set|put|get|del|delete) \w+(?:([ =])\S+)?$/i.exec(text) ?? [];
  return verb && `${verb} ${KEY}${separator ? separator + VALUE : ""}`;
}

function generalized(body: object): object {
  const entries = Object.entries(body).map(([name, value]) => {
    const isWrapper = isObject(value) && Object.keys(value).some((inner) => OF_KEY.test(inner));
    if (isWrapper) return [name, generalized(value)];
    return [name, placeholderOf(name) ?? inCommand(String(value)) ?? value];
  });
  const isPair = entries.length === 1 && !/<(key|value)>/.test(JSON.stringify(entries));
  return isPair ? { [KEY]: VALUE } : Object.fromEntries(entries);
}

/** The paths among the strings of the source, up to their first parameter, also behind a prefix such as /api. */
function stemsIn(code: string): string[] {
  const paths = new Set(allIn(code.replaceAll("\\/", "/"), /(?:["'`^]|(?:GET|PUT|POST) )((?:\/[\w-]+)+)/g));
  const prefixes = [...paths].filter((path) => /^(\/(api|v\d))+$/.test(path));
  const whole = [...paths].filter((path) => STEM.test(path));
  // A server that splits its paths compares bare words.
  const words = new Set(allIn(code, /(?:[=!]=|case) *["'](\w+)["']/g).map((word) => `/${word}`));
  const stems = whole.length > 0 ? whole : [...words].filter((path) => STEM.test(path));
  return [...stems, ...prefixes.flatMap((prefix) => stems.map((stem) => prefix + stem))].slice(0, MOST_STEMS);
}

function usualRequests(stem: string): Request[] {
  const reads: Request[] = [
    { method: "GET", path: `${stem}/${KEY}` },
    { method: "GET", path: `${stem}?key=${KEY}` },
  ];
  if (/(get|read)$/i.test(stem)) return [...reads, { method: "POST", path: stem, body: { key: KEY } }];
  const writes = (["PUT", "POST"] as const).flatMap((method): Request[] => [
    { method, path: `${stem}/${KEY}`, body: { value: VALUE } },
    { method, path: stem, body: { key: KEY, value: VALUE } },
    { method, path: `${stem}?key=${KEY}&value=${VALUE}` },
    { method, path: `${stem}/${KEY}`, body: VALUE },
  ]);
  return [...writes, ...(/(set|put|write)$/i.test(stem) ? [] : reads)];
}
