import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { plant } from "../../../tests/verdicts/testing/styled.ts";
import { races } from "./races.ts";

test.each(races)("each edit of $name applies exactly once", ({ folder, groundwork, mistake, delay }) => {
  const copy = mkdtempSync(join(tmpdir(), "faultline-mistake-"));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  cpSync(new URL(`../../../tests/verdicts/testdata/${folder}`, import.meta.url), copy, { recursive: true });
  expect(() => plant(copy, [...groundwork, ...mistake, delay])).not.toThrow();
});
