/** A commit is refused if its tests would run a program that is the same for every commit. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { defineSystem } from "../../systems/define.ts";
import { redis } from "../../systems/redis/service.ts";
import { builtins } from "../registry.ts";
import { outsidersOf } from "../run/origins.ts";
import { CONFIG, outputs, project } from "./testing/sides.ts";

function program(file, text = "\0") {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text, { mode: 0o755 });
  return file;
}

describe("what lies outside the repository", () => {
  const running = (...command) => ({ ports: [80], program: () => ({ command }) });
  const alone = (kind, name) => [[kind, expect.stringMatching(name), "nothing"]];
  const SERVER = alone("program", /bin\/server$/);

  it.each([
    ["a path", ({ server }) => running(server), SERVER],
    ["a name on the PATH", () => running("server"), SERVER],
    ["a line of shell code", () => running("sh", "-c", "cd /; A=1 exec server --fast"), SERVER],
    ["a script's program", ({ top }) => running(program(`${top}/start`, "#!/bin/sh\nexec server")), SERVER],
    ["a program with settings", ({ top }) => running("server", `${top}/server.yaml`), SERVER],
    ["a module", ({ home }) => running("node", program(`${home}/main.js`)), alone("program", /main.js$/)],
    ["a tagged image", () => ({ image: "store:latest", ports: [80] }), alone("image", /^store:latest$/)],
    ["an image with a build", ({ top }) => ({ image: { build: top }, ports: [80] }), []],
    ["an image for the project's code", ({ top }) => ({ image: { name: "node", copy: { "/a": top } } }), []],
    ["a module of the project", ({ top }) => running("node", `${top}/main.js`), []],
    ["a program of the machine", () => running("/bin/sleep", "1"), []],
    ["a built-in service", ({ top }) => ({ services: { db: redis(), a: running(`${top}/main.js`) } }), []],
    [
      "one of two services",
      ({ top }) => ({ services: { db: running("server"), a: running("node", `${top}/main.js`) } }),
      [["program", expect.any(String), "code"]],
    ],
  ])("%s", (_, fields, expected) => {
    const { top, home, history } = project();
    history.write({ "main.js": "", "server.yaml": "" });
    const server = program(`${home}/bin/server`);
    vi.stubEnv("PATH", `${home}/bin:${process.env.PATH}`);
    const system = defineSystem({ name: "own", ...fields({ top, home, server }) });
    const plan = {
      system: "own",
      place: system.image ? "docker" : "processes",
      workload: "none",
      faults: [],
    };
    const found = outsidersOf([plan], { ...builtins, systems: [system] }, top);
    expect(found.map(({ kind, name, beside }) => [kind, name, beside])).toEqual(expected);
  });
});

describe("a program that nothing builds", () => {
  const RUNS = ["", ""];
  const REFUSED = [expect.stringMatching(/nothing builds the program .*server.*--build/)];
  const FILES = { [CONFIG]: 'import "./client.mjs"; ["server.conf"]', "client.mjs": "", "server.conf": "" };
  const script = (build) => ({ "package.json": JSON.stringify({ scripts: { build } }) });

  it.each([
    { changed: ["main.go"], expected: REFUSED },
    { changed: ["embedded.yaml"], expected: REFUSED },
    { changed: ["main.go"], build: "true", expected: RUNS },
    { changed: ["main.go"], files: script("true"), expected: REFUSED },
    { changed: ["main.go"], files: script("cp client.mjs $SERVER"), expected: RUNS },
    { changed: ["main.go"], beside: "code", expected: REFUSED },
    { changed: ["api.js"], beside: "code", expected: RUNS },
    { changed: [...Object.keys(FILES), "README.md", ".github/a.yml", "bug.yaml", "store/a"], expected: RUNS },
    { changed: ["other.yaml"], files: {}, expected: RUNS },
  ])(
    "case %#: $changed",
    async ({ changed, files = { "lib.go": "" }, build, beside = "nothing", expected }) => {
      const { top, home, history } = project();
      const name = program(`${home}/server`);
      vi.stubEnv("SERVER", name);
      history.commit("Begin", { ...FILES, ...files });
      history.write(
        Object.fromEntries(changed.map((file) => [file, file === "bug.yaml" ? "script: []" : "1"])),
      );
      const outsiders = [{ kind: "program", name, beside, isBuilt: false }];
      expect(await outputs(top, "HEAD", "true", build, outsiders)).toEqual(expected);
    },
  );
});
