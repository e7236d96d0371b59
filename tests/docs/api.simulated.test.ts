/** The API reference is what TypeDoc makes of the source, and its examples compile against the packed package. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { install, TSC } from "../testing/installation.ts";
import { blocks, pages, read, root } from "./testing/pages.ts";

const reference = pages.filter((page) => /^docs\/reference\/api(\.md|\/)/.test(page));
const home = mkdtempSync(join(tmpdir(), "faultline-api-"));
beforeAll(() => void install(home, ["@types/pg", "fast-check"]));
afterAll(() => rmSync(home, { recursive: true }));

const codeOf = (text: string): string[] => blocks(text, /^ts$/).map(({ body }) => body);

/** Each export, with its examples, and the code in its page's introduction. */
const entries = reference.flatMap((page) => {
  const [introduction = "", ...sections] = read(page).split(/^###? (?=\w+(?:\(\))?$)/m);
  return sections.map((text) => ({
    page,
    name: /^\w+/.exec(text)?.[0] as string,
    isFunction: /^\w+\(\)/.test(text),
    isInFaultline: !text.includes("Import it from"),
    shared: codeOf(introduction).join(""),
    examples: codeOf(text),
  }));
});

it("is current; npm run docs writes it", () => {
  const out = join(home, "reference");
  const generate = ["tools/typedoc/generate.ts", out];
  const { status, stdout, stderr } = spawnSync(process.execPath, generate, { cwd: root, encoding: "utf8" });
  expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: "" });
  const made = readdirSync(out, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".md"));
  expect(made.map((file) => `docs/reference/${file}`).sort()).toEqual(reference);
  for (const file of made) expect(read(`docs/reference/${file}`)).toBe(readFileSync(join(out, file), "utf8"));
});

it("starts with defineSystem, and has every value that is exported", () => {
  expect(entries[0]).toMatchObject({ page: "docs/reference/api.md", name: "defineSystem" });
  const specifiers = Object.keys(JSON.parse(read("package.json")).exports).map((path) =>
    join("faultline", path),
  );
  const list = `for (const name of ${JSON.stringify(specifiers)}) console.log(...Object.keys(await import(name)))`;
  const output = execFileSync(process.execPath, ["--input-type=module", "-e", list], {
    cwd: home,
    encoding: "utf8",
  });
  const values = output.trim().split(/\s/);
  // Its first page names `z`, which is Zod's.
  expect(values.filter((value) => !entries.some(({ name }) => name === value))).toEqual(["z"]);
});

it("has an example of every function", () => {
  const functions = entries.filter(({ isFunction }) => isFunction);
  expect(functions.length).toBeGreaterThan(50);
  expect(functions.filter(({ examples }) => examples.length === 0).map(({ name }) => name)).toEqual([]);
});

it("has examples that compile", () => {
  const names = new Set([
    "z",
    ...entries.filter(({ isInFaultline }) => isInFaultline).map(({ name }) => name),
  ]);
  // An example may use any export of `faultline` without importing it.
  for (const [index, { name, shared, examples }] of entries.entries()) {
    for (const example of examples) {
      const declared = [...(shared + example).matchAll(/\b(?:const|type) (\w+)|^import \{ (\w+)/gm)].flat();
      const imports = [...names].filter((each) => !declared.includes(each));
      const source = `import { ${imports.join(", ")} } from "faultline";\n${shared}${example}`;
      writeFileSync(join(home, `${name}-${index}.ts`), source);
    }
  }
  writeFileSync(join(home, "wrong.ts"), 'import { limit } from "faultline";\nlimit("ten", []);');
  const compilerOptions = {
    module: "nodenext",
    types: ["node"],
    strict: true,
    noEmit: true,
    skipLibCheck: true,
  };
  writeFileSync(join(home, "tsconfig.json"), JSON.stringify({ compilerOptions, include: ["*.ts"] }));
  const { stdout, stderr } = spawnSync(TSC, { cwd: home, encoding: "utf8" });
  expect(stdout + stderr).toMatch(/^wrong\.ts\(2,7\): error TS2345[^\n]*\n$/);
});
