/** A commit is refused if its tests would run a program that is the same for every commit. */
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { dirname } from "node:path";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { defineSystem } from "../../systems/define.ts";
import { redis } from "../../systems/redis/service.ts";
import { CommandLine } from "../cli/testing/command-line.ts";
import { builtins } from "../registry.ts";
import { outsidersOf } from "../run/origins.ts";
import { CONFIG, outputs, project } from "./testing/sides.ts";

function program(file, text = "\0") {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text, { mode: 0o755 });
  return file;
}

/** Replaces the database of dpkg with one in which the package `timer` has installed `content` as /bin/sleep. */
function packaged(home, content) {
  const digest = createHash("md5").update(content).digest("hex");
  program(`${home}/dpkg/info/timer:amd64.md5sums`, `${digest}  bin/sleep\n`);
  vi.stubEnv("DPKG_ADMINDIR", `${home}/dpkg`);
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
    [
      "a program in /bin that no package has installed",
      ({ home }) => packaged(home, "another content") ?? running("/bin/sleep"),
      alone("program", /sleep$/),
    ],
    [
      "a program of a package",
      ({ home }) => packaged(home, readFileSync("/bin/sleep")) ?? running("/bin/sleep"),
      [],
    ],
    [
      "a program of the repository's own package",
      ({ home, history }) => {
        history.commit("Package", { "debian/control": "Package: timer\n" });
        return packaged(home, readFileSync("/bin/sleep")) ?? running("/bin/sleep");
      },
      alone("program", /sleep$/),
    ],
    [
      "an outside script and its program",
      ({ home }) => running(program(`${home}/start`, "#!/bin/sh\nexec server")),
      [...alone("program", /start$/), ...SERVER],
    ],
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
    const system = defineSystem({ name: "own", ...fields({ top, home, server, history }) });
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
  const REFUSED = [expect.stringMatching(/(nothing builds|not made) the program .*server.*--build/)];
  const FILES = { [CONFIG]: 'import "./client.mjs"; ["server.conf"]', "client.mjs": "", "server.conf": "" };
  const LIMIT = "export const MOST_ENTRIES = 100;";
  const script = (build) => ({ "package.json": JSON.stringify({ scripts: { build } }) });

  it.each([
    { changed: ["main.go"], expected: REFUSED },
    { changed: ["embedded.yaml"], expected: REFUSED },
    { changed: ["main.go"], build: "true", expected: RUNS },
    { changed: ["main.go"], build: "touch server", expected: REFUSED },
    { changed: ["main.go"], build: "false || true", expected: REFUSED },
    { changed: ["main.go"], build: "touch server && true", expected: RUNS },
    { changed: ["main_test.go"], build: "cp lib.go $SERVER", expected: RUNS },
    { changed: ["README.md"], build: "touch server", expected: RUNS },
    { changed: ["main.go"], files: script("true"), expected: REFUSED },
    { changed: ["main.go"], files: script("cp client.mjs $SERVER"), expected: RUNS },
    { changed: ["main.go"], beside: "code", expected: REFUSED },
    { changed: ["api.js"], beside: "code", expected: RUNS },
    { changed: ["api.js"], files: { "api.js": LIMIT }, text: LIMIT, beside: "code", expected: REFUSED },
    {
      changed: ["api.js"],
      files: { "api.js": LIMIT },
      text: LIMIT,
      build: "touch $SERVER",
      expected: REFUSED,
    },
    { changed: [CONFIG, "server.conf", "README.md", ".github/a.yml", "bug.yaml", "store/a"], expected: RUNS },
    { changed: [...Object.keys(FILES), "other.yaml"], files: {}, expected: RUNS },
    { changed: ["client.mjs"], expected: REFUSED },
    { changed: ["client.mjs"], files: script("echo client.mjs"), expected: REFUSED },
    {
      changed: ["client.mjs"],
      files: { "client.mjs": LIMIT },
      text: "var MOST_ENTRIES=100;",
      expected: REFUSED,
    },
    { changed: ["client.mjs"], files: { "client.mjs": LIMIT }, text: "listen(80);", expected: RUNS },
    { changed: ["server.conf"], files: { "lib.go": "//go:embed server.conf" }, expected: REFUSED },
    { changed: ["main.go"], files: { [CONFIG]: '"main.go"', "main.go": "" }, expected: REFUSED },
  ])(
    "case %#: $changed",
    async ({ changed, files = { "lib.go": "" }, build, beside = "nothing", text, expected }) => {
      const { top, home, history } = project();
      const name = program(`${home}/server`, text);
      vi.stubEnv("SERVER", name);
      history.commit("Begin", { ...FILES, ...files });
      const edited = (file) =>
        file === "bug.yaml" ? "script: []" : `${{ ...FILES, ...files }[file] ?? ""}\n1`;
      history.write(Object.fromEntries(changed.map((file) => [file, edited(file)])));
      const outsiders = [{ kind: "program", name, beside, isBuilt: false }];
      expect(await outputs(top, "HEAD", "true", build, outsiders)).toEqual(expected);
    },
  );
});

