import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { parseSuite } from "../campaign/suite/suite.ts";
import { withKnownBugs } from "./etcd-suite.ts";

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const knownIn = (version) => {
  const { matrices } = parseSuite(parse(withKnownBugs(read("examples/cluster/etcd.yaml"), version)), "suite");
  return matrices.flatMap(({ name, known }) => known.map((each) => `${name}: ${each}`));
};

it.each([
  ["3.4.23", "watches: watch: event behind a bookmark", true],
  ["3.4.23", "container-watches: watch: event behind a bookmark", true],
  ["3.4.25", "watches: watch: event behind a bookmark", false],
  ["3.4.24", "watches: watch: duplicate event", true],
  ["3.5.9", "compactions: watch: missed event", true],
  ["3.5.9", "watches: watch: missed event", false],
  ["3.6.0", "compactions: watch: missed event", false],
  ["3.6.4", "leases: lease: keepalive of a revoked lease", true],
  ["3.4.23", "locks: mutual-exclusion: lock without ownership", true],
  ["3.5.0", "locks: mutual-exclusion: lock without ownership", false],
])("for etcd %s, lists %s: %s", (version, finding, isListed) => {
  expect(knownIn(version).includes(finding)).toBe(isListed);
});

it.each(["3.5.30", "3.7.0", undefined])("lists nothing for %s", (version) => {
  expect(knownIn(version)).toEqual([]);
});

it("lists only anomalies that checkers report", () => {
  for (const each of knownIn("3.4.0"))
    expect(read("docs/reference/checkers.md")).toContain(`| \`${each.split(": ")[2]}\` |`);
});

it("says so if a finding has another cause that outlives the fix", () => {
  expect(withKnownBugs(read("examples/cluster/etcd.yaml"), "3.5.12")).toMatch(
    /gone early.*fixed in 3\.5\.13, but a paused leader still causes this finding/,
  );
});
