import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { TESTED_NODES, untestedNode } from "./versions.ts";

it("names a major version of Node that the conformance tests do not run on", () => {
  expect(["24.99.0", "25.8.2", "27.0.0"].flatMap(untestedNode).map(({ what }) => what)).toEqual([
    "the simulator on Node 25",
    "the simulator on Node 27",
  ]);
});

it("counts those versions as tested that CI installs", () => {
  expect(readFileSync(".ci/install", "utf8")).toContain(`for version in ${TESTED_NODES.join(" ")};`);
});