describe("a build that installs outside the checkout", () => {
  const outsider = (kind, name) => ({ kind, name, beside: "nothing", isBuilt: false });

  function changed() {
    const made = project();
    made.history.commit("Begin", { "main.go": "old" });
    made.history.write({ "main.go": "new" });
    vi.stubEnv("OUT", program(`${made.home}/out`, "old"));
    return made;
  }

  it.each([
    ["always", () => "cp main.go $OUT"],
    ["only another content", () => "cmp main.go $OUT || cp main.go $OUT"],
    ["only a newer file, as make does", () => "cp --update main.go $OUT"],
    ["by the path of the working tree", (top) => `cp ${top}/main.go $OUT`],
  ])("gives each side its own program if it copies %s", async (_, build) => {
    const { top, home } = changed();
    const outsiders = [`${home}/out`, program(`${home}/database`)].map((name) => outsider("program", name));
    expect(await outputs(top, "HEAD", "cat $OUT", build(top), outsiders)).toEqual(["old", "new"]);
  });

  it("is refused if it leaves the other side's program in place", async () => {
    const { top, home } = changed();
    const build = "test -e done || cp main.go $OUT; touch done";
    expect(await outputs(top, "HEAD", "cat $OUT", build, [outsider("program", `${home}/out`)])).toEqual([
      expect.stringMatching(/has left the program .*out as the other side/),
    ]);
  });

  it.each([
    ["cp main.go $OUT", ["old", "new"]],
    ["echo store:latest", [expect.stringMatching(/not made the image store:latest/)]],
  ])("is checked by the id of an image: %s", async (build, expected) => {
    const { top, home } = changed();
    const daemon = createServer((_, response) =>
      response.end(JSON.stringify({ Id: `sha256:${readFileSync(`${home}/out`)}` })),
    ).listen(`${home}/docker.sock`);
    onTestFinished(() => void daemon.close());
    vi.stubEnv("DOCKER_HOST", `unix://${home}/docker.sock`);
    expect(await outputs(top, "HEAD", "cat $OUT", build, [outsider("image", "store:latest")])).toEqual(
      expected,
    );
  });
});

describe("suite --against", { timeout: 120_000 }, () => {
  const commandLine = new CommandLine();
  afterAll(() => commandLine.close());
  const SERVER = `require("node:http").createServer((_, response) => response.end("0")).listen(80);`;
  const INSTALLED = 'process.env.OUTSIDE + "/installed.cjs"';
  const config = (main, more = "") => `import { defineConfig, defineSystem } from "faultline";
export default defineConfig({ systems: [defineSystem({
  name: "own", ports: [80], ${more}
  defaults: { place: "simulated", nodes: 1, duration: 1, rate: 5, faults: [] },
  clients: { counter: ({ http }) => ({ add: () => http.get("/"), read: () => http.get("/") }) },
  program: () => ({ command: ["node", ${main}] }),
})] });`;

  async function against(before, after, ...flags) {
    const { top, home, history } = project();
    program(`${home}/installed.cjs`, SERVER);
    const suite = "name: s\nmatrices: [{ name: m, seeds: 1 }]";
    history.commit("Begin", { [CONFIG]: before, "suite.yaml": suite, "server.cjs": SERVER });
    history.write({ [CONFIG]: after, "server.cjs": `${SERVER} // changed` });
    const words = ["suite", "--jobs=1", "--trials=1", "--shrink-budget=0", "--against=HEAD", ...flags];
    const { code, out, err } = await commandLine.run(words, { cwd: top, env: { OUTSIDE: home } });
    return [code <= 2 ? "compared" : code, `${out}${err}`.replace(/\s+/g, " ")];
  }
  const refusal = (pattern) => [254, expect.stringMatching(pattern)];

  it("refuses a program that only the commit's config names", async () => {
    expect(await against(config(INSTALLED), config('"server.cjs"'))).toEqual(
      refusal(/commit \w+ cannot be tested.*nothing builds the program .*installed.cjs/),
    );
  });

  it("checks what the system's own build makes", async () => {
    const [idle, copying] = ['["ls"]', `["cp", "server.cjs", ${INSTALLED}]`].map((build) =>
      config(INSTALLED, `build: ${build},`),
    );
    expect(await against(idle, idle)).toEqual(refusal(/not made the program .*installed.cjs/));
    expect(await against(copying, copying)).toEqual([
      "compared",
      expect.not.stringContaining("the same program"),
    ]);
  });

  it("says that both sides have run the same program", async () => {
    expect(await against(config(INSTALLED), config(INSTALLED), "--build=true")).toEqual([
      "compared",
      expect.stringMatching(/Both sides have run the same program \S+installed.cjs/),
    ]);
  });
});
