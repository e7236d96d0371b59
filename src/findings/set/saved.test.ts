import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readSaved } from "./saved.ts";

function folderWith(files) {
  const folder = mkdtempSync(join(tmpdir(), "faultline-saved-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), JSON.stringify(content));
  }
  return folder;
}

const bug = (id) => ({
  id,
  system: "kv",
  backend: "simulated",
  patterns: [{ signature: "set: lost element" }],
  scripts: [{ failed: 1, runs: 1, plan: {} }],
});

it("reads the bugs of subfolders and of renamed files, and passes over other files", () => {
  const files = {
    "F-000001.yaml": bug("F-000001"),
    "disk/lost write.yml": bug("F-000002"),
    "README.md": "",
    "disk/.draft.yaml": "",
  };
  expect(readSaved(folderWith(files)).map(({ id }) => id)).toEqual(["F-000001", "F-000002"]);
});

it.each([
  [{ "a.yaml": bug("F-000001"), "b.yaml": bug("F-000001") }, /b.yaml: F-000001 is also in .*a.yaml/],
  [{ "a.yaml": { ...bug("F-000001"), scripts: [] } }, /a.yaml: scripts.*version control/],
  [{ "a.yaml": { ...bug("F-000001"), version: 99 } }, /a.yaml: .*later release/],
])("refuses %j", (files, message) => {
  expect(() => readSaved(folderWith(files))).toThrow(message);
});
