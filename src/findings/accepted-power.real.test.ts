/** A power loss also shows every bug that needs only a kill, so its acceptance must not cover such a bug on real nodes. */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { background } from "../cli/testing/background-command.ts";
import { folderWith } from "../cli/testing/history-commands.ts";

const STARTER = new URL("../../examples/starter-process", import.meta.url);
const CONFIG = 'import system from "./system.ts"; export default { systems: [system] };';
const base = { place: "processes", faults: ["power"], duration: 3, rate: 50 };

it("repeats an accepted power loss with kills", async () => {
  const folder = folderWith();
  cpSync(STARTER, folder, { recursive: true });
  writeFileSync(join(folder, "faultline.config.ts"), CONFIG);
  writeFileSync(
    join(folder, "suite.json"),
    JSON.stringify({ name: "power", matrices: [{ name: "one", base }] }),
  );
  const remove = (line: RegExp): void => {
    const server = join(folder, "server.mjs");
    writeFileSync(server, readFileSync(server, "utf8").replace(line, ""));
  };
  async function night() {
    const { status, stdout, stderr } = await background(["suite", "suite.json", "--json"], folder).ended;
    expect(stdout, stderr).not.toBe("");
    return { status, tracked: JSON.parse(stdout).tracked };
  }

  remove(/fsyncSync\(.*/);
  const found = await night();
  expect(found).toMatchObject({ status: 1, tracked: [{ state: "new" }] });
  const [{ id }] = found.tracked;
  expect((await background(["accept", id, "--reason", "we never sync"], folder).ended).status).toBe(0);
  expect(await night()).toMatchObject({ status: 0, tracked: [{ id }] });

  remove(/writeSync\(.*/);
  const { status, tracked } = await night();
  expect(status).toBe(1);
  expect(tracked.filter((each) => each.id !== id)).toMatchObject([{ state: "new" }]);
});
