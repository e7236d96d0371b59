import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import Docker from "dockerode";
import { afterAll, afterEach, expect, it, onTestFinished, vi } from "vitest";
import { defineSystem } from "../../../systems/define.ts";
import { builtins } from "../../registry.ts";
import { outsideCodeOf } from "./outside-code.ts";

const home = realpathSync(mkdtempSync(join(tmpdir(), "faultline-outside-code-test-")));
afterEach(() => vi.unstubAllEnvs());
afterAll(() => rmSync(home, { recursive: true }));

function written(name, text) {
  writeFileSync(join(home, name), text);
  return join(home, name);
}

function codeOf(place, fields, config) {
  const project = { ...builtins, systems: [defineSystem({ name: "kv", ...fields })], configFile: config };
  return outsideCodeOf({ system: "kv", place, workload: "none", faults: [] }, project);
}

it("records the ID of an image, which changes when its tag is overwritten", async () => {
  const getImage = vi.spyOn(Docker.prototype, "getImage");
  onTestFinished(() => getImage.mockRestore());
  for (const digest of ["sha256:1", "sha256:2"]) {
    getImage.mockReturnValue({ inspect: async () => ({ Id: digest }) });
    const code = await codeOf("docker", { image: "kv:1.2", ports: [80] });
    expect(code).toEqual([{ kind: "image", name: "kv:1.2", digest }]);
  }
});

it("records another digest if a file changes that the program imports", async () => {
  const name = written("main.js", 'import "./engine.js";');
  const digests = new Set();
  for (const text of ["1", "22", "1"]) {
    written("engine.js", text);
    const code = await codeOf("processes", { ports: [80], program: () => ({ command: ["node", name] }) });
    expect(code).toEqual([{ kind: "program", name, digest: expect.any(String) }]);
    digests.add(code[0].digest);
  }
  expect(digests.size).toBe(2);
});

it("records the modules that the project names, and no data or interpreter", async () => {
  const [imported, selected] = [written("imported.js", ""), written("selected.js", "")];
  const variables = { ONE: selected, DATA: written("data.txt", ""), RUNTIME: process.execPath };
  for (const [name, value] of Object.entries({ ...variables, UNREAD: written("unread.js", "") }))
    vi.stubEnv(name, value);
  // The config stands for the repository, and so must not count as a module outside it.
  const config = written("config.yaml", `import "${imported}"; ${Object.keys(variables)}`);
  const code = await codeOf("simulated", { node() {} }, config);
  expect(code.map(({ name }) => name)).toEqual([selected, imported]);
});
