/** The packed package is small and complete. */
import { execFileSync, spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, normalize } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { BUILT_FILES, CHUNKED_PROGRAMS, STANDALONE_PROGRAMS } from "../../cluster/installation.ts";
import { SOURCE, sourceFiles } from "../../cluster/simulator/linux/supervisor/binaries.ts";
import { version } from "../../core/version.ts";
import manifest from "../../package.json" with { type: "json" };
import lock from "../../package-lock.json" with { type: "json" };
import { deadLinks } from "../docs/testing/links.ts";
import { pages, root } from "../docs/testing/pages.ts";
import { faultline } from "../testing/command-line.ts";
import { install, TSC, tarball } from "../testing/installation.ts";

const project = { home: "", main: "" };
beforeAll(() => {
  project.home = mkdtempSync(join(tmpdir(), "faultline-package-"));
  project.main = install(project.home, ["fast-check"]);
  return () => rmSync(project.home, { recursive: true });
});

/** The compiler's errors. */
function typeCheck(include: readonly string[]): string {
  const compilerOptions = {
    target: "es2023",
    module: "nodenext",
    types: ["node"],
    strict: true,
    noEmit: true,
    allowImportingTsExtensions: true,
  };
  writeFileSync(join(project.home, "tsconfig.json"), JSON.stringify({ compilerOptions, include }));
  const { stdout, stderr } = spawnSync(TSC, { cwd: project.home, encoding: "utf8" });
  return stdout + stderr;
}

describe("the package", () => {
  const programs = [...CHUNKED_PROGRAMS, ...STANDALONE_PROGRAMS].map((path) => `dist/${path}.js`);
  const unpacked = (path: string): string => join(project.home, "node_modules/faultline", path);
  const builtFilesIn = (archive: string): string[] =>
    execFileSync("tar", ["-tzf", archive], { encoding: "utf8" })
      .split("\n")
      .flatMap((path) => /^package\/(dist\/.+)/.exec(path)?.[1] ?? [])
      .sort();

  it("is smaller than 7 MB", () => {
    expect(statSync(tarball(project.home)).size).toBeLessThan(7_000_000);
  });

  it("is installed with at most 140 packages and 90 MB, at the versions of the lock file", () => {
    const libraries = Object.entries(lock.packages)
      .filter(
        ([path, { dev, devOptional, link }]) =>
          path.includes("node_modules/") && !dev && !devOptional && !link,
      )
      .map(([path]) => join(root, path))
      // Some are binaries of other platforms.
      .filter(existsSync);
    const packages = [unpacked(""), ...libraries];
    const usage = execFileSync("du", ["-skc", ...packages], { encoding: "utf8" });
    expect(packages.length).toBeLessThanOrEqual(140);
    expect(Number(/(\d+)\s+total/.exec(usage)![1]) * 1024).toBeLessThanOrEqual(90_000_000);
  });

  it("has every file that Faultline reads from its installation", () => {
    const needed = [
      ...programs,
      ...BUILT_FILES.map((path) => `dist/${path}`),
      ...Object.values(manifest.exports).flatMap((conditions) => Object.values(conditions)),
      ...Object.values(manifest.bin),
      ...sourceFiles().map((name) => `dist/${SOURCE}/${name}`),
      ...["dist/agent", "dist/supervisor", "examples/cluster", "schemas"].flatMap((folder) =>
        readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
          .filter((path) => !/^(store|node_modules)\b/.test(path))
          .map((path) => `${folder}/${path}`),
      ),
      ...readdirSync(join(root, "examples")).flatMap((name) =>
        name.startsWith("starter-") ? `examples/${name}` : [],
      ),
    ];
    expect(needed.filter((path) => !existsSync(unpacked(path)))).toEqual([]);
  });

  it("has the modules that its programs import, and no second copy of the code", () => {
    const loaded = new Set(programs);
    for (const file of loaded)
      for (const [, path = ""] of readFileSync(unpacked(file), "utf8").matchAll(
        /(?:^import |^(?:import|export|\}).* from |\bimport\()"(\.[^"]+\.js)"/gm,
      ))
        loaded.add(normalize(join(dirname(file), path)));
    const packed = builtFilesIn(tarball(project.home)).filter((path) =>
      /^dist\/(?!agent\/).*\.js$/.test(path),
    );
    expect(packed).toEqual([...loaded].sort());
  });

  it("has the same built files when init packs it from a clone", async () => {
    const home = join(project.home, "initialized");
    mkdirSync(home);
    expect(await faultline(["init", "simulated"], home)).toMatchObject({ status: 0 });
    const copy = join(home, `.faultline/faultline-${version}.tgz`);
    expect(builtFilesIn(copy)).toEqual(builtFilesIn(tarball(project.home)));
  });
});

describe("types", () => {
  it("of plans are whole in a program that imports only faultline/fast-check", () => {
    writeFileSync(
      join(project.home, "property.ts"),
      `import { arbitraryPlan } from "faultline/fast-check";
       arbitraryPlan({ raftkv: { tickMs: 50 } }).map((plan): number => plan.etcd.heartbeatMs);
       arbitraryPlan({ raftkv: { tickMs: "slow" } });`,
    );
    expect(typeCheck(["property.ts"])).toMatch(/^property\.ts\(3,\d+\): error TS2322[^\n]*\n$/);
  });
});

it("no version of a user's library blocks the install", () => {
  for (const [name, range] of Object.entries(manifest.peerDependencies))
    expect([name, range, manifest.peerDependenciesMeta[name]]).toEqual([name, "*", { optional: true }]);
});

it("every link of the manual resolves", () => {
  const folder = join(project.home, "node_modules/faultline");
  const dead = pages.flatMap((page) => deadLinks(folder, page).map((link) => ({ page, ...link })));
  expect(dead).toEqual([]);
});

it.each([
  ["bullmq", "5.81.6", "worker --queue redis://127.0.0.1:1"],
  ["pg", "7.18.2", "run --system postgres"],
])("%s %s is refused in one line when it is used", async (name, version, line) => {
  const folder = join(project.home, "node_modules", name);
  mkdirSync(folder);
  writeFileSync(join(folder, "package.json"), JSON.stringify({ name, version, main: "index.js" }));
  writeFileSync(join(folder, "index.js"), "");
  expect(await faultline(line.split(" "), project.home, project.main)).toMatchObject({
    status: 254,
    stderr: expect.stringMatching(`^faultline: ${name} ${version} is installed.*npm install ${name}@.*\n$`),
  });
});
