/** What was written for a release compiles against the packed package, whose types are not those of the sources. */
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { deadLinks } from "../docs/testing/links.ts";
import { pages, pointers } from "../docs/testing/pages.ts";
import { faultline } from "./testing/command-line.ts";
import { TSC } from "./testing/installation.ts";
import { installed } from "./testing/package.ts";
import { releases, surfaces } from "./testing/surface.ts";

const project = installed(["fast-check"]);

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

describe("types", () => {
  it("of every program and project are right", () => {
    expect(typeCheck(releases.map((release) => `${project.open(release).path}/**/*`))).toBe("");
  });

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

it("every export is there", () => {
  const entries = [...new Set(surfaces.flatMap(({ exports }) => Object.keys(exports)))];
  const kinds = project
    .open("0.1.0/programs")
    .evaluate(`Object.fromEntries(await Promise.all(${JSON.stringify(entries)}.map(async (entry) =>
    [entry, Object.fromEntries(Object.entries(await import(entry)).map(([name, value]) => [name, typeof value]))])))`);
  for (const { exports } of surfaces) expect(kinds).toMatchObject(exports);
});

it("every link of the manual resolves", () => {
  const folder = join(project.home, "node_modules/faultline");
  const dead = [...pages, ...pointers].flatMap((page) =>
    deadLinks(folder, page).map((link) => ({ page, ...link })),
  );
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
