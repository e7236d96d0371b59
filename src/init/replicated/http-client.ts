/** Writes the `register` client for the routes that a trial has found. */
import { isObject } from "../../../core/history/json.ts";
import type { HttpResponse } from "../../../workloads/http/protocol.ts";
import type { Note } from "../application/server.ts";
import { fieldOf, joined, literal, type Word } from "../application/source.ts";
import { KEY, type Request, VALUE } from "./requests.ts";
import { isSuccess, type Routes, UNWRITTEN } from "./trial.ts";

/** The parts of a definition that talk to the store. */
export interface Client {
  /** Imports and declarations before the system. */
  readonly imports?: readonly string[];
  readonly helpers: readonly string[];
  /** The lines of the function that opens the client. */
  readonly lines: readonly string[];
  readonly notes: readonly Note[];
  /** Whether it has lines that call `fillIn`, which throws, so that it cannot pass. */
  readonly isUnfinished?: boolean;
}

/** What a body has to be like, as code and as a function. */
type Condition = readonly [code: string, holds: (body: unknown) => boolean];

const TELLING = /^(ok|success|status|result|error|message|msg|code)$/i;

export function httpClientOf(routes: Routes): Client {
  const { write, read, valueAt, acknowledgement, missing, refusedWrites, refusedReads, deletion } = routes;
  const bodiesOf = (responses: readonly HttpResponse[]): unknown[] =>
    responses.filter(isSuccess).map(({ body }) => body);
  const isAbsent = missing?.status === 404;
  const absent = isAbsent ? likeBody(null) : isSuccess(missing) ? likeMissing(missing?.body, valueAt) : [];
  const acknowledged = likeAcknowledgement(acknowledgement.body, bodiesOf(refusedWrites).length > 0);
  const deleted = likeAcknowledgement(deletion?.acknowledgement.body, bodiesOf(refusedWrites).length > 0);
  const isTaken = (conditions: readonly Condition[]) => (body: unknown) =>
    conditions.every(([, holds]) => holds(body));
  const codeOf = (conditions: readonly Condition[]): string => conditions.map(([code]) => code).join(" && ");
  const value = `body${valueAt.map((name) => (name === KEY ? "?.[key]" : accessor(name))).join("")}`;
  const parameters = `${value}${codeOf(absent)}`.match(/\[key\]|\$\{key\}/) ? ", key" : "";
  const statuses = [
    ...new Set(
      refusedWrites
        .map(({ status }) => status)
        .filter((status) => status >= 300 && (status < 400 || status >= 500)),
    ),
  ];
  const unsure = (isSo: boolean, text: string): Note[] => (isSo ? [["unsure", text]] : []);
  const checking = (name: string, f: string, conditions: readonly Condition[]): string[] =>
    conditions.length === 0
      ? []
      : [
          `// After any other response, the outcome of a ${f} is unknown.\nfunction ${name}(body) {\n  if (!(${codeOf(conditions)})) throw new Error(JSON.stringify(body));\n}`,
        ];
  const deleting = deletion && callOf(deletion.request);
  const reading = callOf(read, isAbsent ? "{ results: { 404: null } }" : undefined);
  return {
    helpers: [
      [
        "// A read returns the number that was written, or null if the key is missing.",
        `function numberIn(body${parameters}) {`,
        `  if (/^\\d+\\s*$/.test(${value})) return Number(${value});`,
        ...(absent.length > 0 ? [`  if (${codeOf(absent)}) return null;`] : []),
        "  throw new Error(JSON.stringify(body));",
        "}",
      ].join("\n"),
      ...checking("acknowledged", "write", acknowledged),
      ...checking("deleted", "delete", deleted),
    ],
    lines: [
      "({ http }) => ({",
      `  write: ${acknowledged.length === 0 ? `(key, value) => ${callOf(write)}` : `async (key, value) => acknowledged(await ${callOf(write)})`},`,
      `  read: async (key) => numberIn(await ${reading}${parameters}),`,
      ...(deleting
        ? [
            `  delete: ${deleted.length === 0 ? `(key) => ${deleting}` : `async (key) => deleted(await ${deleting})`},`,
          ]
        : []),
      "})",
    ],
    notes: [
      [
        "client",
        `${write.method} ${write.path} wrote a value, and ${read.method} ${read.path} returned it${deletion ? `; ${deletion.request.method} ${deletion.request.path} deleted it` : ""}`,
      ],
      ...(statuses.length > 0
        ? [
            [
              "followers",
              `they respond with ${statuses.join(" or ")}. If a refused write never takes effect, add this option to the client's writes: { fail: [${statuses.join(", ")}] }`,
            ] as const,
          ]
        : []),
      ...unsure(
        absent.length === 0,
        "the response for a missing key looks like an error, so a lost write may go unseen; correct numberIn",
      ),
      ...unsure(
        bodiesOf(refusedWrites).some(isTaken(acknowledged)),
        "a node acknowledged a write that could not be read; if that was a refusal, let the write throw",
      ),
      ...unsure(
        absent.length > 0 &&
          refusedReads.some((each) =>
            isSuccess(each) ? isTaken(absent)(each.body) : isAbsent && each.status === 404,
          ),
        "a node responded to a written key as to a missing one; if that was a refusal, let the read throw",
      ),
    ],
  };
}

