import { join } from "node:path";
import { expect, it } from "vitest";
import { folderWith } from "../../services/start/testing/folder.ts";
import { ignoredIn } from "./ignore.ts";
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
