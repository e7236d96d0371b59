import { expect, it } from "vitest";
import { UsageError } from "../../core/usage-error.ts";
import { LIMITS } from "./limits.ts";
import { parseSettings } from "./text.ts";

const nested = (depth: number) => `${"[".repeat(depth)}${"]".repeat(depth)}`;
const padding = " ".repeat(LIMITS.yamlBytes);

it("reads anchors and merges, and JSON that is too long for YAML", () => {
  expect(parseSettings("a: &a { x: 1, y: 1 }\nb: { <<: *a, y: 2 }", "f")).toMatchObject({
    b: { x: 1, y: 2 },
  });
  expect(parseSettings("# old Mac\ra: 1\rb: 2", "f")).toEqual({ a: 1, b: 2 });
  expect(parseSettings(`{ "a": 1 }${padding}`, "f")).toEqual({ a: 1 });
  expect(parseSettings(nested(LIMITS.depth), "f")).toHaveLength(1);
});

it.each([
  ["an alias that holds itself", "a: &a { b: *a }", /^f: an alias contains itself/],
  ["a level too many", nested(LIMITS.depth + 1), /^f: is nested too deeply; the limit is 64/],
  ["more levels than the stack has", nested(10_000), /^f: is nested too deeply/],
  ["the same in long JSON", `{"a":${nested(10_000)}}${padding}`, /^f: is nested too deeply/],
  ["long YAML", `a: 1${padding}`, /^f: is too large; the limit is 1 MiB of YAML/],
  ["what aliases make large", `a: &a [${"1,".repeat(2_000)}]\nb: [${"*a,".repeat(600)}]`, /^f: is too large/],
  ["a key twice", "a: 1\nb: 2\na: 3", /"a" is set again at line 3, column 1$/],
  ["two documents", "a: 1\n---\na: 2", /a second document begins at line 2/],
])("refuses %s", (_, text, message) => {
  expect(() => parseSettings(text, "f")).toThrow(UsageError);
  expect(() => parseSettings(text, "f")).toThrow(message);
});

it.each([
  ["nodes:\u00a03\nrate: 5", /no-break/],
  ["nodes\uff1a3\nrate: 5", /full-width colon/],
])("names the character that makes %j unreadable", (text, cause) => {
  expect(() => parseSettings(text, "f")).toThrow(cause);
});
