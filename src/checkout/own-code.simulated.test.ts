/** Each checkout runs its own code, or says why it cannot. The commit has "old" where the working tree has "new". */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, describe, expect, it, vi } from "vitest";
import { CommandLine } from "../cli/testing/command-line.ts";
import { History } from "./testing/history.ts";
import { CONFIG, forbidMounts, outputs, project } from "./testing/sides.ts";

const OWN = ["old", "new"];
const refusal = (pattern) => [expect.stringMatching(pattern)];
const onPath = (...folders) => vi.stubEnv("PATH", [...folders, process.env.PATH].join(":"));
const script = (file, text) => {
  fs.mkdirSync(dirname(file), { recursive: true });
  fs.writeFileSync(file, text, { mode: 0o755 });
};
const link = (end, file) => {
  fs.mkdirSync(dirname(file), { recursive: true });
  fs.symlinkSync(end, file);
};
const printing = (word) => `#!/bin/sh\necho ${word}\n`;

describe("a way into the working tree", () => {
  function served(more = (_top) => ({}), name = undefined) {
    const made = project(name);
    const { history, top } = made;
    script(join(top, "bin/serve"), printing("old"));
    history.commit("Begin", {
      "bin/serve": printing("old"),
      "lib/index.js": "console.log('old')",
      ".gitignore": "out\n.env",
      ...more(top),
    });
    history.write({ "bin/serve": printing("new"), "lib/index.js": "console.log('new')" });
    return made;
  }

  it.each([
    ["PATH", ({ top }) => onPath(`${top}/bin`), "serve"],
    [
      "a variable",
      ({ top }) => vi.stubEnv("CACHE_SERVER", `sh ${top}/bin/serve --fast`),
      'eval "$CACHE_SERVER"',
    ],
    ["NODE_OPTIONS", ({ top }) => vi.stubEnv("NODE_OPTIONS", `--require ${top}/lib`), "node -e 0"],
    ["NODE_PATH", ({ top }) => vi.stubEnv("NODE_PATH", top), `node -e 'require("lib")'`],
    [
      "a link to the tree",
      ({ top, home }) => [link(top, `${home}/alias`), onPath(`${home}/alias/bin`)],
      "serve",
    ],
    [
      "a link on the PATH",
      ({ top, home }) => [link(`${top}/bin/serve`, `${home}/bin/serve`), onPath(`${home}/bin`)],
      "serve",
    ],
    [
      "a script on the PATH",
      ({ top, home }) => [
        script(`${home}/bin/start`, `#!/bin/sh\nexec "${top}/bin/serve"`),
        onPath(`${home}/bin`),
      ],
      "start",
    ],
    [
      "a link on NODE_PATH",
      ({ top, home }) => [
        link(`${top}/lib`, `${home}/global/@a/lib`),
        vi.stubEnv("NODE_PATH", `${home}/global`),
      ],
      `node -e 'require("@a/lib")'`,
    ],
    [
      "npm link",
      ({ top, home, history }) => [
        link(`${top}/lib`, `${home}/global`),
        link(`${home}/global`, `${top}/node_modules/lib`),
        history.git("add", "node_modules"),
        history.git("commit", "-m", "Link"),
      ],
      `node -e 'require("lib")'`,
    ],
    ["a computed path", ({ home }) => vi.stubEnv("OUTSIDE", home), '"$OUTSIDE"/$(echo project)/bin/serve'],
    [
      "a neighbour",
      ({ top, home }) => script(`${home}/tools/start`, `#!/bin/sh\nexec ${top}/bin/serve`),
      "../tools/start",
    ],
    [
      "a committed link",
      ({ top, history }) => [
        link(`${top}/bin`, `${top}/programs`),
        history.git("add", "programs"),
        history.git("commit", "-m", "Link"),
      ],
      "programs/serve",
    ],
    [
      "a link that leaves and returns",
      ({ top, history }) => [
        link("../project/bin", `${top}/programs`),
        history.git("add", "programs"),
        history.git("commit", "-m", "Link"),
      ],
      "programs/serve",
    ],
    [
      "a committed script",
      ({ top, history }) => history.commit("Start", { "start.sh": `${top}/bin/serve` }),
      "sh start.sh",
    ],
    [
      "the home folder",
      ({ home, history }) => [
        vi.stubEnv("HOME", home),
        history.commit("Start", { "start.sh": '"$HOME/project/bin/serve"' }),
      ],
      "sh start.sh",
    ],
    [".env", ({ top, history }) => history.write({ ".env": `SERVER=${top}/bin/serve` }), ". ./.env; $SERVER"],
  ])("leads into the checkout: %s", async (_, arrange, line) => {
    const made = served();
    arrange(made);
    expect(await outputs(made.top, "HEAD", line)).toEqual(OWN);
  });

  it("may have a space", async () => {
    const { top } = served((top) => ({ "start.sh": `"${top}/bin/serve"` }), "my project");
    onPath(`${top}/bin`);
    expect(await outputs(top, "HEAD", "echo $(serve) $(sh start.sh)")).toEqual(["old old", "new new"]);
  });

  it("leads to no file that Git ignores, unless the build has made it", async () => {
    const { top } = served();
    script(`${top}/out/serve`, printing("stale"));
    onPath(`${top}/out`);
    expect(await outputs(top, "HEAD", "serve", `mkdir ${top}/out && cp ${top}/bin/serve out/`)).toEqual(OWN);
    expect(await outputs(top, "HEAD", "serve")).toEqual(OWN.map(() => expect.stringContaining("not found")));
  });

  it("lets no build change the working tree, and gives it a directory that a daemon finds too", async () => {
    const { top, history } = served();
    const before = history.git("status", "--porcelain", "--ignored");
    const daemon = `nsenter --mount=/proc/${process.pid}/ns/mnt`;
    const build = `rm -r ${top}/lib && ${daemon} "$PWD/bin/serve" >${top}/out`;
    expect(await outputs(top, "HEAD", "cat out", build)).toEqual(OWN);
    expect(history.git("status", "--porcelain", "--ignored")).toBe(before);
  });

  it("is refused without mounts if a process has the file open, or if --build names it", async () => {
    const { top, home } = served();
    forbidMounts(home);
    expect(await outputs(top, "HEAD", "../project/bin/serve")).toEqual(OWN);
    expect(await outputs(top, "HEAD", `tail -f ${top}/bin/serve & sleep 2`)).toEqual(
      refusal(`have used ${top}/bin/serve`),
    );
    expect(await outputs(top, "HEAD", "true", `make -C ${top}`)).toEqual(refusal(/make -C .*relative/));
  });

  it("refuses a program that was compiled from the working tree and installed elsewhere", async () => {
    const { top, home } = served(() => ({ [CONFIG]: 'command: ["installed"]' }));
    script(`${home}/bin/installed`, `\0${top}/main.go\0`);
    onPath(`${home}/bin`);
    expect(await outputs(top, "HEAD", "true")).toEqual(
      refusal(/installed was built from this project.*--build/),
    );
  });
});

