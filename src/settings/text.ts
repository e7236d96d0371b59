/** Settings as YAML or JSON, within the limits. */
import { CST, type Document, isScalar, Lexer, LineCounter, parseDocument, visit } from "yaml";
import { UsageError } from "../../core/usage-error.ts";
import { LIMITS, mebibytes, requireBounded, tooDeep } from "./limits.ts";

/**
 * The value of `text`. Throws UsageError that begins with `source`; `unreadable` is what it says before the parser's
 * own complaint. `adjust` may change the YAML document before it is read.
 */
export function parseSettings(
  text: string,
  source: string,
  unreadable = "neither YAML nor JSON",
  adjust?: (document: Document) => void,
): unknown {
  // YAML reserves the "@" that the name of a package may begin with.
  if (/^@[\w.-]+\/\S+$/.test(text)) return text;
  let value: unknown;
  try {
    value =
      text.length > LIMITS.yamlBytes
        ? parseLong(text, source)
        : parseYaml(bounded(withLineFeeds(text), source), adjust);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const [complaint = ""] = (error instanceof Error ? error.message : String(error)).split("\n");
    if (complaint.includes("call stack")) throw tooDeep(source);
    throw new UsageError(`${source}: ${unreadable}: ${complaint.replace(/:$/, "")}`);
  }
  requireBounded(value, source);
  return value;
}

/** To the YAML parser a lone carriage return ends no line, so the first comment would swallow the file. */
export function withLineFeeds(text: string): string {
  return text.replace(/\r(?!\n)/g, "\n");
}

function parseLong(text: string, source: string): unknown {
  if (/^\s*\{\s*"/.test(text)) return JSON.parse(text);
  throw new UsageError(
    `${source}: is too large; the limit is ${mebibytes(LIMITS.yamlBytes)} of YAML, or ${mebibytes(LIMITS.jsonBytes)} of JSON`,
  );
}

/** Scans the tokens for input that would cost the parser minutes, or exhaust its heap. */
function bounded(text: string, source: string): string {
  let depth = 0;
  let aliases = 0;
  for (const token of new Lexer().lex(text)) {
    const type = CST.tokenType(token);
    if ((type === "flow-seq-start" || type === "flow-map-start") && ++depth > LIMITS.depth)
      throw tooDeep(source);
    if ((type === "flow-seq-end" || type === "flow-map-end") && --depth < -LIMITS.depth)
      throw new Error(`a ${token} closes nothing`);
    if ((type === "anchor" || type === "alias") && ++aliases > LIMITS.aliases)
      throw new UsageError(`${source}: has too many anchors and aliases; the limit is ${LIMITS.aliases}`);
  }
  return text;
}

function parseYaml(text: string, adjust?: (document: Document) => void): unknown {
  const lineCounter = new LineCounter();
  // The library's own search for repeated keys is quadratic, and so are its excerpts of a file that is full of errors.
  const options = { merge: true, uniqueKeys: false, prettyErrors: false, logLevel: "error" } as const;
  const document = parseDocument(text, { ...options, lineCounter });
  const [error] = document.errors;
  if (error === undefined) adjust?.(document);
  const { message, at } = error
    ? { message: error.message, at: error.pos[0] }
    : (repeatedKey(document) ?? {});
  if (at === undefined) return document.toJS({ maxAliasCount: LIMITS.cells });
  const { line, col } = lineCounter.linePos(at);
  const said = error?.code === "MULTIPLE_DOCS" ? "a second document begins" : message;
  throw new Error(`${said} at line ${line}, column ${col}${lookalikeIn(text.split("\n")[line - 1] ?? "")}`);
}

/** Web pages and keyboards for Chinese produce characters that look like YAML's own. */
function lookalikeIn(line: string): string {
  if (/[\u00a0\u3000]/.test(line))
    return "; that line has a no-break or full-width space, so type its spaces again";
  return line.includes("\uff1a") ? '; that line has a full-width colon, so write ": " instead' : "";
}

function repeatedKey(document: Document): { readonly message: string; readonly at: number } | undefined {
  let found: ReturnType<typeof repeatedKey>;
  visit(document, {
    Map(_, { items }) {
      const seen = new Set<unknown>();
      for (const { key, value } of items) {
        if (!isScalar(key)) continue;
        if (seen.has(key.value))
          found ??= {
            message: `${JSON.stringify(key.value)} is set again${value === null ? " (quote a value that has commas)" : ""}`,
            at: key.range?.[0] ?? 0,
          };
        seen.add(key.value);
      }
    },
  });
  return found;
}
