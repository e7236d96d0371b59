import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { builtins } from "../registry.ts";
import { difference, fingerprintOf, importsOf } from "./fingerprint.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-fingerprint-"));
afterAll(() => rmSync(home, { recursive: true }));

const FILES = {
  "faultline.config.ts": 'import system from "./lib/system.js";\n// See notes.ts\n',
  "lib/system.ts":
    'import "../faultline.config"; run(new URL("server.mjs", import.meta.url), "./node.yaml");',
  "lib/server.mjs": "serve()\n",
  "lib/node.yaml": 'command: ["{{ here }}/client.py"]',
  "lib/client.py": "pass",
  "notes.ts": "",
};

function project(changes = {}) {
  const folder = mkdtempSync(join(home, "project-"));
  mkdirSync(join(folder, "lib"));
  for (const [name, text] of Object.entries({ ...FILES, ...changes }))
    writeFileSync(join(folder, name), text);
  return fingerprintOf({ ...builtins, configFile: join(folder, "faultline.config.ts") });
}

it("covers the files that a config imports or runs, wherever the project lies", () => {
  const one = project();
  const against = (other) => difference(["A", one], ["B", other]);
  expect(Object.keys(one.files)).toEqual(Object.keys(FILES).slice(0, -1));
  expect(against(project({ "notes.ts": "new", "lib/server.mjs": "serve()\r\n" }))).toBeUndefined();
  expect(against(project({ "lib/client.py": "fail" }))).toContain(
    "another project: lib/client.py differs between A and B",
  );
  expect(against(fingerprintOf(builtins))).toContain("only A has faultline.config.ts");
  expect(against({ ...one, build: "0.0.1 (abc)" })).toMatch(
    /^another build of Faultline: A has .*, B 0.0.1 \(abc\)/,
  );
});

it("covers a program that --system names", () => {
  const program = join(home, "node");
  writeFileSync(program, "binary", { mode: 0o755 });
  expect(
    fingerprintOf({ ...builtins, systemFiles: { maelstrom: `maelstrom:${program}` } }).files,
  ).toHaveProperty("node");
});

it("tells the files that loading a config runs from those that only its nodes run", () => {
  const folder = mkdtempSync(join(home, "project-"));
  const config = `import {\n  client,\n} from "./client.js";\nimport type { T } from "./types.js";\nexport const command = ["node", "./server.js"];\nexport default "./server.js";`;
  writeFileSync(join(folder, "faultline.config.ts"), config);
  for (const name of ["client.js", "types.js", "server.js"]) writeFileSync(join(folder, name), "");
  expect(importsOf({ configFile: join(folder, "faultline.config.ts") })).toEqual([
    "faultline.config.ts",
    "client.js",
  ]);
});
