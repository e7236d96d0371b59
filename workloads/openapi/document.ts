/** Reads an OpenAPI document and resolves its references. It never fetches a URL, and a served one opens no file. */
import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseDocument, visit } from "yaml";
import { unlessThrown } from "../../core/attempt.ts";
import type { Json } from "../../core/history/op.ts";
import { oneLine } from "../../core/result/assertions/thrown.ts";
import { decodeText } from "../../core/runtime/text.ts";
import { UsageError } from "../../core/usage-error.ts";
import { type Part, partOf } from "./parts.ts";
import { dereference, type Unfollowed } from "./references.ts";

export interface Document {
  readonly root: Part;
  /** The references that are still in it, by their objects. */
  readonly unfollowed: ReadonlyMap<unknown, Unfollowed>;
  /** The keys that stand twice in one object. Only the last counts. */
  readonly repeatedKeys: ReadonlySet<string>;
}

/** Throws UsageError. */
export function readDocument(where: string, file: string | URL): Document {
  const path = file instanceof URL ? fileURLToPath(file) : resolve(file);
  let text: string;
  try {
    text = textOf(path);
  } catch (error) {
    throw new UsageError(
      `${where}: ${file} cannot be read (${Object(error).code ?? "it is no file"}); correct the path, or write { route } for a route of the service`,
    );
  }
  return documentOf(`${where}: ${file}`, text, path);
}

/** The trials of a campaign read the same document again and again. Its references to files are not watched. */
let latest:
  | { readonly text: string; readonly path: string | undefined; readonly document: Document }
  | undefined;

/** Throws UsageError. */
export function documentOf(where: string, content: Json, path?: string): Document {
  const text = typeof content === "string" ? content : JSON.stringify(content);
  if (latest?.text === text && latest.path === path) return latest.document;
  if (/^\s*</.test(text))
    throw new UsageError(`${where} is a web page; name the JSON or YAML document that it shows`);
  const repeatedKeys = new Set<string>();
  // A description or a sample of code may stand in a file of its own.
  const read = (other: string): unknown =>
    /\.(?!json$|ya?ml$)\w+$/i.test(other) ? parsedOrText(textOf(other)) : parsed(textOf(other), repeatedKeys);
  try {
    const root = partOf(parsed(text, repeatedKeys));
    const unfollowed = dereference(where, root, path, read);
    if (Object.keys(partOf(root.paths)).length === 0) throw new Error("it has no paths");
    latest = { text, path, document: { root, unfollowed, repeatedKeys } };
    return latest.document;
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const [reason = ""] = String(Object(error).message).split(/:?\n/);
    throw new UsageError(`${where} is no OpenAPI document: ${oneLine(reason)}; correct it, or name another`);
  }
}

function textOf(path: string): string {
  // A device or a pipe may never end.
  if (!statSync(path).isFile()) throw new Error("it is no file");
  return decodeText(readFileSync(path));
}

function parsedOrText(text: string): unknown {
  return unlessThrown(() => parsed(text, new Set()), text);
}

function parsed(text: string, repeatedKeys: Set<string>): unknown {
  let notJson: unknown;
  try {
    return parsedJson(/^\s*[{/]/.test(text) ? strictJson(text) : text, repeatedKeys);
  } catch (error) {
    notJson = error;
  }
  try {
    return parsedYaml(text, repeatedKeys);
  } catch (error) {
    if (/^\s*```/.test(text)) throw new Error("it begins with the ``` of Markdown");
    const [line] = text.split("\n").flatMap((each, i) => (/^ *(?:[\w$-]+:)?\u00a0/.test(each) ? i + 1 : []));
    if (line !== undefined) throw new Error(`line ${line} has a no-break space`);
    throw /^\s*\{/.test(text) ? notJson : error;
  }
}

/** Blanks comments, which YAML would take for a part of the next key, and the commas that end a list. */
function strictJson(text: string): string {
  const blanked = (from: string, form: RegExp): string =>
    from.replace(form, (token) => (token.startsWith('"') ? token : token.replace(/./g, " ")));
  const bare = blanked(text, /"[^"\\]*(?:\\.[^"\\]*)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)/g);
  return blanked(bare, /"[^"\\]*(?:\\.[^"\\]*)*"?|,(?=\s*[}\]])/g);
}

function parsedJson(text: string, repeatedKeys: Set<string>): unknown {
  const value: unknown = JSON.parse(text);
  const open: Set<string>[] = [];
  for (const [token, key = "", colon] of text.matchAll(/"([^"\\]*(?:\\.[^"\\]*)*)"(\s*:)?|[{}]/g)) {
    if (token === "{") open.push(new Set());
    else if (token === "}") open.pop();
    else if (colon !== undefined) (open.at(-1)?.has(key) ? repeatedKeys : open.at(-1))?.add(key);
  }
  return value;
}

function parsedYaml(text: string, repeatedKeys: Set<string>): unknown {
  // The library's own check for repeated keys is quadratic.
  const document = parseDocument(text.replace(/\r\n?/g, "\n"), {
    uniqueKeys: false,
    merge: true,
    logLevel: "error",
  });
  if (document.errors[0] !== undefined) throw document.errors[0];
  visit(document, {
    Map(_, { items }) {
      const keys = new Set<string>();
      for (const key of items.map((item) => String(item.key)))
        if (!key.includes("<<")) (keys.has(key) ? repeatedKeys : keys).add(key);
    },
  });
  return document.toJS({ maxAliasCount: 10_000 });
}
