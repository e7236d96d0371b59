import fs from "node:fs";
import { expect, it, onTestFinished, vi } from "vitest";
import { isKept } from "./mark.ts";
import { RunResources } from "./resources.ts";

it("a new run never looks abandoned, though Linux shows its reaper late", () => {
  const { readFileSync } = fs;
  const shownAt = Date.now() + 300;
  const spy = vi
    .spyOn(fs, "readFileSync")
    .mockImplementation((path, options) =>
      String(path).endsWith("/cmdline") && Date.now() < shownAt ? "" : readFileSync(path, options),
    );
  const resources = new RunResources("cluster/processes/reaper");
  onTestFinished(() => {
    spy.mockRestore();
    return resources.close();
  });
  expect(isKept(resources.mark)).toBe(true);
});
