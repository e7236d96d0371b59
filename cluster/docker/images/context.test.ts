import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { beforeAll, expect, it } from "vitest";
import { folderWith } from "../../services/start/testing/folder.ts";
import { wantedBy } from "./buildkit.ts";
import { ignoredIn, packContext, syncedContext, unreadableIn } from "./context.ts";
import { isListed, patternOf } from "./patterns.ts";

it.each([
  ["**.local", "a.local b/c.local b.local/c", "a.locale"],
  ["**/a", "a b/c/a", "ba"],
  ["**a*", "ab c/ab", "ba"],
  ["a/**", "a/b a/b/c", "a"],
  ["a**", "a ab ab/c", "ba"],
  ["a/**/b", "a/b a/x/y/b", "a/xb"],
  ["*.md", "a.md .md", "b/a.md aXmd"],
  ["/a/./b/../c/", "a/c a/c/d", "a/b"],
  ["a?", "ab aé", "a a/b"],
  ["[a-c][^x]", "ay", "ax dy"],
  ["[!a]", "! a", "b"],
  ["a\\*", "a*", "ab"],
  ["{a,b}+(c)$", "{a,b}+(c)$", "a"],
  [".", "", "a .a"],
  ["a\n!a/b\na/b/c", "a/x a/b/c", "a/b a/b/d"],
  ["!a/b\na", "a/b", "b"],
  ["*\n! /a", "b", "a a/b"],
])("%j lists %j, but not %j", (lines, listed, others) => {
  const patterns = lines.split("\n").map(patternOf);
  const paths = `${listed} ${others}`.trim().split(" ");
  expect(paths.filter((path) => isListed(patterns, path)).join(" ")).toBe(listed);
});

const windows = folderWith({ ".dockerignore": "\uFEFFa \r\n#b\r\n\r\n #c\r\nd\r\n!d/kept", "d/kept": "" });
it("reads a file from Windows, and keeps a folder for the sake of an exception", () => {
  const isIgnored = ignoredIn(windows, "Dockerfile");
  const names = ["a", "#b", "#c", "d", "d/other"];
  expect(names.filter((name) => isIgnored(join(windows, name)))).toEqual(["a", "#c", "d/other"]);
});

it.each(
  [
    ...["data[", "!", "[z-a]", "[]"].map(
      (line) => [`a\n${line}`, /\.dockerignore:2: Docker refuses/] as const,
    ),
    ["a\0\n\0", /save it as UTF-8/] as const,
  ].map(([text, message]) => [text, message, folderWith({ ".dockerignore": text })] as const),
)("refuses %j", (_, message, folder) => expect(() => ignoredIn(folder, "Dockerfile")).toThrow(message));

const project = folderWith({ "app/.dockerignore": "*", "app/in/file": "FROM a", "out/file": "FROM b" });
it.each([
  ["in/file", "FROM a"],
  [join(project, "app/in/file"), "FROM a"],
  ["../out/file", "FROM b"],
  [join(project, "out/file"), "FROM b"],
])("packs a Dockerfile wherever it is (%#)", async (path, content) => {
  const { archive, dockerfile } = packContext(join(project, "app"), path);
  // In a tar archive, a header of 512 bytes begins with the name, and the content follows it.
  const tar = await text(archive);
  const header = tar.indexOf(`${dockerfile}\0`);
  expect([header % 512, tar.slice(header + 512, header + 512 + content.length)]).toEqual([0, content]);
});

const context = folderWith({ "a/x.go": "", "a/y": "", "b, é/c": "", "data/db": "", "z.go": "" });
beforeAll(() => {
  symlinkSync("../../a", join(context, "data/up"));
  symlinkSync("/data/up/y", join(context, "link"));
  symlinkSync("loop", join(context, "loop"));
});
it.each([
  [["a", "missing"], "a|a/x.go|a/y"],
  [["*.go", "a/*.go"], "a|a/x.go|z.go"],
  [["a/**/y"], "a|a/x.go|a/y"],
  [["link", "loop"], "a|a/y|data|data/up|link|loop"],
  [wantedBy(["followpaths", "b, \xc3\xa9", "followpaths", "z.go"]), "b, é|b, é/c|z.go"],
  [wantedBy(["followpaths", "b%2C+%C3%A9", "followpaths-encoded", "1"]), "b, é|b, é/c"],
  [[], "a|a/x.go|a/y|b, é|b, é/c|data|data/db|data/up|link|loop|z.go"],
])("sends BuildKit only what the paths %j need", (wanted, sent) => {
  const files = [...syncedContext(context, "Dockerfile").filesOf("context", wanted)];
  expect(files.map(({ name }) => name).join("|")).toBe(sent);
});

it.each([
  [{ code: "EACCES", path: "/app/data" }, /no permission to read \/app\/data; .*\.dockerignore/],
  [{ code: "ENOENT", path: "/app/caf\uFFFD" }, /is not UTF-8; rename it/],
])("gives a remedy for %j", (error, message) => expect(unreadableIn(error)).toMatch(message));
