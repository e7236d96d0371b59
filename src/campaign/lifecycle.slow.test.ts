import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { builtins } from "../registry.ts";
import { Gate } from "../run/gate/gate.ts";
import { createDirectory, reopenDirectory } from "./lifecycle.ts";
import { search } from "./recheck/search.ts";
import type { Session } from "./session.ts";
import { runSuite } from "./suite/campaign.ts";
import { parseSuite } from "./suite/suite.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-lifecycle-"));
afterAll(() => rmSync(store, { recursive: true }));
const file = join(store, "system.mjs");
const project = { ...builtins, systemFiles: { own: file } };
const session: Session = { project, gate: new Gate(project), store, jobs: 1, search, notify: () => {} };
const REFUSAL = /system\.mjs differs.*without --resume/;

it("resumes a campaign only with the code that it started with", () => {
  writeFileSync(file, "before");
  const { path } = createDirectory("sweep", {}, session, new Date().toISOString());
  expect(reopenDirectory("sweep", path, session).path).toBe(path);
  writeFileSync(file, "after");
  expect(() => reopenDirectory("sweep", path, session)).toThrow(REFUSAL);
});

it("does so for a suite, and only with the release that began it", async () => {
  const suite = parseSuite({ name: "s", matrices: [{ name: "m" }] }, "s");
  const run = (resume?: string) => runSuite({ ...session, resume }, () => suite, 0);
  writeFileSync(file, "before");
  const { directory } = await run();
  expect((await run(directory)).scope.notCompared).toEqual([]);
  writeFileSync(file, "after");
  await expect(run(directory)).rejects.toThrow(REFUSAL);
  const begun = join(directory, "suite.json");
  const stored = JSON.parse(readFileSync(begun, "utf8"));
  stored.fingerprint.build = "0.9.0 (abc)";
  writeFileSync(begun, JSON.stringify(stored));
  await expect(run(directory)).rejects.toThrow(/Faultline 0\.9\.0.*neither resume/);
});
