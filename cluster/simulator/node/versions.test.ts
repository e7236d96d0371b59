import { expect, it } from "vitest";
import { untestedNode } from "./versions.ts";

it("names a major version of Node that the conformance tests do not run on", () => {
  expect(["26.0.0", "26.99.0", "27.0.0"].flatMap(untestedNode)).toMatchObject([
    { what: "the simulator on Node 27", remedy: "Use Node 26." },
  ]);
});
