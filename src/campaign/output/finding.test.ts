import { expect, it } from "vitest";
import { signatureLine } from "./finding.ts";

it("explains a signature only if the headline has another name for the failure", () => {
  const lineOf = (headline) => signatureLine({ signature: "linearizable: stale read", headline });
  expect(lineOf("Stale read: r1 is old")).toBe('signature: "linearizable: stale read"');
  expect(lineOf("Lost write: 16 is gone")).toMatch(/stale read" \(the checker's name .*"Lost write"\)$/);
});
