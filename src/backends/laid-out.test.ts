import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { folderWith } from "../../cluster/services/start/testing/folder.ts";
import { defineSystem } from "../../systems/define.ts";
import { projectOf } from "../project/config.ts";
import { resolve } from "../run/resolve.ts";
import { build } from "./build.ts";

const home = folderWith({
  "built.yaml": { services: { a: { build: "." }, b: { build: "." } } },
  "pulled.yaml": { services: { a: { image: "redis" } } },
  Dockerfile: 'FROM node\nCOPY . .\nCMD ["node", "kv.js"]',
  "project/source": "1",
});

function planOf(file: string, place?: string) {
  const clients = { register: () => ({ read: () => null, write() {} }) };
  const project = projectOf(
    { systems: [defineSystem({ name: "kv", compose: join(home, file), clients })] },
    "test",
  );
  return resolve({ system: "kv", ...(place ? { place } : { faults: [] }) }, project);
}

it("leaves Docker the default of a Compose file, which gives the number of nodes", () => {
  expect(planOf("built.yaml")).toMatchObject({ place: "docker", nodes: 2 });
  expect(planOf("built.yaml", "simulated")).toMatchObject({ place: "simulated", nodes: 2 });
  expect(() => planOf("pulled.yaml", "simulated")).toThrow(/not built from the project; use --place docker/);
});

it("builds again only after a change, and reports a failure", () => {
  vi.stubEnv("XDG_CACHE_HOME", join(home, "cache"));
  const project = join(home, "project");
  const copy = 'fs.appendFileSync("output", fs.readFileSync("source"))';
  const outputAfterBuild = (): string => {
    build([process.execPath, "-e", copy], project);
    return readFileSync(join(project, "output"), "utf8");
  };
  expect([outputAfterBuild(), outputAfterBuild()]).toEqual(["1", "1"]);
  writeFileSync(join(project, "source"), "22");
  expect(outputAfterBuild()).toBe("122");
  expect(() => build([process.execPath, "-e", "throw 6 * 7"], project)).toThrow(/the build failed.*42/s);
  vi.unstubAllEnvs();
});
