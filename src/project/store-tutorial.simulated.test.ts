/** The tutorial "Test your own store", exactly as it is printed, up to its last step. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { Counts } from "../../tests/docs/testing/counts.ts";
import { unprinted } from "../../tests/docs/testing/output.ts";
import { anomaliesIn } from "../../tests/verdicts/testing/expectation.ts";
import { patch, shown, tutorialProject } from "./testing/store-tutorial.ts";

const project = tutorialProject();
const counts = new Counts();

it("goes from init to a stale read, its report, a saved bug, the fix and a pass", async () => {
  const lines = shown(/^sh store$/).map((line) => line.trim().replace("npx faultline ", ""));
  const outputs = shown(/^text store$/);
  const [declarations, mistake, fix] = shown(/^diff store$/);
  const step = (i: number, code: number): void => {
    const { status, stdout, stderr } = counts.faultline(lines[i].split(" "), project.home, lines[i]);
    expect([status, unprinted(outputs[i], stdout)], stdout + stderr).toEqual([code, []]);
  };

  step(0, 0);
  expect(readFileSync(join(project.home, "faultline.config.mjs"), "utf8")).toContain(shown(/^js store$/)[0]);
  patch(project, "faultline.config.mjs", declarations);

  patch(project, "src/server.ts", mistake);
  step(1, 1);
  const anomalies = new Set(anomaliesIn(JSON.parse(project.latest("result.json"))));
  expect([...anomalies]).toEqual(["linearizable: stale read"]);
  const steps = [...project.latest("report.html").matchAll(/<li data-step[^>]*>(.*?)<\/li>/g)]
    .map(([, text]) => text.replaceAll("&#39;", "'"))
    .join("\n");
  expect(unprinted(shown(/^text output$/)[0], steps), steps).toEqual([]);

  step(2, 0);
  const [saved] = globSync(join(project.home, "faultline.bugs/*"));
  expect(readFileSync(saved, "utf8")).toContain("fault: partition");

  patch(project, "src/server.ts", fix);
  expect(lines[3]).toBe(lines[1]);
  step(3, 0);
  // After a change that is meant, `npm run counts` rewrites the table.
  await expect(counts.table).toMatchFileSnapshot("../../tests/docs/testdata/store-tutorial-counts.tsv");
});