describe("Python", () => {
  const PYTHON = execFileSync("python3", ["-c", "import sys; print(sys.executable)"], {
    encoding: "utf8",
  }).trim();
  const IMPORT = "python3 -B -c 'import notes'";
  const HOOK = (top) => ({
    "notes.pth": "import __editable___notes_finder",
    "__editable___notes_finder.py": `import sys, importlib.util as util
class Finder:
    def find_spec(name, *rest): return util.spec_from_file_location(name, '${top}/src/notes.py') if name == 'notes' else None
sys.meta_path.append(Finder)`,
  });
  const LISTED = (top) => ({ "notes.pth": `${top}/src\n`, ...originOf(top, true) });
  const originOf = (top, editable) => ({
    "notes-1.dist-info/RECORD": "",
    "notes-1.dist-info/direct_url.json": JSON.stringify({ url: `file://${top}`, dir_info: { editable } }),
  });
  const COPIED = (top) => ({ "notes.py": "print('stale')", ...originOf(top, false) });

  /** Installs the project into a virtual environment at `place`, or else for the user. */
  function installed(place, files) {
    const { top, home, history } = project();
    history.commit("Begin", {
      "src/notes.py": "print('old')",
      ".gitignore": ".venv",
    });
    history.write({ "src/notes.py": "print('new')" });
    const python = (file, ...words) => execFileSync(file, words, { encoding: "utf8" }).trim();
    const venv = place && join(home, place);
    vi.stubEnv("PYTHONUSERBASE", join(home, "user"));
    if (venv) python(PYTHON, "-m", "venv", "--without-pip", venv);
    onPath(venv ? `${venv}/bin` : dirname(PYTHON));
    const site = python(
      "python3",
      "-c",
      `import site; print(${venv ? "site.getsitepackages()[0]" : "site.getusersitepackages()"})`,
    );
    for (const [name, text] of Object.entries(files(top))) script(join(site, name), text);
    return { top, home, site };
  }

  describe.each(["outside", undefined])("with the virtual environment %s", (place) => {
    it.each([LISTED, HOOK])("imports an editable package from the checkout", async (files) => {
      expect(await outputs(installed(place, files).top, "HEAD", IMPORT)).toEqual(OWN);
    });

    it("refuses an installed copy of the project", async () => {
      expect(await outputs(installed(place, COPIED).top, "HEAD", IMPORT)).toEqual(
        refusal(/nothing builds .*notes-1.*--build/),
      );
    });
  });

  it("refuses an editable package without mounts", async () => {
    const { top, home } = installed("outside", LISTED);
    forbidMounts(home);
    expect(await outputs(top, "HEAD", IMPORT)).toEqual(refusal(/nothing builds .*notes-1/));
  });

  it("accepts a build that installs the code of each side", async () => {
    const { top, site } = installed("outside", COPIED);
    const build = `cp src/notes.py ${site}; cksum src/notes.py >${site}/notes-1.dist-info/RECORD`;
    expect(await outputs(top, "HEAD", IMPORT, build)).toEqual(OWN);
  });

  it("uses the virtual environment that the build makes in place of the active one", async () => {
    const { top } = installed("project/.venv", COPIED);
    const build = `${PYTHON} -m venv --without-pip .venv && cp src/notes.py .venv/lib/*/site-packages`;
    expect(await outputs(top, "HEAD", IMPORT, build)).toEqual(OWN);
  });
});

