import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { program } from "../../cluster/installation.ts";
import { faultline } from "../../tests/testing/command-line.ts";
import { JOURNAL, journal } from "./testing/journal.ts";

const CLIENT = fileURLToPath(new URL("testdata/inspector-client.mjs", import.meta.url));
const SERVER = `interface Unused {\n  field: number;\n}\n${readFileSync(join(dirname(JOURNAL), "server.mjs"))}`;
const SYSTEM = ["--system", "./system.mjs"];
const SCRIPT = [
  { at: 1, thread: 0, f: "add", value: 7 },
  { at: 2, f: "start-kill", value: { target: "all" } },
  { at: 3, f: "conclude", value: null },
];

/** A folder with a failed run of the journal's server, by default as TypeScript. */
async function failedRun(
  flags: readonly string[] = [],
  name = "server.mts",
  source = SERVER,
): Promise<string> {
  const { home } = journal();
  writeFileSync(join(home, name), source);
  writeFileSync(
    join(home, "system.mjs"),
    `import system from ${JSON.stringify(JOURNAL)};
     export default { ...system, program: ({ listen }) => ({ command: ["tsx", "${join(home, name)}", listen, "recovery"] }) };`,
  );
  writeFileSync(join(home, "plan.json"), JSON.stringify({ seed: 1, faults: ["kill"], script: SCRIPT }));
  expect(await faultline(["run", "--plan", "plan.json", ...SYSTEM, ...flags], home)).toMatchObject({
    status: 1,
  });
  return home;
}

/** Replays under the client, which evaluates `expression` where it stops. */
async function inspect(cwd: string, flags: readonly string[], expression: string, ...breakpoint: string[]) {
  const words = [program("src/cli/main"), "replay", "--inspect-port", "0", ...SYSTEM, ...flags];
  const replay = spawn(process.execPath, words, { cwd });
  onTestFinished(() => void replay.kill("SIGKILL"));
  const [output, exit] = [text(replay.stdout), once(replay, "exit")];
  let errors = "";
  const url = await new Promise<string>((resolve, reject) => {
    replay.stderr.on("end", () => reject(new Error(errors)));
    replay.stderr.on("data", (data) => {
      errors += data;
      const found = /(ws:\S+)\n/.exec(errors)?.[1];
      if (found !== undefined) resolve(found);
    });
  });
  expect(url).toMatch(/^ws:\/\/127\.0\.0\.1:/);
  const client = ["--experimental-websocket", CLIENT, url, expression, ...breakpoint];
  const { stdout } = await promisify(execFile)(process.execPath, client);
  expect(await exit, errors).toEqual([1, null]);
  expect(await output).toContain("IDENTICAL");
  return { ...JSON.parse(stdout), errors };
}

it("stops at a step or a time in the guest's TypeScript, with its imports in the console", async () => {
  const home = await failedRun();
  const step = await inspect(home, ["--inspect"], "[line, faultline.node, typeof appendFileSync]");
  expect(step).toMatchObject({
    file: expect.stringMatching(/server\.mts$/),
    line: SERVER.split("\n").findIndex((line) => line.includes('if (line !== "read")')) + 1,
    code: expect.stringContaining('line !== "read"'),
    value: ["7", "n1", "function"],
  });
  expect(step.errors).toMatch(new RegExp(`Stopped on n1 at 1\\.0\\d\\d s, in server\\.mts:${step.line}:`));
  const restart = await inspect(home, ["--at", "2.5s"], "readFileSync('journal', 'utf8')");
  expect(restart).toMatchObject({ code: expect.stringContaining("process.argv"), value: "7\n" });
  for (const flag of ["--step=9", "--on=n2"])
    expect(await faultline(["replay", flag, ...SYSTEM], home)).toMatchObject({ status: 254 });
});

it.each([
  ["server.js", SERVER.slice(SERVER.indexOf("//"))],
  [
    "server.ts",
    SERVER.replace("import {", 'import path, * as all from "node:path"; all.join(path.sep); import {'),
  ],
])("hits a breakpoint that an editor has set in %s", async (name, source) => {
  const home = await failedRun([], name, source);
  const line = source.split("\n").findIndex((text) => text.includes("elements.shift()")) + 1;
  const expression = "[elements, existsSync('journal'), typeof path === 'object' && all.sep + path.sep]";
  const seen = await inspect(home, ["--inspect"], expression, join(home, name), String(line));
  expect(seen).toMatchObject({ line, value: [[7], true, name === "server.ts" && "//"] });
});

it("writes coverage in V8's format, with the ranges of the source", async () => {
  const folder = join(await failedRun(["--coverage"]), "coverage/tmp");
  const [{ url, functions }] = JSON.parse(readFileSync(join(folder, readdirSync(folder)[0]), "utf8")).result;
  expect(url).toMatch(/^file:.*server\.mts$/);
  const ran = (count: number): string[] =>
    functions.flatMap(({ ranges: [range] }) =>
      range.count === count ? SERVER.slice(range.startOffset, range.endOffset) : [],
    );
  expect(ran(0)).toEqual(["return;", "() => {}"]);
  expect(ran(1)).toContainEqual(expect.stringMatching(/^\{\n {2}elements\.shift.*\n\}$/));
});
