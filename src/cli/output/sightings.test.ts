import { expect, it } from "vitest";
import { SightingLines } from "./sightings.ts";

it("says when a violation is the one that was suspected before", () => {
  const lines = new SightingLines();
  const found = { kind: "sighted", state: "confirmed", report: "report.html", seconds: 1 } as const;
  lines.line({ ...found, signatures: ["a"], state: "unconfirmed", report: undefined });
  expect(lines.line({ ...found, signatures: ["a"] })).toContain("confirms the suspicion above");
  expect(lines.line({ ...found, signatures: ["b"] })).not.toContain("suspicion");
});
