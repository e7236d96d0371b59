import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parseJsonValue } from "./json.ts";

describe("a JSON value", () => {
  it("keeps every digit of an integer that no number can hold, as a string", () => {
    expect(parseJsonValue('{"id":9007199254740993,"low":-9007199254740993,"fits":9007199254740991}')).toEqual(
      {
        id: "9007199254740993",
        low: "-9007199254740993",
        fits: 9007199254740991,
      },
    );
  });

  it("may hold fractions of any length, and texts that look like numbers", async () => {
    const fraction = fc.double({ noNaN: true, noDefaultInfinity: true }).filter((x) => !Number.isInteger(x));
    const digits = fc.stringMatching(/^-?[0-9.]{14,24}$/);
    await fc.assert(
      fc.property(fc.array(fc.oneof(fraction, digits)), (values) => {
        expect(parseJsonValue(JSON.stringify(values))).toEqual(values);
      }),
    );
    expect(parseJsonValue("0.9531000000000001")).toBe(0.9531000000000001);
  });
});