describe("a package of the repository that npm installs", { timeout: 120_000 }, () => {
  const npm = (cwd, ...words) => execFileSync("npm", [...words, "--offline", "--no-audit"], { cwd });
  const LIB = { name: "lib", version: "1.0.0" };
  const BUILT = {
    ...LIB,
    main: "built.js",
    scripts: { build: "cp index.js built.js", prepare: "npm run build" },
  };

  function changed(manifest, lib, settings = "") {
    const made = project();
    made.history.commit("Begin", {
      ".gitignore": "node_modules\nbuilt.js",
      ".npmrc": `offline=true\n${settings}`,
      "package.json": JSON.stringify(manifest),
      "lib/package.json": JSON.stringify(lib),
      "lib/index.js": "console.log('old')",
    });
    made.history.write({ "lib/index.js": "console.log('new')" });
    return made;
  }
  function install({ top, history }, ...words) {
    npm(top, "install", ...words);
    history.git("add", "package.json");
    history.commit("Lock", { "package-lock.json": fs.readFileSync(join(top, "package-lock.json"), "utf8") });
  }

  it.each([
    ["as a copy", { dependencies: { lib: "file:lib" } }, LIB, "install-links=true"],
    ["as a built copy with an alias", { dependencies: { alias: "./lib" } }, BUILT, "install-links=true"],
    ["as a link that builds itself", { dependencies: { lib: "file:lib" } }, BUILT, ""],
    ["as a member that builds itself", { workspaces: ["lib"] }, BUILT, ""],
  ])("%s has the code of each side", async (_, manifest, lib, settings) => {
    const made = changed(manifest, lib, settings);
    install(made);
    const [name = "lib"] = Object.keys(manifest.dependencies ?? {});
    expect(await outputs(made.top, "HEAD", `node -r ${name} -e 0`)).toEqual(OWN);
  });

  it.each([
    ["a shell", 'cp "$(echo $TREE | rev)/lib/index.js" built.js'],
    [
      "Node",
      `node -e "fs.copyFileSync([...process.env.TREE].reverse().join('') + '/lib/index.js', 'built.js')"`,
    ],
  ])("is not built from the working tree by %s in an install script", async (_, prepare) => {
    const made = changed({ dependencies: { lib: "file:lib" } }, { ...BUILT, scripts: { prepare } });
    vi.stubEnv("TREE", [...made.top].reverse().join(""));
    install(made);
    expect(await outputs(made.top, "HEAD", "node -r lib -e 0")).toEqual(OWN);
  });

  it.each([
    ["../tool-1.0.0.tgz", true, true],
    ["../tool-1.0.0.tgz", false, false],
    ["tool-1.0.0.tgz", true, false],
    ["tool-1.0.0.tgz", false, true],
    ["../tool", true, true],
  ])("may use another package at %s (lock file: %s, mounts: %s)", async (path, isLocked, mayMount) => {
    const made = changed({ dependencies: { tool: `file:${path}` } }, LIB);
    const { top, home, history } = made;
    script(`${home}/tool/package.json`, '{ "name": "tool", "version": "1.0.0" }');
    script(`${home}/tool/index.js`, "require(process.cwd() + '/lib')");
    npm(dirname(join(top, path)), "pack", "--silent", `${home}/tool`);
    history.commit("Ignore archives", { ".gitignore": "node_modules\n*.tgz" });
    if (isLocked) install(made);
    if (!mayMount) forbidMounts(home);
    expect(await outputs(top, "HEAD", "node -r tool -e 0")).toEqual(OWN);
  });

  it("is refused as an archive that no commit has", async () => {
    const made = changed({}, LIB);
    npm(made.home, "pack", join(made.top, "lib"));
    made.history.write({
      "package.json": `{ "dependencies": { "lib": "file:${made.home}/lib-1.0.0.tgz" } }`,
    });
    install(made);
    expect(await outputs(made.top, "HEAD", "node -r lib -e 0")).toEqual(refusal(/lib-1.0.0.tgz.*its folder/));
  });
});

