import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, it } from "vitest";
import type { Registry } from "../registry.ts";
import { Importer } from "./importer.ts";
import { reloaded } from "./reload.ts";

const root = mkdtempSync(join(tmpdir(), "faultline-modules-"));
afterAll(() => rmSync(root, { recursive: true }));

type Next = () => Promise<unknown>;

/** A system whose `next` gives `expression`, as it was first loaded, and a function that loads it again. */
async function loaded(
  entry: string,
  head: string,
  expression: string,
  files: { [name: string]: string } = {},
) {
  const home = mkdtempSync(join(root, "project-"));
  const system = `${head}\nexport default { name: "own", next: async () => ${expression} };`;
  for (const [name, text] of Object.entries({ ...files, [entry]: system })) {
    mkdirSync(dirname(join(home, name)), { recursive: true });
    writeFileSync(join(home, name), text);
  }
  const importer = new Importer({});
  const original = await importer.importDefault(join(home, entry));
  const registry = { systems: [original], workloads: [], faults: [], checkers: [] } as unknown as Registry;
  const nextOf = (system: unknown): Next => Object(system).next;
  const again = async (): Promise<Next> => nextOf((await reloaded(registry, importer, true)).systems[0]);
  return { home, first: nextOf(original), again };
}

const DRIVER = "node_modules/driver";
const ES_MODULE = "let n = 0; export const next = () => ++n;";
const COMPILED = "let n = 0; exports.__esModule = true; exports.default = () => ++n;";

it.each([
  ["own.ts", "class A { #n = 0; next = () => ++this.#n } const { next } = new A();", {}],
  ["own.ts", 'import { next } from "./a.js";', { "a.ts": `${ES_MODULE} type A = 1;` }],
  ["own.ts", 'const next = async () => (await import("./a")).next();', { "a.ts": ES_MODULE }],
  ["own.ts", 'import next from "driver";', { [`${DRIVER}/index.js`]: COMPILED }],
  ["own.ts", 'const { next } = require(__dirname + "/a.ts");', { "a.ts": ES_MODULE }],
  ["own.ts", 'import { next } from "./a.ts";', { "a.ts": `import "./own.ts"; ${ES_MODULE}` }],
  [
    "own.mjs",
    'import driver from "driver"; const next = driver.default;',
    { [`${DRIVER}/index.js`]: COMPILED },
  ],
  [
    "own.mjs",
    'await new Promise((go) => setTimeout(go, 1)); const { next } = await import("driver");',
    { [`${DRIVER}/a.mjs`]: ES_MODULE, [`${DRIVER}/package.json`]: '{ "exports": { "import": "./a.mjs" } }' },
  ],
  [
    "own.mjs",
    'import { createRequire } from "node:module"; const next = createRequire(import.meta.url)("driver").default;',
    { [`${DRIVER}/index.js`]: COMPILED },
  ],
])("begins anew in %s: %s", async (entry, head, files) => {
  const { again } = await loaded(entry, head, "next()", files);
  const [one, other] = [await again(), await again()];
  expect([await one(), await one(), await other()]).toEqual([1, 2, 1]);
});

it("gives each copy the same time and random values as it loads", async () => {
  const head = `import { randomUUID, getRandomValues } from "node:crypto";
    const drawn = [Math.random(), randomUUID(), ...getRandomValues(new Uint32Array(1)), Date.now(), performance.now()];`;
  const { first, again } = await loaded("own.ts", head, "drawn");
  const drawn = await (await again())();
  expect(await (await again())()).toEqual(drawn);
  expect(await first()).not.toEqual(drawn);
});

it.each(["own.ts", "own.mjs"])("does not repeat what %s does outside as it loads", async (entry) => {
  const head = `import { execSync } from "node:child_process"; import { appendFileSync, mkdtempSync } from "node:fs";
    const home = new URL(".", import.meta.url).pathname;
    const made = [mkdtempSync(home + "made-"), String(execSync("echo built >>log; echo $$", { cwd: home }))];`;
  const { home, first, again } = await loaded(entry, head, '(appendFileSync(home + "log", "ran\\n"), made)');
  expect(await (await again())()).toEqual(await first());
  expect(readFileSync(join(home, "log"), "utf8")).toBe("built\nran\nran\n");
});

it("refuses to start a process again", async () => {
  const { again } = await loaded(
    "own.mjs",
    'import { spawn } from "node:child_process"; spawn(process.execPath, ["--version"]);',
    "0",
  );
  await expect(again()).rejects.toThrow("starts a process");
});
