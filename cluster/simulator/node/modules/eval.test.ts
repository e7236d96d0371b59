import { resolve } from "node:path";
import { expect, it } from "vitest";
import { Sources } from "./sources.ts";

it.each([
  ["[eval]", "commonjs"],
  ["[eval].mjs", "module"],
  ["main.js", "module"],
])("%s in a package of ES modules has the format %s", (name, format) => {
  expect(new Sources({}).compile(resolve(name), 'require("http")', {}).format).toBe(format);
});
