import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { projectOf } from "../project/config.ts";
import { storedStory } from "../run/run-report.ts";
import { runAndStore } from "../run/stored-run.ts";
import { figureOf, storedHeadline } from "./figure.ts";
import { Pattern } from "./pattern.ts";
import { withNotes } from "./steps/script-notes.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-figure-"));
afterAll(() => rmSync(store, { recursive: true }));

const project = projectOf({});
const [ofRevisions, ofValues] = ["revisions", "linearizable"].map((checker) =>
  Pattern.parse({ signature: `${checker}: stale read` }),
);
const plan = {
  workload: "register",
  workloadOptions: { consistency: "serializable" },
  nodes: 3,
  seed: 12,
  disk: { syncMs: 50 },
  scriptTiming: "exact",
  script: [
    { f: "write", value: 5, on: "n3" },
    { f: "read", on: "n2" },
  ],
};
const { path } = (await runAndStore(plan, project, store)).directory;

it("gives a finding the headline of its run's report, whichever symptom was seen first", () => {
  const { headline } = storedStory(path, project);
  expect(headline).toContain("returned null after the value had become 5");
  for (const patterns of [
    [ofRevisions, ofValues],
    [ofValues, ofRevisions],
  ]) {
    expect(figureOf(path, patterns, project).headline).toBe(headline);
    expect(storedHeadline(path, patterns, project)).toBe(headline);
  }
});

it("leaves out a violation that is not the finding's, and shows the headline's revisions in the steps", () => {
  const { headline, notes } = figureOf(path, [ofRevisions], project);
  expect(headline).toContain("has revision 1, although 2");
  expect(withNotes(["write", "read"], { ...notes, comments: [] })).toEqual([
    "write  # returned revision 2",
    "read  # returned revision 1",
  ]);
});
