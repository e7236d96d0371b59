import { expect, it } from "vitest";
import { z } from "zod";
import { withFormats } from "./formats.ts";
import { renamed } from "./migrations/fields.ts";
import { parseStored, storedText } from "./stored-json.ts";

const Timeout = withFormats(z.strictObject({ ms: z.number() }), [
  (stored) => renamed(stored, "timeout", "seconds"),
  ({ seconds }) => ({ ms: 1_000 * seconds.valueOf() }),
]);
const read = (json: unknown) => parseStored(Timeout, json, "a.json");

it.each([{ timeout: 2 }, { version: 1, timeout: 2 }, { version: 2, seconds: 2 }, { version: 3, ms: 2_000 }])(
  "applies to %j the migrations that follow its format",
  (json) => expect(read(json)).toEqual({ ms: 2_000 }),
);

it("writes the number of today's format", () => {
  expect(storedText(Timeout, { ms: 5 }, "a.json")).toBe('{"version":3,"ms":5}\n');
});

it.each([
  [{ version: 4, ms: 5 }, /^a.json: .*later release, in format 4.*upgrade Faultline$/],
  [{ version: "two", ms: 5 }, /^a.json: is damaged: version/],
  [{ version: 0, ms: 5 }, /^a.json: is damaged: version/],
  [{ version: 2 }, /^a.json: is damaged/],
  [null, /^a.json: is damaged/],
])("refuses %j", (json, message) => {
  expect(() => read(json)).toThrow(message);
});

it("refuses a later format of a kind of file that has no number yet", () => {
  expect(() => parseStored(z.array(z.number()), { version: 2, runs: [] }, "a.json")).toThrow("later release");
});
