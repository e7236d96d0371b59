import { expect, it } from "vitest";
import { covers, keysOf } from "./keys.ts";

const keys = (key, end = "") => keysOf(Buffer.from(key, "latin1"), Buffer.from(end, "latin1"));

it.each([
  ["a/", "a0", { key: "a/", isPrefix: true }],
  ["\0", "\0", { key: "", isPrefix: true }],
  ["a", "\0", { key: "a", end: "" }],
  ["a", "c", { key: "a", end: "c" }],
  ["a\x01\xff", "", { key: "a\\x01\\xff" }],
])("reads the range from %j to %j", (key, end, expected) => {
  expect(keys(key, end)).toEqual(expected);
});

it.each([
  [["a/", "a0"], ["a/b"], true],
  [["a/", "a0"], ["a/b/", "a/b0"], true],
  [["a/", "a0"], ["a0"], false],
  [["a/", "a0"], ["a/b", "z"], false],
  [["a/"], ["a/", "a0"], false],
  [["a", "c"], ["b"], true],
  [["a", "c"], ["c"], false],
  [["a", "c"], ["b", "\0"], false],
  [["b", "\0"], ["a"], false],
])("says whether %j covers %j", (outer, inner, expected) => {
  expect(covers(keys(...outer), keys(...inner))).toBe(expected);
});