describe("Git", () => {
  it("has the tags, also in a shallow clone", async () => {
    const { history, top, home } = project();
    for (const name of ["first", ...OWN])
      history.git("tag", "--annotate", "--message", name, name, history.commit(name, { name }));
    history.git("clone", "--depth=2", `file://${top}`, "../shallow");
    for (const each of [top, join(home, "shallow")])
      expect(await outputs(each, "HEAD~1", "git describe --dirty")).toEqual(OWN);
  });

  it("applies a filter whose program is committed and whose key is in .git, and refuses if it fails", async () => {
    const { history, top } = project();
    history.commit("Add a filter", { "unlock.sh": 'test -e "$(git rev-parse --git-dir)/key" && base64 -d' });
    history.write({ ".git/key": "", ".git/info/attributes": "a.txt filter=locked" });
    history.git("config", "filter.locked.clean", "base64");
    history.git("config", "filter.locked.smudge", "sh unlock.sh");
    for (const word of OWN) history.commit(word, { "a.txt": word });
    expect(await outputs(top, "HEAD~1", "cat a.txt; git status --porcelain")).toEqual(OWN);
    history.write({ ".git/key": null });
    expect(await outputs(top, "HEAD~1", "true")).toEqual(refusal(/a filter of Git fails/));
  });

  it("refuses a pointer of Git LFS where the working tree has the file", async () => {
    const { history, top } = project();
    history.git("config", "filter.lfs.clean", "echo version https://git-lfs.github.com/spec/v1");
    history.git("config", "filter.lfs.smudge", "cat");
    history.commit("Begin", { ".gitattributes": "*.bin filter=lfs", "a.bin": "old" });
    expect(await outputs(top, "HEAD", "true")).toEqual(refusal(/pointer in place of a.bin.*git lfs install/));
  });

  it("keeps the packages that a commit has", async () => {
    const { history, top } = project();
    for (const word of OWN) history.commit(word, { "node_modules/a/version": word });
    expect(await outputs(top, "HEAD~1", "cat node_modules/a/version")).toEqual(OWN);
  });

  describe("submodules", () => {
    const LOCAL = ["-c", "protocol.file.allow=always"];
    const READ = "cat $(find . -name version)";

    /** The submodule `library` has the submodule `inner`, whose file `version` the last commit changes. */
    function nested() {
      const made = project();
      const [library, inner] = ["library", "inner"].map((name) => new History(join(made.home, name)));
      inner.commit("old", { version: "old" });
      for (const [outer, { top }] of [
        [library, inner],
        [made.history, library],
      ]) {
        outer.git(...LOCAL, "submodule", "add", `file://${top}`);
        outer.commit("Add a submodule");
      }
      inner.commit("new", { version: "new" });
      for (const outer of [library, made.history]) {
        outer.git(...LOCAL, "submodule", "update", "--remote");
        outer.git("commit", "--all", "--message", "Update");
      }
      made.history.git(...LOCAL, "submodule", "update", "--init", "--recursive");
      return made;
    }

    it.each([
      ["nested", () => {}],
      [
        "moved",
        (history) => [history.git("mv", "library", "moved"), history.git("commit", "--amend", "--no-edit")],
      ],
      ["moved but not committed", (history) => history.git("mv", "library", "moved")],
      [
        "removed",
        (history) => [
          history.git("rm", "library"),
          history.write({ version: "new" }),
          history.git("commit", "--amend", "--no-edit"),
        ],
      ],
    ])("has each side's version if they are %s", async (_, change) => {
      const { history, top } = nested();
      change(history);
      expect(await outputs(top, "HEAD~1", READ)).toEqual(OWN);
    });

    it("leaves out one that is not initialized, and refuses one that is too shallow", async () => {
      const { history, top, home } = nested();
      history.git("clone", `file://${top}`, "../clone");
      const clone = new History(join(home, "clone"));
      expect(await outputs(clone.top, "HEAD~1", "find . -name version")).toEqual(["", ""]);
      clone.git(...LOCAL, "submodule", "update", "--init", "--depth=1");
      expect(await outputs(clone.top, "HEAD~1", READ)).toEqual(
        refusal(/submodule library.*git fetch --unshallow/),
      );
    });
  });
});

