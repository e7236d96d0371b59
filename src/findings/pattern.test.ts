import * as fc from "fast-check";
import { expect, it } from "vitest";
import { patternsFrom1 } from "../store/migrations/patterns.ts";
import { explains, Pattern, patternOf } from "./pattern.ts";
import type { Sighting } from "./sightings.ts";
import { NO_TRAITS, traitOf } from "./traits.ts";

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

it("a pattern explains every violation that it was made from", async () => {
  const sighting = PARTS.map(sightingOf);
  await fc.assert(
    fc.property(fc.tuple(sighting, sighting), (all) =>
      all.every((each) => explains(patternOf(all, true), each)),
    ),
  );
});

it("a pattern explains no violation that breaks more, or that needs less", async () => {
  await fc.assert(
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

it("matches a pattern that names a project's own fault, although that fault counts by its effect", async () => {
  const [parts] = await fc.sample(PARTS, { seed: 1, numRuns: 1 });
  const earlier = patternOf([sightingOf({ ...parts, faults: ["freeze", "kill"] })], false);
  const renamed = { ...parts, faults: ["kill"], aliases: ["freeze"] };
  expect(explains(earlier, sightingOf(renamed))).toBe(true);
  expect(explains(earlier, sightingOf({ ...parts, faults: ["kill"] }))).toBe(false);
});

const DISKS = [
  ["disk-slow"],
  ["disk-error", "disk-full", "sync-error"],
  ["bit-flip"],
  ["lying-sync", "truncate", "disk-loss"],
];
const LINKS = [["partition", "delay", "loss", "hold", "corrupt"], ["duplicate"]];

/** The faults under which one of the patterns explains a lost write. */
function coveredBy(patterns: readonly Pattern[]): string[] {
  return [...DISKS, ...LINKS].flat().filter((fault) => {
    const traits = { ...NO_TRAITS, faults: [traitOf(fault)] };
    const seen = { violation: { signature: "set: lost" }, traits, settings: [] };
    return patterns.some((each) => explains(each, seen));
  });
}

const needing = (fault: string): Pattern => Pattern.parse({ signature: "set: lost", faults: [fault] });

it.each([
  ["disk", DISKS],
  ["network", LINKS],
])("a pattern covers one kind of %s fault, even if an earlier release wrote it", (word, kinds) => {
  for (const kind of kinds)
    for (const fault of kind)
      for (const plan of [{ faults: [fault] }, { faults: kinds.flat(), script: [{ f: "add" }, { fault }] }])
        for (const written of [word, traitOf(fault)])
          expect(coveredBy(patternsFrom1([needing(written)], plan, ""))).toEqual(kind);
});

it("a pattern that says only disk fits every fault of a disk", () => {
  expect(coveredBy(patternsFrom1([needing("disk")], undefined, ""))).toEqual(DISKS.flat());
});
