/** The tutorial "Test your own store", up to its last step. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { CommandLine, NODE } from "../cli/testing/command-line.ts";
import { unprinted } from "../docs/testing/output.ts";
import { anomaliesIn } from "../verdicts/testing/expectation.ts";
import { patch, shown, tutorialProject } from "./testing/store-tutorial.ts";

const project = tutorialProject();
const commands = new CommandLine();
afterAll(() => commands.close());

it("goes from init to a stale read, its report, the fix and a pass", async () => {
  const lines = shown(/^sh store$/).map((line) => line.trim().replace("npx faultline ", ""));
  const outputs = shown(/^text store$/);
  const [declarations, mistake, fix] = shown(/^diff store$/);
  const step = async (i: number, code: number, ...flags: string[]): Promise<void> => {
    // A process builds the project only once.
    const ended = await commands.run([...lines[i].split(" "), ...flags], { cwd: project.home, node: NODE });
    expect([ended.code, unprinted(outputs[i], ended.out)], ended.out + ended.err).toEqual([code, []]);
  };

  await step(0, 0);
  expect(readFileSync(join(project.home, "faultline.config.mjs"), "utf8")).toContain(shown(/^js store$/)[0]);
  patch(project, "faultline.config.mjs", declarations);

  patch(project, "src/server.ts", mistake);
  await step(1, 1, "--shrink-budget=0");
  const anomalies = new Set(anomaliesIn(JSON.parse(project.latest("result.json"))));
  expect([...anomalies]).toEqual(["linearizable: stale read"]);
  const takeover = /^Two leaders.*/m.exec(shown(/^text output$/)[0])?.[0];
  const reported = /Two leaders \(.*?leads\./.exec(project.latest("report.html"))?.[0];
  expect(reported?.replace(/[\d.]+ s/, "")).toBe(takeover.replace(/[\d.]+ s/, ""));

  patch(project, "src/server.ts", fix);
  expect(lines[2]).toBe(lines[1]);
  await step(2, 0);
});
