/** Each checkout runs its own code, or says why it cannot. The commit has "old" where the working tree has "new". */
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, describe, expect, it, vi } from "vitest";
import { CommandLine } from "../cli/testing/command-line.ts";
import { History } from "./testing/history.ts";
import { CONFIG, outputs, project } from "./testing/sides.ts";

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
      ({ top, home }) => [
        link(`${top}/lib`, `${home}/global`),
        link(`${home}/global`, `${top}/node_modules/lib`),
      ],
      `node -e 'require("lib")'`,
    ],
    [
      "a shim",
      ({ top }) => script(`${top}/node_modules/.bin/start`, `#!/bin/sh\nexec ${top}/bin/serve`),
      "node_modules/.bin/start",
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

  it("gives a build the tools that Git ignores, and a test only the programs that were built", async () => {
    const { top, home } = served();
    script(`${top}/out/compile`, "#!/bin/sh\nmkdir out && cp bin/serve out/");
    for (const folder of [`${top}/out`, `${home}/bin`]) script(`${folder}/serve`, printing("stale"));
    onPath(`${top}/out`, `${home}/bin`);
    expect(await outputs(top, "HEAD", "serve", "compile")).toEqual(OWN);
    expect(await outputs(top, "HEAD", "serve")).toEqual(OWN.map(() => expect.stringContaining("--build")));
  });

  it("refuses a program that was compiled from the working tree and installed elsewhere", async () => {
    const { top, home } = served(() => ({ [CONFIG]: 'command: ["installed"]' }));
    script(`${home}/bin/installed`, `\0${top}/main.go\0`);
    onPath(`${home}/bin`);
    expect(await outputs(top, "HEAD", "true")).toEqual(
      refusal(/installed was built from this project.*--build/),
    );
  });

  it("changes only whole paths, and none that a Dockerfile may mean", async () => {
    const text = (path, top) =>
      `"${path}/bin" '${path}' ${top}-other /old${top} "@${top}/bin" "${top}/route"`;
    const { top, history } = served((top) => ({ [CONFIG]: text(top, top), Dockerfile: `WORKDIR ${top}` }));
    const [a] = await outputs(top, "HEAD", `pwd; cat ${CONFIG}; echo; cat Dockerfile`);
    const [target, ...files] = a.split("\n");
    expect(files).toEqual([text(target, top), `WORKDIR ${top}`]);
    history.commit("Start", { "start.sh": `${top}/bin/serve` });
    expect(await outputs(top, "HEAD", "true")).toEqual(refusal(/start.sh names a path.*relative/));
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
  const LISTED = (top) => ({ "notes.pth": `${top}/src\n` });
  const COPIED = (top) => ({
    "notes.py": "print('stale')",
    "notes-1.dist-info/direct_url.json": JSON.stringify({ url: `file://${top}`, dir_info: {} }),
  });

  /** Installs the project into a virtual environment at `place`, or else for the user. */
  function installed(place, files) {
    const { top, home, history } = project();
    history.commit("Begin", {
      "src/notes.py": "print('old')",
      ".gitignore": ".venv",
      "requirements.txt": "a==1",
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
    return { top, venv, history };
  }

  describe.each(["project/.venv", "outside", undefined])("with the virtual environment %s", (place) => {
    it.each([LISTED, HOOK])("imports an editable package from the checkout", async (files) => {
      expect(await outputs(installed(place, files).top, "HEAD", IMPORT)).toEqual(OWN);
    });

    it("refuses an installed copy of the project", async () => {
      expect(await outputs(installed(place, COPIED).top, "HEAD", IMPORT)).toEqual(
        refusal(/notes-1 is a copy.*--build/),
      );
    });
  });

  it("runs the scripts of a virtual environment, and lets no build change the user's", async () => {
    const { top, venv } = installed("outside", LISTED);
    script(`${venv}/bin/notes`, `#!${venv}/bin/python3 -B\nimport notes`);
    vi.stubEnv("VIRTUAL_ENV", venv);
    expect(await outputs(top, "HEAD", "notes", 'rm "$VIRTUAL_ENV/bin/activate"')).toEqual(OWN);
    expect(fs.existsSync(`${venv}/bin/activate`)).toBe(true);
  });

  it("refuses other requirements, unless a build installs them", async () => {
    const { top, history } = installed("project/.venv", LISTED);
    history.write({ "requirements.txt": "a==2" });
    expect(await outputs(top, "HEAD", IMPORT)).toEqual(refusal(/requirements.txt declares other.*--build/));
    expect(await outputs(top, "HEAD", IMPORT, "true")).toEqual(OWN);
  });

  const BUMPED = (top) => ({ ...LISTED(top), "my_dep-2.0.dist-info/METADATA": "" });
  function bumped(place, file, text) {
    const { top, history } = installed(place, BUMPED);
    history.commit("Declare", { [file]: text.replace("#", "1") });
    history.write({ [file]: text.replace("#", "2") });
    return top;
  }

  it.each([
    ["requirements/base.txt", "My.Dep[fast] == #.0"],
    ["constraints.in", "my-dep>=#"],
    ["setup.py", 'setup(install_requires=["my-dep~=#.0"])'],
    ["setup.cfg", "install_requires =\n  my_dep >= #"],
    ["pyproject.toml", '[tool.poetry.dependencies]\nmy-dep = "^#.0"'],
    ["pylock.toml", 'name = "my-dep"\nversion = "#.0"'],
    ["Makefile", "\tpip install my-dep==#.0"],
    ["deps", "my-dep @ git+https://example.invalid/a@v#"],
    ["wheels/my_dep-2.0-py3-none-any.whl", "\0#"],
  ])("refuses another version of an installed package in %s", async (file, text) => {
    expect(await outputs(bumped("project/.venv", file, text), "HEAD", IMPORT)).toEqual(
      refusal(`${file} declares other.*--build`),
    );
  });

  it("refuses another range of versions without a virtual environment", async () => {
    expect(await outputs(bumped(undefined, "requirements.txt", "my-dep>=#"), "HEAD", IMPORT)).toEqual(
      refusal(/requirements.txt declares other.*virtual environment.*--build/),
    );
  });

  it.each([
    ["requirements.txt", "my-dep>=3", refusal(/declares my-dep>=3, but version 2.0 is installed/)],
    ["uv.lock", 'name = "my-dep"\nversion = "2.1"', refusal(/declares my-dep==2.1, but version 2.0/)],
    ["requirements.txt", 'my-dep>=2\nmy-dep==1; python_version < "3"', OWN],
    ["docs/requirements.txt", "my-dep==1", OWN],
  ])("compares the virtual environment with a %s that both sides have: %j", async (file, text, expected) => {
    expect(await outputs(bumped("project/.venv", file, text), "HEAD", IMPORT)).toEqual(expected);
  });

  it.each([
    ["README.md", "pip install my-dep==#.0"],
    ["src/count.py", "my_dep = #\nif my_dep == #: pass"],
    ["docs/packages.txt", "not-installed==#.0"],
  ])("accepts a change of %s that names no version of an installed package", async (file, text) => {
    expect(await outputs(bumped("project/.venv", file, text), "HEAD", IMPORT)).toEqual(OWN);
  });

  describe.each(["project/.venv", undefined])("after a build, with the virtual environment %s", (place) => {
    it.each(["==", "~=", "<="])(
      "refuses the version that only the other side allows with %s",
      async (sign) => {
        expect(await outputs(bumped(place, "deps.txt", `my-dep${sign}#.0`), "HEAD", IMPORT, "true")).toEqual(
          refusal(/deps.txt declares my-dep.=1.0, but version 2.0 is installed.*--build/),
        );
      },
    );

    it.each(["old", "new"])("refuses a copy of the %s code whose origin is not recorded", async (word) => {
      const { top } = installed(place, () => ({ "notes.py": `print('${word}')` }));
      expect(await outputs(top, "HEAD", IMPORT, "true")).toEqual(refusal(/notes.py is a copy.*--build/));
    });
  });

  it.each([
    ["deps.txt", "my-dep==2.0rc#"],
    ["deps.txt", 'my-dep==#.0; python_version > "3"'],
    ["deps.txt", 'my-dep==1.0; python_version > "3.#"'],
    ["deps.txt", "my-dep @ git+https://example.invalid/a@v#"],
    ["deps.txt", "git+ssh://git@example.invalid/my-dep.git@v#"],
    ["deps.txt", "https://example.invalid/#/my_dep-2.0-py3-none-any.whl"],
    ["uv.lock", 'name = "my-dep"\nversion = "2.0"\nsource = { git = "https://example.invalid/a?rev=#" }'],
  ])("names the package that a build has left the same, although %s has %j", async (file, text) => {
    const top = bumped("project/.venv", file, text);
    expect(await outputs(top, "HEAD", IMPORT, "true")).toEqual([...OWN, "Python package my-dep"]);
    const build = `cp ${file} $(echo .venv/lib/*/site-packages/my_dep-*)/direct_url.json`;
    expect(await outputs(top, "HEAD", IMPORT, build)).toEqual(OWN);
  });

  it.each([
    ["git+ssh://git@example.invalid/team/repo.git@v#", "ssh://git@example.invalid/team/repo.git"],
    ["https://example.invalid/repo/archive/v#.zip", "https://example.invalid/repo/archive/v2.zip"],
  ])("recognizes the package of the bare URL %s by its origin", async (text, url) => {
    const top = bumped("project/.venv", "deps.txt", text);
    const [info] = fs.readdirSync(top, { recursive: true }).filter((name) => /my_dep-[^/]*$/.test(name));
    fs.writeFileSync(join(top, info, "direct_url.json"), JSON.stringify({ url }));
    expect(await outputs(top, "HEAD", IMPORT)).toEqual(refusal("deps.txt declares other.*--build"));
    expect(await outputs(top, "HEAD", IMPORT, "true")).toEqual([...OWN, "Python package my-dep"]);
  });

  it("accepts a build that installs the code and the versions of each side", async () => {
    const top = bumped("project/.venv", "deps.txt", "my-dep==#.0");
    const build = `s=$(echo .venv/lib/*/site-packages); cp src/notes.py $s; rm -r $s/my_dep-*; mkdir $s/my_dep-$(cut -d= -f3 deps.txt).dist-info`;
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
    const [first] = await outputs(made.top, "HEAD", "node -r lib -e 0");
    expect(first).toMatch(/^old$|has used .*lib\/index\.js of your working tree/);
  });

  it.each(["lib", ".pnpm/file+lib/node_modules/lib", ".store/lib-file-1/package"])(
    "is not taken from a copy in %s that nothing declares",
    async (place) => {
      const { top } = changed({}, LIB);
      fs.cpSync(join(top, "lib"), join(top, "node_modules", place), { recursive: true });
      if (place !== "lib") link(place, join(top, "node_modules/lib"));
      expect(await outputs(top, "HEAD", "node -r lib -e 0")).toEqual(
        OWN.map(() => expect.stringContaining("Cannot find module")),
      );
    },
  );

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

it("refuses a process that computes a path into the working tree", async () => {
  const { top, home, history } = project();
  history.commit("Begin", { "serve.sh": "sleep 2" });
  history.write({ "serve.sh": "sleep 2; true" });
  expect(await outputs(top, "HEAD", `sh ${home}/$(echo project)/serve.sh`)).toEqual([
    expect.stringContaining(`have used ${top}/serve.sh`),
  ]);
});

it("refuses a build that computes a path into the working tree, but not a tool that only the working tree has", async () => {
  const { top, home, history } = project();
  history.commit("Begin", { "src/word": "old" });
  history.write({
    "src/word": "new",
    "build.cjs": 'require("fs").cpSync(process.argv[2], "out", { recursive: true })',
  });
  const build = (from) => `node ${home}/$(echo project)/build.cjs ${from}`;
  expect(await outputs(top, "HEAD", "cat out/word", build("src"))).toEqual(OWN);
  expect(await outputs(top, "HEAD", "cat out/word", build(`${home}/$(echo project)/src`))).toEqual(
    refusal(`build has used ${top}/src`),
  );
});

describe("a shell command of a build that computes a path into the working tree", {
  timeout: 120_000,
}, () => {
  const commandLine = new CommandLine();
  afterAll(() => commandLine.close());
  const COPY = 'cat "$OUTSIDE"/project/*.part >server.cjs; cat server.cjs >>"$OUTSIDE/built"';
  const part = (word) =>
    `require("node:http").createServer((_, r) => r.end(crypto.randomUUID())).listen(80); // ${word}\n`;

  /** `where` is the place of the build's command. */
  async function against(where, edits, mayMount = true) {
    const { top, home, history } = project();
    history.commit("Begin", {
      [CONFIG]: `import { defineConfig, defineSystem } from "faultline";
export default defineConfig({ systems: [defineSystem({
  name: "own",
  defaults: { place: "simulated", nodes: 1, duration: 1, rate: 10, faults: [] },
  ports: [80],
  ${where === "definition" ? `build: ${JSON.stringify(["sh", "-c", COPY])},` : ""}
  clients: { "unique-ids": ({ http }) => ({ generate: () => http.get("/") }) },
  program: () => ({ command: ["node", "server.cjs"] }),
})] });`,
      "suite.yaml": "name: s\nmatrices: [{ name: m, seeds: 1 }]",
      ".gitignore": "server.cjs",
      "main.part": part("old"),
    });
    history.write(edits);
    if (!mayMount) script(join(home, "bin/unshare"), "#!/bin/sh\nexit 1");
    const env = { OUTSIDE: home, PATH: `${home}/bin:${process.env.PATH}` };
    const flags = where === "flag" ? ["--build", COPY] : [];
    const words = ["suite", "--jobs=1", "--trials=1", "--against=HEAD", ...flags];
    const { out, err } = await commandLine.run(words, { cwd: top, env });
    return { built: fs.readFileSync(join(home, "built"), "utf8"), said: (out + err).replace(/\s+/g, " ") };
  }

  it.each(["flag", "definition"])("of the %s gets the checkout's content", async (where) => {
    const { built, said } = await against(where, { "main.part": part("new"), "README.md": "" });
    expect([built.includes("old"), built.includes("new")], said).toEqual([true, true]);
    expect(said).not.toContain("computes");
  });

  it.each([
    ["flag", "added.part", true],
    ["flag", "main.part", false],
    ["definition", "main.part", false],
  ])("of the %s is not checked for %s, if mounts are allowed: %s", async (where, name, mayMount) => {
    const { said } = await against(where, { [name]: name === "main.part" ? part("new") : "0;" }, mayMount);
    expect(said).toMatch(new RegExp(`whether the build .* ${name} .*computes`));
  });
});

it("refuses a package of the working tree that the commit has in another version", async () => {
  const { top, home, history } = project();
  history.commit("Begin", { ".gitignore": "node_modules" });
  history.commit("Change", { changed: "" });
  history.write({ "node_modules/a/index.js": "1", "node_modules/b/index.js": "1" });
  const line = (name) => `tail -f ${home}/$(echo project)/node_modules/${name}/index.js & sleep 2`;
  const build = "echo 2 >node_modules/a/index.js";
  expect(await outputs(top, "HEAD~1", line("b"), build)).toEqual(["1", "1"]);
  expect(await outputs(top, "HEAD~1", line("a"), build)).toEqual(refusal("have used .*node_modules/a/"));
});

describe("an interpreter that computes a path into the working tree", { timeout: 120_000 }, () => {
  const commandLine = new CommandLine();
  afterAll(() => commandLine.close());
  const TREE = 'process.env.OUTSIDE + "/project/';

  it.each([
    ["start.cjs", `require(${TREE}lib.cjs")`, "lib.cjs"],
    ["start.mjs", `await import(${TREE}lib.mjs")`, "lib.mjs"],
    [
      "start.py",
      'import os, sys; sys.path.insert(0, os.environ["OUTSIDE"] + "/project"); import lib',
      "lib.py",
    ],
  ])("is refused on real processes: %s", async (start, line, library) => {
    const { top, home, history } = project();
    const [interpreter, serving] = start.endsWith(".py")
      ? ["python3", 'import socket, time; server = socket.create_server(("", 8470)); time.sleep(600)']
      : ["node", 'import("node:net").then((net) => net.createServer().listen(8470))'];
    history.commit("Begin", {
      [CONFIG]: `import { defineConfig, defineSystem } from "faultline";
export default defineConfig({ systems: [defineSystem({
  name: "own",
  defaults: { place: "processes", workload: "none", nodes: 1, duration: 1, faults: [] },
  ports: [8470],
  clients: { counter: () => ({ add: async () => {}, read: async () => 0 }) },
  program: () => ({ command: ["${interpreter}", "${start}"], env: { PYTHONPATH: "x", NODE_OPTIONS: "", OUTSIDE: process.env.OUTSIDE } }),
})] });`,
      "suite.yaml": "name: s\nmatrices: [{ name: m, seeds: 1 }]",
      ".gitignore": "__pycache__",
      [start]: `${line}\n${serving}`,
      [library]: "1",
    });
    history.write({ [library]: "2" });
    // Python then reads the compiled module in place of the source.
    if (interpreter === "python3") execFileSync("python3", ["-m", "py_compile", join(top, library)]);
    const words = ["suite", "--jobs=1", "--trials=1", "--against=HEAD"];
    const { code, err } = await commandLine.run(words, { cwd: top, env: { OUTSIDE: home } });
    expect([code, err.replace(/\s+/g, " ")]).toEqual([
      254,
      expect.stringContaining(`used ${top}/${library} of`),
    ]);
  });
});

describe("suite --against", { timeout: 120_000 }, () => {
  const commandLine = new CommandLine();
  afterAll(() => commandLine.close());
  const SERVER = `require("node:http").createServer((_, response) => response.end("0")).listen(80);`;

  async function against(main, read = "0", start = "") {
    const { top, home, history } = project();
    fs.writeFileSync(join(home, "installed.cjs"), SERVER);
    link(top, join(home, "alias"));
    history.commit("Begin", {
      "value.mjs": "1",
      [CONFIG]: `import { defineConfig, defineSystem } from "faultline";
import { execSync } from "node:child_process";
import { readFileSync } from "node:fs";
const { OUTSIDE } = process.env;
${start}
export default defineConfig({ systems: [defineSystem({
  name: "own",
  defaults: { place: "simulated", nodes: 1, duration: 1, rate: 5, faults: [] },
  ports: [80],
  clients: { counter: ({ http }) => ({ add: () => http.get("/"), read: async () => (${read}, http.get("/")) }) },
  program: () => ({ command: ["node", ${main}] }),
})] });`,
      "suite.yaml": "name: s\nmatrices: [{ name: m, seeds: 1 }]",
      "server.cjs": SERVER,
      "start.cjs": `require(${JSON.stringify(home)} + "/project/server.cjs");`,
    });
    history.write({ "server.cjs": `${SERVER} // changed`, "value.mjs": "2" });
    const words = ["suite", "--jobs=1", "--trials=1", "--against=HEAD"];
    return commandLine.run(words, { cwd: top, env: { OUTSIDE: home } });
  }

  it.each([
    ['process.env.OUTSIDE + "/installed.cjs"', /in server.cjs, but nothing builds .*installed.cjs.*--build/s],
    ['"start.cjs"', /have used .*project\/server.cjs of your working tree/s],
  ])("gives no verdict on %s", async (main, reason) => {
    const { code, err } = await against(main);
    expect([code, err.replace(/\s+/g, " ")]).toEqual([254, expect.stringMatching(reason)]);
  });

  it.each([
    ['await import(OUTSIDE + "/project/value.mjs")', ""],
    ['readFileSync(OUTSIDE + "/alias/value.mjs")', ""],
    ["0", 'execSync("cat value.mjs", { cwd: OUTSIDE + "/project" })'],
  ])("gives no verdict if a client evaluates %s, and the config '%s'", async (read, start) => {
    const { code, err } = await against('"server.cjs"', read, start);
    expect([code, err.replace(/\s+/g, " ")]).toEqual([
      254,
      expect.stringMatching(/used \S*project\/\S* of your/),
    ]);
  });
});

describe("another program that briefly reads the working tree by a path that it computes", {
  timeout: 120_000,
}, () => {
  const commandLine = new CommandLine();
  afterAll(() => commandLine.close());

  it.each(["project", "directory"])("gets the checkout's content, if it works in the %s", async (worksIn) => {
    const { top, home, history } = project();
    const serving = `exec node -e 'require("net").createServer().listen(8470)'`;
    const script = `cd "$OUTSIDE"; cat project/*.txt >>read; ${serving}`;
    history.commit("Begin", {
      [CONFIG]: `import { defineConfig, defineSystem } from "faultline";
export default defineConfig({ systems: [defineSystem({
  name: "own",
  defaults: { place: "processes", workload: "none", nodes: 1, duration: 1, faults: [] },
  ports: [8470],
  clients: { counter: () => ({ add: async () => {}, read: async () => 0 }) },
  program: () => ({ command: ["sh", "-c", ${JSON.stringify(script)}], worksIn: "${worksIn}", env: { OUTSIDE: process.env.OUTSIDE } }),
})] });`,
      "suite.yaml": "name: s\nmatrices: [{ name: m, seeds: 1 }]",
      "a version.txt": "old\n",
    });
    history.write({ "a version.txt": "new\n", "added.txt": "added\n" });
    const words = ["suite", "--jobs=1", "--trials=1", "--against=HEAD"];
    await commandLine.run(words, { cwd: top, env: { OUTSIDE: home } });
    const lines = fs.readFileSync(join(home, "read"), "utf8").trim().split("\n");
    expect(new Set(lines)).toEqual(new Set(["old", "new", "added"]));
  });
});
