import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { type SequentialSignature, sequential } from "./sequential.ts";

const verdictOf = (text: string) => sequential.check(parseHistory<SequentialSignature>(text), new Budget(0));

const write = (part: number): string => `5@n1 invoke write(k) ${part}\n5@n1 ok write(k) ${part}\n`;
const PARTS = 6;
/** Of a key whose parts were all written in order. */
const check = (text: string) =>
  verdictOf(Array.from({ length: PARTS }, (_, i) => write(i + 1)).join("") + text);

/** `found` from the last part to the first. */
const read = (...found: readonly (string | null)[]): string =>
  `1@n2 invoke read(k)\n1@n2 ok read(k) ${JSON.stringify(found)}\n`;

describe("sequential checker", () => {
  it("names a later part without an earlier one", () => {
    const verdict = check(read(null, "3", null, "1"));
    expect(verdict.anomalies).toMatchObject([
      {
        name: "writes out of order",
        guarantee: "sequential consistency",
        facts: { key: "k", element: 2, laterElement: 3, culprit: 13 },
        witness: [2, 3, 4, 13],
      },
    ]);
  });

  it("accepts that the latest parts are missing, or all", () => {
    const verdict = check(
      read(null, null, "2", "1") + read(null, null, null, null) + read("4", "3", "2", "1"),
    );
    expect(verdict).toMatchObject({
      validity: "valid",
      checked: 3,
      evidence: { sawNothing: 1, sawSome: 1, sawAll: 1 },
    });
  });

  it("expects no order of parts that were not written in order", () => {
    const found = read("2", null);
    expect(verdictOf(write(1) + write(2) + found).validity).toBe("invalid");
    expect(verdictOf(write(2) + found).validity).toBe("valid");
    expect(verdictOf(write(2) + write(1) + found).validity).toBe("valid");
    const doubtful = "0@n1 invoke write(k) 1\n0@n1 info write(k) 1 ! timeout\n";
    expect(verdictOf(doubtful + write(2) + found).validity).toBe("valid");
    const overlapping =
      "0@n1 invoke write(k) 1\n2@n1 invoke write(k) 2\n0@n1 ok write(k) 1\n2@n1 ok write(k) 2\n";
    expect(verdictOf(overlapping + found).validity).toBe("valid");
  });

  it("does not know when no read found anything", () => {
    expect(check(read(null, null)).validity).toBe("unknown");
    expect(check("1 invoke read(k)\n1 fail read(k) ! down").validity).toBe("unknown");
  });

  it("accepts exactly the reads whose missing parts all come before those found", async () => {
    await fc.assert(
      fc.property(fc.array(fc.constantFrom("x", null), { minLength: 1, maxLength: PARTS }), (found) => {
        const ordered = found.every(
          (later, i) => later === null || found.slice(i).every((part) => part !== null),
        );
        expect(check(read(...found)).validity === "invalid").toBe(!ordered);
      }),
      { seed: 1 },
    );
  });
});
