/** For a debugger, the way from a script that the loader has made back to what the user wrote: positions and names. */
import { existsSync, readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { programOf } from "../../../../checkers/syntax.ts";
import { hostPath } from "../../files/host-paths.ts";
import type { Debuggable } from "../debugger.ts";
import { LINE_BREAK } from "./edited.ts";
import { INSERTED } from "./instrument.ts";
import { unedited, writtenAt } from "./source-maps.ts";

const BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/** `code` runs as `file`. The user's part begins at column `head` of its first line, and ends before its last. */
export function debuggable(file: string, code: string, head: number): Debuggable {
  const lines = code.split(LINE_BREAK).slice(0, -1);
  const files: string[] = [];
  let before = [0, 0, 0];
  const mappings = lines.map((text, i) => {
    let generated = 0;
    const tokens = [...text.matchAll(/[\w$]+|\S/g)].filter(({ index }) => i > 0 || index >= head);
    return tokens.map(({ index: column }) => {
      const fields = [column - generated];
      generated = column;
      const written = writtenAt(unedited({ file, line: i + 1, column }));
      if (written !== undefined) {
        if (!files.includes(written.file)) files.push(written.file);
        const position = [files.indexOf(written.file), written.line - 1, written.column];
        fields.push(...position.map((value, field) => value - (before[field] as number)));
        before = position;
      }
      return fields.map(vlq).join("");
    });
  });
  const sources = files.map((each) => hostPath(each));
  const map = {
    version: 3,
    names: [],
    sources: sources.map((source) => pathToFileURL(source).href),
    sourcesContent: sources.map((source) => (existsSync(source) ? readFileSync(source, "utf8") : null)),
    mappings: mappings.join(";"),
  };
  const counters = lines.flatMap((text, lineNumber) =>
    Array.from(text.matchAll(INSERTED), ({ index }) => ({ lineNumber, columnNumber: index })),
  );
  return {
    file,
    sourceMapUrl: `data:application/json;base64,${Buffer.from(JSON.stringify(map)).toString("base64")}`,
    starts: [{ lineNumber: 0, columnNumber: head }, ...counters],
  };
}

/**
 * A compiler to CommonJS renames imports. This puts a scope around a module's `wrapper` in which they have the names
 * that they have in `esModule`, the same source with its imports left in.
 */
export function withImports(wrapper: string, esModule: string): string {
  // CommonJS allows what a module does not.
  const statements = programOf(esModule, { sourceType: "module" })?.body ?? [];
  const getters = statements.flatMap((node) =>
    (node.type === "ImportDeclaration"
      ? node.specifiers.map((each) => [each, node.source.raw] as const)
      : []
    ).map(([each, from]) => {
      const { name, value = name ?? "default" } = Object(Reflect.get(each, "imported"));
      const member = value === "default" ? "m?.__esModule ? m.default : m" : `m[${JSON.stringify(value)}]`;
      const read = each.type === "ImportNamespaceSpecifier" ? "m" : member;
      return `get ${each.local.name}() { const m = $$require(${from}); return ${read}; }`;
    }),
  );
  // The directive counts only as the first statement.
  const capture = `${/^.*\n"use strict"/.test(wrapper) ? '"use strict";' : ""}$$require = require;\n`;
  const inner = wrapper.replace("\n", () => capture);
  return `(($$require) => { with ({__proto__: null, ${getters}}) return ${inner}; })()`;
}

/** A number as source maps write it: the sign in the lowest bit, then five bits to a character. */
function vlq(value: number): string {
  let text = "";
  let rest = value < 0 ? 1 - 2 * value : 2 * value;
  for (; rest >= 32; rest >>= 5) text += BASE64[32 + (rest & 31)];
  return text + BASE64[rest];
}
