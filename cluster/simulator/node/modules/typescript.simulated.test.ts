/** TypeScript programs as guests. */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { asGuest, plain } from "../testing/conformance.ts";

const REPORT = `function report(body: () => void): void {
  try {
    body();
  } catch (error) {
    console.log(/\\w+\\.ts:\\d+:\\d+/.exec(String((error as Error).stack))?.[0]);
  }
}`;
const FILES = {
  "package.json": "{}",
  "tsconfig.json": '\uFEFF{ /* with a comment */ "compilerOptions": { "paths": { "@/*": ["./*"] } }, }\r\n',
  "lib/index.ts": `export interface Shape {
  sides: number;
}
export enum Colour { Red = 1 }
export class Pen {
  constructor(private readonly ink: string) {}

  fail(): never {
    throw new Error(this.ink);
  }
}`,
  "node_modules/ids/counter.ts": "export {};",
  "node_modules/mapped/package.json": '{ "exports": { "./*": "./src/*.js" } }',
  "node_modules/mapped/src/a.ts": "export {};",
  // It stands for a release of the compiler that has an API, and shows that it was asked.
  "old/node_modules/typescript/package.json": '{ "version": "5.0.0" }',
  "old/node_modules/typescript/index.js":
    "exports.transpileModule = () => ({ outputText: 'console.log(\"by tsc\")' });",
  "old/tsconfig.json": "{}",
  "old/main.ts": 'import * as emitter from "node:events"; console.log(typeof emitter);',
  "old/interop/tsconfig.json": '{ "compilerOptions": { "esModuleInterop": true } }',
  "old/interop/main.ts": 'import * as emitter from "node:events"; console.log(typeof emitter);',
  "runner.ts": `import { Colour, Pen, Shape } from "@/lib"; import "ids/counter"; import "ids/counter.js"; import "mapped/a";
import * as again from "./lib/index.js";
const shape: Shape = { sides: Colour.Red };
console.log(shape.sides, again.Pen === Pen, typeof __dirname);
report(() => new Pen("dry").fail());
${REPORT}`,
  "lib/plain.ts": `export interface Shape {}
console.log("loaded");
export class Pen {
  fail(ink: string): never {
    throw new Error(ink);
  }
}`,
  "lib/all.ts": 'export * from "./plain.ts";',
  "lib/common.cjs": "exports.value = 1;",
  "unused.mts": 'import { Pen } from "./lib/plain.ts";',
  "enum.mts": "enum Colour { Red } console.log(Colour.Red);",
  "cases/only-a-type.mts": 'import type { Shape } from "../lib/plain.ts";',
  "cases/marked-type.mts": 'import { type Shape } from "../lib/all.ts";',
  "cases/type-as-value.mts": 'import { Shape } from "../lib/plain.ts";',
  "cases/type-through-star.mts": 'import { Shape } from "../lib/all.ts";',
  "cases/type-exported.mts": 'export { Shape } from "../lib/plain.ts";',
  "cases/type-of-node.mts": 'import { RequestListener } from "node:http";',
  "cases/type-of-commonjs.mts": 'import { Shape } from "../lib/common.cjs";',
  "cases/values.mts": 'import { value } from "../lib/common.cjs"; import { Server } from "node:http";',
  "cases/no-ending.mts": 'import "../lib/plain";',
  "cases/other-ending.mts": 'import "../lib/plain.js";',
  "cases/required.cts": 'require("../lib/plain");',
  "cases/import-in-commonjs.cts": 'import "node:http";',
  "cases/package.mts": 'import "ids/counter.ts";',
  "cases/enum.mts": 'import "../enum.mts";',
  "cases/property.mts": "class A { constructor(private a: number) {} }",
  "cases/decorator.mts": "const d = () => {}; @d class A {}",
  "cases.mjs": `import fs from "node:fs";
for (const name of fs.readdirSync(new URL("cases", import.meta.url)).sort())
  console.log(name, await import(\`./cases/\${name}\`).then(() => "runs", () => "is refused"));`,
  "plain.mts": `import { Pen } from "./lib/plain.ts";
console.log(await Promise.resolve(typeof __dirname));
report(() => new Pen().fail("dry"));
${REPORT}`,
};

const home = fs.mkdtempSync(join(tmpdir(), "faultline-typescript-"));
afterAll(() => fs.rmSync(home, { recursive: true }));
for (const [name, text] of Object.entries(FILES)) {
  fs.mkdirSync(dirname(join(home, name)), { recursive: true });
  fs.writeFileSync(join(home, name), text);
}

it("runs a file as Node would, with the lines of its source in stacks", async () => {
  expect(await asGuest([join(home, "plain.mts")])).toBe("loaded\nundefined\nplain.ts:5:11\n");
});

it("loads a module whose import is not used", async () => {
  expect(await asGuest([join(home, "unused.mts")])).toBe("loaded\n");
});

it("refuses what Node refuses", async () => {
  const outcome = (run: Promise<string>): Promise<string> => run.catch(() => "does not start");
  for (const [flag, file] of [
    ["--no-warnings", "cases.mjs"],
    ["--no-experimental-strip-types", "unused.mts"],
    ["--experimental-transform-types", "cases.mjs"],
  ] as const) {
    const words = ["--no-warnings", flag, join(home, file)];
    expect(await outcome(asGuest(words)), flag).toBe(await outcome(plain(words)));
  }
});

it("runs a file as tsx would", async () => {
  const output = await asGuest(["--import", "tsx", join(home, "runner.ts")]);
  expect(output).toBe("1 true string\nindex.ts:9:11\n");
});

it("leaves import * to the project's compiler if ts-node has no esModuleInterop", async () => {
  const outputOf = (file: string) => asGuest(["--require", "ts-node/register", join(home, file)]);
  expect(await outputOf("old/main.ts")).toBe("by tsc\n");
  expect(await outputOf("old/interop/main.ts")).toBe("object\n");
});
