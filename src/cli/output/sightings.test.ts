import { expect, it, onTestFinished, vi } from "vitest";
import { plain } from "../../campaign/output/table.ts";
import { SightingLines } from "./sightings.ts";

it.each([
  ["confirmed", 1, ["found"]],
  ["dismissed", 1, []],
  ["confirmed", 60, ["suspected", "found"]],
  ["dismissed", 60, ["suspected", "dismissed"]],
] as const)("prints of a suspicion that is %s after %d s: %j", (state, seconds, expected) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const words: unknown[] = [];
  const lines = new SightingLines((line) => words.push(plain(line).split(" ")[0]));
  const sighting = { kind: "sighted", signatures: ["a"], report: undefined, seconds } as const;
  lines.show({ ...sighting, state: "unconfirmed" });
  vi.advanceTimersByTime(1_000 * seconds);
  lines.show({ ...sighting, state, report: state === "confirmed" ? "report.html" : undefined });
  vi.runAllTimers();
  expect(words).toEqual(expected);
});
