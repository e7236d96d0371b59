import fc from "fast-check";
import { expect, it } from "vitest";
import { explains, patternOf } from "./pattern.ts";
import type { Sighting } from "./sightings.ts";

const NAMES = fc.subarray(["a", "b", "c"], { minLength: 1 });
const NEEDS = ["faults", "services", "functions", "settings"] as const;
type Parts = Record<(typeof NEEDS)[number] | "requests", string[]> & Record<"signature" | "detail", string>;

const PARTS: fc.Arbitrary<Parts> = fc.record({
  signature: fc.constant("errors: server error"),
  detail: fc.constant("500"),
  faults: NAMES,
  services: fc.constant(["api"]),
  functions: NAMES,
  settings: NAMES,
  requests: NAMES,
});

function sightingOf({ signature, detail, requests, settings, ...traits }: Parts): Sighting {
  const failure = { checker: "errors", anomaly: "server error" };
  const violation = { signature, detail, requests, failure, summary: "" };
  return { violation, traits, settings, workload: "", given: {}, trials: [1], plans: [{}] };
}

it("a pattern explains every violation that it was made from", () => {
  const sighting = PARTS.map(sightingOf);
  fc.assert(
    fc.property(fc.tuple(sighting, sighting), (all) =>
      all.every((each) => explains(patternOf(all, true), each)),
    ),
  );
});

it("a pattern explains no violation that breaks more, or that needs less", () => {
  fc.assert(
    fc.property(PARTS, (known) => {
      const pattern = patternOf([sightingOf(known)], true);
      const changes: Partial<Parts>[] = [
        { signature: "errors: client error" },
        { detail: "503" },
        { requests: ["d"] },
        { requests: [...known.requests, "d"] },
        ...NEEDS.map((need) => ({ [need]: known[need].slice(1) })),
      ];
      expect(changes.filter((change) => explains(pattern, sightingOf({ ...known, ...change })))).toEqual([]);
    }),
  );
});

it("matches a pattern that names a project's own fault, although that fault counts by its effect", () => {
  const [parts] = fc.sample(PARTS, { seed: 1, numRuns: 1 });
  const earlier = patternOf([sightingOf({ ...parts, faults: ["freeze", "kill"] })], false);
  const renamed = { ...parts, faults: ["kill"], aliases: ["freeze"] };
  expect(explains(earlier, sightingOf(renamed))).toBe(true);
  expect(explains(earlier, sightingOf({ ...parts, faults: ["kill"] }))).toBe(false);
});