function callOf({ method, path, body, isNumeric }: Request, options?: string): string {
  const codeOf = (part: unknown): string => {
    if (part === KEY) return "key";
    if (part === VALUE) return isNumeric ? "value" : "String(value)";
    if (typeof part === "string") return textOf(part);
    if (!isObject(part)) return JSON.stringify(part);
    const fields = Object.entries(part).map(([name, inner]) =>
      name === KEY
        ? `[key]: ${codeOf(inner)}`
        : name === codeOf(inner)
          ? name
          : fieldOf([name, codeOf(inner)]),
    );
    return `{ ${fields.join(", ")} }`;
  };
  const sent =
    typeof body === "string"
      ? `Buffer.from(${textOf(body)})`
      : body === undefined
        ? options && "undefined"
        : codeOf(body);
  const given = [textOf(path), method === "GET" ? undefined : sent, options].filter(Boolean);
  return `http.${method.toLowerCase()}(${given.join(", ")})`;
}

function textOf(template: string): string {
  const parts = template
    .split(/(<key>|<value>)/)
    .map((part, i): Word => (i % 2 === 0 ? part : { code: part.slice(1, -1) }));
  return parts.length === 1 ? literal(template) : joined(...parts).code;
}

function accessor(name: string): string {
  return /^[A-Za-z_]\w*$/.test(name) ? `?.${name}` : `?.[${literal(name)}]`;
}

function likeBody(sample: unknown): Condition[] {
  const code =
    typeof sample === "string" ? textOf(sample.replaceAll(UNWRITTEN, KEY)) : JSON.stringify(sample);
  return [[`body === ${code}`, (body) => body === sample]];
}

function likeField([name, sample]: readonly [string, unknown]): Condition {
  const field = name === UNWRITTEN ? "?.[key]" : accessor(name);
  return [`body${field} === ${JSON.stringify(sample)}`, (body) => Object(body)[name] === sample];
}

function likeNames(sample: object): Condition {
  const names = Object.keys(sample).join();
  const code = `Object.keys(body ?? {}).join() === ${textOf(names.replace(UNWRITTEN, KEY))}`;
  return [code, (body) => Object.keys(body ?? {}).join() === names];
}

/** A text without a number or the key is likely to be the same each time. */
function isConstant(value: unknown): boolean {
  return (
    typeof value === "boolean" ||
    (typeof value === "string" && !/\d/.test(value) && !value.includes(UNWRITTEN))
  );
}

/** A refusal that was taken for a missing key would look like a lost write, so the likeness has to be close. */
function likeMissing(sample: unknown, [holder]: readonly string[]): Condition[] {
  if (!isObject(sample))
    return Array.isArray(sample)
      ? [["body?.length === 0", (body) => Object(body).length === 0]]
      : likeBody(sample);
  const isTelling = (name: string): boolean =>
    name === holder || name === UNWRITTEN || TELLING.test(name) || /^(found|exists)$/i.test(name);
  const fields = Object.entries(sample).filter(
    ([name, value]) => isTelling(name) && (value === null || isConstant(value)),
  );
  return [...fields.map(likeField), ...(fields.some(([name]) => name === holder) ? [] : [likeNames(sample)])];
}

function likeAcknowledgement(sample: unknown, isRefusalAlike: boolean): Condition[] {
  if (!isObject(sample))
    return isConstant(sample) || (sample === null && isRefusalAlike) ? likeBody(sample) : [];
  const fields = Object.entries(sample).filter(([name, value]) => TELLING.test(name) && isConstant(value));
  return fields.length > 0 ? fields.map(likeField) : isRefusalAlike ? [likeNames(sample)] : [];
}
