import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { fillOutput, writeOutput } from "./output-file.ts";

let folder = "";
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "faultline-output-"));
  return () => rmSync(folder, { recursive: true });
});

it("has no file until it is whole, and leaves nothing if a write fails", () => {
  const fill = (append) => {
    append("the first half");
    expect(readdirSync(folder)).not.toContain("out");
    throw new Error("full");
  };
  expect(() => fillOutput(join(folder, "out"), fill)).toThrow("full");
  expect(readdirSync(folder)).toEqual([]);
});

it("writes through a link", () => {
  symlinkSync("target", join(folder, "link"));
  writeOutput(join(folder, "link"), "text");
  expect(readFileSync(join(folder, "target"), "utf8")).toBe("text");
});
