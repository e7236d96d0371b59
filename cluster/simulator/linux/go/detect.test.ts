import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import type { Launch } from "../../../services/launch.ts";
import { runsGo } from "./detect.ts";

const directory = mkdtempSync(join(tmpdir(), "detect-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** An ELF file with one section, and the section of the names. */
function executable(name: string, hex: string): string {
  const file = Buffer.alloc(512);
  file.write("\x7fELF", "latin1");
  file.writeUInt32LE(64, 40);
  file.writeUInt16LE(2, 60);
  file.writeUInt16LE(1, 62);
  file.writeUInt32LE(1, 64);
  file.writeUInt32LE(384, 64 + 24);
  file.writeUInt32LE(256, 128 + 24);
  file.writeUInt32LE(64, 128 + 32);
  file.write(name, 257);
  file.write(hex, 384, "hex");
  const path = join(directory, name + hex);
  writeFileSync(path, file);
  return path;
}

const BUILD_INFO = `ff${Buffer.from(" Go buildinf:").toString("hex")}08`;

it.each([
  ["Go 1.13", ".gopclntab", "fbffffff", false],
  ["Go 1.17", ".gopclntab", "faffffff", false],
  ["Go 1.17, linked externally", ".go.buildinfo", `${BUILD_INFO}00`, false],
  ["Go 1.18", ".gopclntab", "f0ffffff", true],
  ["Go 1.20, relocatable", ".data.rel.ro.gopclntab", "f1ffffff", true],
  ["Go 1.20, linked externally", ".go.buildinfo", `${BUILD_INFO}02`, true],
  ["C", ".text", "f1ffffff", false],
])("tells whether a program of %s can be stalled", (_, section, start, expected) => {
  const launch = { commands: [[executable(section, start)]], init: [], env: {} };
  expect(runsGo(launch as unknown as Launch)).toBe(expected);
});
