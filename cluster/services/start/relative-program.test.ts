import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { ProgramFields } from "../launch.ts";
import { inProject } from "./project.ts";

const here = mkdtempSync(join(tmpdir(), "faultline-relative-"));
for (const file of ["kv", "server.py", "data.db"]) writeFileSync(join(here, file), "");
afterAll(() => rmSync(here, { recursive: true }));

it.each<[string, object, string]>([
  ["./kv --data ./data.db", {}, "HERE/kv --data ./data.db"],
  ["python3 -u server.py data.db", {}, "python3 -u HERE/server.py data.db"],
  ["./absent", {}, "./absent"],
  ["./kv", { files: { kv: "" } }, "./kv"],
  ["./kv", { init: [["cp", "/opt/kv", "./kv"]] }, "./kv"],
])("a system without services runs %s, given %j, as %s", (line, fields, expected) => {
  const launch = ProgramFields.parse({ commands: [line.split(" ")], ...fields });
  const [command] = inProject(launch, { place: "processes" }, here).commands;
  expect(command?.join(" ")).toBe(expected.replace("HERE", here));
});
