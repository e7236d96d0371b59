import { expect, it } from "vitest";
import { builtins } from "../../../registry.ts";
import { Evidence } from "./evidence.ts";

function conflictOf(place, ...outside) {
  const trials = outside.map((code) => ({ cell: "t", status: "valid", figures: {}, outside: [code] }));
  return new Evidence({ id: "t", plan: { place } }, trials, { project: builtins }).conflict?.message;
}

it("does not take an image that could not be inspected for unchanged", () => {
  const image = { kind: "image", name: "kv:latest" };
  expect(conflictOf("docker", { ...image, digest: "a" }, { ...image, digest: "a" })).toBeUndefined();
  expect(conflictOf("docker", { ...image, digest: "a" }, image)).toMatch(/kv:latest could not be read/);
  expect(conflictOf("processes", { kind: "program", name: "/opt/kv" })).toMatch(/could not be read/);
  expect(conflictOf("simulated", image)).toBeUndefined();
});
