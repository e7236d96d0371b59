/** The guide "Change the Raft KV", as it is printed, in a copy of this clone. */
import { execFileSync, spawnSync } from "node:child_process";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { unprinted } from "../../tests/docs/testing/output.ts";
import { blocks, FOLDERS, read, root } from "../../tests/docs/testing/pages.ts";
import { faultline } from "../../tests/testing/command-line.ts";
import { folder } from "./testing/folder.ts";
import { patch } from "./testing/store-tutorial.ts";

const SOURCE = "systems/raftkv/node/host.ts";
const BUILD = "dist tools bundle.ts LICENSE package.json tsconfig.json tsconfig.build.json".split(" ");
const FINDING = /\bF-[\da-f]{6}\b/;

const page = read("docs/guides/change-the-kv.md");
const shown = (kind: RegExp): string[] => blocks(page, kind).map(({ body }) => body);
const clone = folder();

/** The id that the suite has printed. It takes the place of the page's id. */
let finding = "";

/** Runs the page's block of commands with this index, and compares the last command's output with the page. */
async function step(index: number, exitCode: number): Promise<void> {
  const lines = shown(/^sh clone$/)
    [index].trim()
    .split("\n");
  const command = lines.pop().replace("npx faultline ", "").replace(FINDING, finding);
  for (const line of lines) {
    const { status, stderr } = spawnSync(line, { cwd: clone.home, shell: true, encoding: "utf8" });
    expect(status, stderr).toBe(0);
  }
  const words = [...command.split(" "), ...(command.startsWith("suite") ? ["--jobs", "1"] : [])];
  const { status, stdout, stderr } = await faultline(
    words,
    clone.home,
    join(clone.home, "dist/src/cli/main.js"),
  );
  expect([status, unprinted(shown(/^text clone$/)[index], stdout)], stdout + stderr).toEqual([exitCode, []]);
  finding ||= FINDING.exec(stdout)[0];
}

it("finds a mistake in the store's source after a build, and passes after its fix", async () => {
  execFileSync("cp", ["-a", ...FOLDERS, ...BUILD, clone.home], { cwd: root });
  symlinkSync(join(root, "node_modules"), join(clone.home, "node_modules"));
  const [suite] = blocks(read("docs/start/cluster.md"), /^yaml nightly\.yaml$/);
  writeFileSync(join(clone.home, "nightly.yaml"), suite.body);
  const [mistake, fix] = shown(/^diff clone$/);
  expect(page).toContain(SOURCE);

  patch(clone, SOURCE, mistake);
  await step(0, 1);
  await step(1, 1);

  patch(clone, SOURCE, fix);
  await step(2, 0);
});
