import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { foreignPlatform, foreignProgram } from "./executables.ts";

const home = fs.mkdtempSync(join(tmpdir(), "executables-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

const elf = (machine: string) => "7f454c460201".padEnd(36, "0") + machine;
function file(name: string, hex: string): string {
  fs.writeFileSync(join(home, name), Buffer.from(hex.padEnd(64, "0"), "hex"), { mode: 0o755 });
  return join(home, name);
}

it.each([
  ["x86-64", "amd64", elf("3e"), undefined],
  ["x86", "amd64", elf("03"), undefined],
  ["x86-64", "arm64", elf("3e"), "Linux on amd64"],
  ["Arm", "amd64", elf("b7"), "Linux on arm64"],
  ["Mach-O", "arm64", "cffaedfe0c000001", "macOS"],
  ["universal", "arm64", "cafebabe00000002", "macOS"],
  ["Java", "arm64", "cafebabe00000041", undefined],
  ["PE", "amd64", "4d5a9000", "Windows"],
  ["script", "amd64", "23212f62696e2f7368", undefined],
])("recognizes the format %s on %s", (name, architecture, hex, expected) => {
  expect(foreignPlatform(file(name, hex), [architecture])).toBe(expected);
});

it("minds what is started or copied by itself, and not the rest of a folder", () => {
  const server = file("server", "cffaedfe");
  const problemOf = (copy: Record<string, string>, program: string) =>
    foreignProgram({ copy, programs: [program], workdir: "/app" }, ["arm64"]);
  const refusal = `${server} is a program for macOS, and its container runs Linux on arm64`;
  expect(problemOf({ "/bin/server": server }, "sh")).toBe(refusal);
  expect(problemOf({ "/app": home }, "./server")).toBe(refusal);
  expect(problemOf({ "/app": home }, "/app/server")).toBe(refusal);
  expect(problemOf({ "/app": home }, "/server")).toBeUndefined();
  expect(problemOf({ [server]: server }, "node")).toBeUndefined();
  expect(problemOf({ "/app.dll": file("app.dll", "4d5a9000") }, "dotnet")).toBeUndefined();
});
