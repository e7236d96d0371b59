import { expect, it } from "vitest";
import { parsePlan } from "../../../systems/plan.ts";
import { projectOf } from "../../project/config.ts";
import { folder } from "../../project/testing/folder.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import { drawnSettings } from "./drawn-settings.ts";

const { home } = folder();
const registry = projectOf({ systems: [] }, "test");
const found = (settings) => ({
  directory: RunDirectory.create(home, parsePlan({ system: "own", ...settings }), new Date(0)).path,
});
const wordsFor = (shown, original, said = "") =>
  drawnSettings(found(shown), original && found(original), said, registry);
const LOSSY = { network: { loss: 0.25 } };

it("names the settings that a run has, unless they are usual or the finding has said them", () => {
  expect(wordsFor(LOSSY)).toBe("its run has network.loss=0.25");
  expect(wordsFor({})).toBe("");
  expect(wordsFor(LOSSY, undefined, "needs network.loss=0.25")).toBe("");
});

it("names the settings that shrinking has removed, and not those that it has changed", () => {
  expect(wordsFor({}, LOSSY)).toBe("the shrunk run has the default in place of network.loss=0.25");
  expect(wordsFor(LOSSY, { network: { loss: 0.5 }, workloadOptions: { keys: 7 } })).toBe(
    "its run has network.loss=0.25; the shrunk run has the default in place of workloadOptions.keys=7",
  );
});

it("leaves out long values, and counts the settings after the third", () => {
  expect(wordsFor({ workloadOptions: { a: "x".repeat(25), b: "y", c: "z", d: "z", e: "z" } })).toMatch(
    /^its run has workloadOptions.a, workloadOptions.b=y, workloadOptions.c=z,? and 2 more settings$/,
  );
});