it.each(["committed", "untracked"])("builds despite a %s state of an incremental build", async (kind) => {
  const { history, top } = project();
  const state = { "lib/tsconfig.tsbuildinfo": "built" };
  history.commit("Begin", { ".gitignore": "out", word: "old", ...(kind === "committed" && state) });
  history.write({ word: "new", ...state });
  const build = "test -s lib/tsconfig.tsbuildinfo || cp word out";
  expect(await outputs(top, "HEAD", "cat out", build)).toEqual(OWN);
});

describe("suite --against", { timeout: 120_000 }, () => {
  const commandLine = new CommandLine();
  afterAll(() => commandLine.close());
  const WORDS = ["suite", "--jobs=1", "--trials=1", "--shrink-budget=0", "--against=HEAD"];
  const SUITE = { "suite.yaml": "name: s\nmatrices: [{ name: m, seeds: 1 }]" };
  const server = (id) => `require("node:http").createServer((_, reply) => reply.end(${id})).listen(80);`;

  /** The working tree has a bug. `main` is an expression, and `more` has further fields of the system. */
  async function against(main, more = "", mayMount = true) {
    const { top, home, history } = project();
    history.commit("Begin", {
      [CONFIG]: `import { defineConfig, defineSystem } from "faultline";
const TREE = process.env.OUTSIDE + "/project/";
export default defineConfig({ systems: [defineSystem({
  name: "own",
  defaults: { place: "simulated", nodes: 1, duration: 1, rate: 10, faults: [] },
  ports: [80], ${more}
  clients: { "unique-ids": ({ http }) => ({ generate: () => http.get("/") }) },
  program: () => ({ command: ["node", ${main}] }),
})] });`,
      ...SUITE,
      ".gitignore": "built.cjs",
      "server.cjs": server("crypto.randomUUID()"),
      "start.cjs": `require(${JSON.stringify(home)} + "/project/server.cjs");`,
    });
    history.write({ "server.cjs": server('"same"') });
    const env = { OUTSIDE: home, ...(!mayMount && { PATH: forbidMounts(home) }) };
    const { code, out, err } = await commandLine.run(WORDS, { cwd: top, env });
    return [code, (out + err).replace(/\s+/g, " ")];
  }
  const BUILD = 'build: ["sh", "-c", "cp $OUTSIDE/project/server.cjs built.cjs"],';

  it.each([
    ["the config", 'TREE + "server.cjs"', ""],
    ["a node", '"start.cjs"', ""],
    ["the system's build", '"built.cjs"', BUILD],
  ])("finds a new bug although %s computes a path into the working tree", async (_, main, more) => {
    expect(await against(main, more)).toEqual([1, expect.not.stringContaining("not isolated")]);
  });

  it("refuses such a node without mounts, and says that a build was not isolated", async () => {
    expect(await against('"start.cjs"', "", false)).toEqual([
      254,
      expect.stringMatching(/have used \S*project\/server.cjs of your working tree/),
    ]);
    expect((await against('"built.cjs"', BUILD, false))[1]).toMatch(/Not checked +.* not isolated/);
  });

  it.each(["project", "directory"])(
    "gives a real process its side's files, if it works in the %s",
    async (worksIn) => {
      const { top, home, history } = project();
      const serving = `exec node -e 'require("net").createServer().listen(8470)'`;
      const script = `cd "$OUTSIDE"; echo $(cat project/*.txt) >>read; ${serving}`;
      history.commit("Begin", {
        [CONFIG]: `import { defineConfig, defineSystem } from "faultline";
export default defineConfig({ systems: [defineSystem({
  name: "own",
  defaults: { place: "processes", workload: "none", nodes: 1, duration: 1, faults: [] },
  ports: [8470],
  clients: { counter: () => ({ add: async () => {}, read: async () => 0 }) },
  program: () => ({ command: ["sh", "-c", ${JSON.stringify(script)}], worksIn: "${worksIn}", env: { OUTSIDE: process.env.OUTSIDE } }),
})] });`,
        ...SUITE,
        "a.txt": "old\n",
      });
      history.write({ "a.txt": "new\n", "b.txt": "added\n" });
      await commandLine.run(WORDS, { cwd: top, env: { OUTSIDE: home } });
      const lines = fs.readFileSync(join(home, "read"), "utf8").trim().split("\n");
      expect(new Set(lines)).toEqual(new Set(["old", "new added"]));
    },
  );
});
