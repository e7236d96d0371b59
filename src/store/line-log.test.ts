import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { LineLog } from "./line-log.ts";
import { parseJson } from "./stored-json.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-lines-"));
afterAll(() => rmSync(home, { recursive: true }));

function logOf(text: string): LineLog {
  writeFileSync(join(home, "log"), text);
  return new LineLog(join(home, "log"));
}

it.each([
  ["a torn line", '{"n":1}\n{"n":', [{ n: 1 }]],
  ["zeros", '{"n":1}\n\0\0', [{ n: 1 }]],
  ["a whole line without its break", '{"n":1}\r\n{"n":2}', [{ n: 1 }, { n: 2 }]],
])("reads and continues a file that ends with %s", (_, text, values) => {
  const log = logOf(text);
  expect([...log.read(parseJson)]).toEqual(values);
  log.append('{"n":3}\n');
  expect([...log.read(parseJson)]).toEqual([...values, { n: 3 }]);
});

it.each(['{"n":1}\r{"n":2}\r', "Not Found", '{"n":\n{"n":2}\n'])("does not take %j for a crash", (text) => {
  expect(() => [...logOf(text).read(parseJson)]).toThrow("log:1: is not JSON");
});
