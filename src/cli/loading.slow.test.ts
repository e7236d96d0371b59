/** What the built package loads, as V8's debugger lists it. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { MAIN } from "./testing/main.ts";

const cwd = mkdtempSync(join(tmpdir(), "faultline-loading-"));
afterAll(() => rmSync(cwd, { recursive: true }));
writeFileSync(
  join(cwd, "list.cjs"),
  `process.on("exit", () => {
    const session = new (require("node:inspector").Session)();
    session.connect();
    session.on("Debugger.scriptParsed", ({ params }) => require("node:fs").writeSync(3, params.url + "\\n"));
    session.post("Debugger.enable");
  });`,
);

/** The files that Node loads, and the modules in them, which esbuild names in comments. */
function loadedBy(...words: string[]): { files: string[]; modules: string[]; stdout: string } {
  const { output, stdout } = spawnSync(process.execPath, ["--require", "./list.cjs", ...words], {
    cwd,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit", "pipe"],
  });
  const files = String(output[3]).match(/^file:.*js$/gm) ?? [];
  const bundled = files.flatMap((url) => readFileSync(new URL(url), "utf8").match(/(?<=^\/\/ )\S+$/gm) ?? []);
  return { files, modules: [...files, ...bundled], stdout };
}

const HEAVY = [
  /bundle\/(protobuf|vega|yaml)\./,
  /node_modules\/(@grpc|csv-parse|dockerode|esbuild|jiti|liquidjs|semver|tar-|vega|yaml)/,
  /node_modules\/(@bufbuild\/.*\/wkt\/|zod\/v4\/locales\/(?!en\.))/,
  /^cluster\/((docker|processes|ssh)\/machines|real\/stage|simulator\/linux\/computer)\.ts/,
  /^src\/cli\/commands\/(campaign|etcd|project|store)\//,
];

it.each([
  ["run --help", "Usage:"],
  ["run --duration 1 --seed 1", "report.html"],
])("%s loads few files, and no heavy module", (command, printed) => {
  const { files, modules, stdout } = loadedBy(...MAIN, ...command.split(" "));
  expect(stdout).toContain(printed);
  expect(modules).toContain("core/runner/run.ts");
  expect(modules.filter((path) => HEAVY.some((pattern) => pattern.test(path)))).toEqual([]);
  expect(files.length).toBeLessThan(120);
});

it("checks a file against a model without the project and the code of a run", () => {
  const events = [
    ["invoke", "write", 1],
    ["ok", "write", 1],
    ["invoke", "read", null],
    ["ok", "read", 2],
  ].map(([type, f, value]) => JSON.stringify({ process: 0, type, f, value }));
  writeFileSync(join(cwd, "history.jsonl"), events.join("\n"));
  const { modules, stdout } = loadedBy(...MAIN, "check", "history.jsonl");
  expect(stdout).toContain("INVALID");
  expect(modules).toContain("checkers/linearizable/checker.ts");
  expect(
    modules.filter((path) => /^(src\/registry|core\/runner\/run\.ts|systems\/|workloads\/)/.test(path)),
  ).toEqual([]);
});

it("loads a deferred library for an export that is synchronous", () => {
  const program = `import { z } from ${JSON.stringify(new URL("../../dist/src/index.js", import.meta.url))};
    z.config(z.locales.fr());
    console.log(z.string().safeParse(1).error.message);`;
  expect(loadedBy("--input-type=module", "--eval", program).stdout).toContain("Entrée invalide");
});
