/** The built-in systems that are described as a user's would be. */
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, describe, expect, it, vi } from "vitest";
import { systemTest } from "../core/testing/thorough.ts";
import { UsageError } from "../core/usage-error.ts";
import { DEFINITE } from "../systems/redis/errors.ts";
import { ERRORS } from "../systems/zookeeper/client/errors.ts";
import { section } from "../tests/docs/testing/pages.ts";
import { projectOf } from "./project/config.ts";
import { loadProject } from "./project/load.ts";
import { builtins, systemOf } from "./registry.ts";
import { assemble } from "./run/assemble.ts";
import { resolve } from "./run/resolve.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
const read = (path) => readFileSync(join(root, path), "utf8");
const NAMES = ["redis", "zookeeper", "postgres", "mariadb"];
const FOLDERS = [...NAMES, "sql"].map((name) => `systems/${name}/`);

/** What a file imports or exports from others: the file or package, the names there, and whether only types. */
function linksOf(path, keyword) {
  const pattern = new RegExp(`^${keyword} (type )?(?:(\\{[^}]*\\}|[^;"=]*?) from )?"([^"]+)";`, "gm");
  return [...read(path).matchAll(pattern)].map(([, type, list = "", from]) => ({
    target: from.startsWith(".") ? join(dirname(path), from) : from,
    names: list.startsWith("{")
      ? [...list.matchAll(/[{,]\s*(?:type )?(\w+)/g)].map(([, name]) => name)
      : ["*"],
    onlyTypes: type !== undefined,
  }));
}

/** As "file name"; "file *" where all of a file is public. */
const exported = new Set(
  ["src/index.ts", "checkers/index.ts"]
    .flatMap((index) => linksOf(index, "export"))
    .flatMap(({ target, names }) => names.map((name) => `${target} ${name}`)),
);

it.each(FOLDERS)("%s uses only what the package exports, and loads no driver with it", (folder) => {
  const files = readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
    .map(({ parentPath, name }) => relative(root, join(parentPath, name)))
    .filter((path) => path.endsWith(".ts") && !/\.test\.ts$|\/testing\//.test(path));
  const links = files.flatMap((path) =>
    linksOf(path, "(?:import|export)").map((link) => ({ path, ...link })),
  );
  expect(links.length).toBeGreaterThan(0);
  const forbidden = links.flatMap(({ path, target, names, onlyTypes }) => {
    if (!target.endsWith(".ts")) return onlyTypes || /^(node:|zod$)/.test(target) ? [] : `${path}: ${target}`;
    // This file is only the call of a library that any system could make.
    if (target === "core/runtime/text.ts") return [];
    if (FOLDERS.some((own) => target.startsWith(own)) || exported.has(`${target} *`)) return [];
    return names
      .filter((name) => !exported.has(`${target} ${name}`))
      .map((name) => `${path}: ${name} of ${target}`);
  });
  expect(forbidden).toEqual([]);
});

describe("a project's own system", () => {
  const own = (name) => ({ name, node() {}, clients: { set: () => ({ add() {}, read: () => [] }) } });

  it.each(NAMES)("takes the place of the built-in %s, which builtin: still names", async (system) => {
    const project = projectOf({ systems: [own("first"), own(system)] }, "config");
    expect(project.systems.filter(({ name }) => name === system)).toHaveLength(1);
    expect(resolve({ system }, project)).toMatchObject({ place: "simulated", workload: "set", [system]: {} });
    expect(systemOf({}, await loadProject({ systemFile: `builtin:${system}` }))).toBe(systemOf({ system }));
  });

  it.each(["raftkv", "etcd"])("cannot be named %s, whose options every plan has", (name) => {
    expect(() => projectOf({ systems: [own(name)] }, "config")).toThrow(`there is a system ${name} already`);
  });
});

describe("a plan that cannot be run", () => {
  afterEach(() => vi.unstubAllEnvs());
  const refusal = (plan) => () => assemble(resolve({ faults: [], ...plan }), builtins);

  // Elsewhere than on Linux, the backend is refused first.
  systemTest.each([
    ["redis", /(apt-get install|Debian calls) redis-server/],
    ["zookeeper", /(apt-get install|Debian calls) zookeeper/],
  ])("says how to install %s", (system, remedy) => {
    vi.stubEnv("PATH", "/nowhere");
    expect(refusal({ system })).toThrow(UsageError);
    expect(refusal({ system })).toThrow(remedy);
  });

  systemTest("says what the home of zookeeper lacks", () => {
    expect(refusal({ system: "zookeeper", zookeeper: { home: "/nowhere" } })).toThrow("has no directory lib");
  });

  it.each([
    [{ system: "redis", redis: { topology: "sentinel" } }, "add --nodes 3"],
    [{ system: "redis", nodes: 3, redis: { topology: "single" } }, "add --nodes 1"],
    [{ system: "redis", nodes: 3, redis: { wait: 3 } }, "more than the 2 replicas"],
    [{ system: "redis", timeout: 1, redis: { pauses: 0.1 } }, "add --timeout 4s"],
  ])("names the remedy: %j", (plan, remedy) => {
    expect(refusal(plan)).toThrow(remedy);
  });
});

it.each([
  ["Redis", DEFINITE],
  ["ZooKeeper", [...ERRORS.values()].filter(([, definite]) => definite).map(([name]) => name)],
])("docs/databases/sql.md has the definite errors of %s", (system, definite) => {
  const lines = section(read("docs/databases/sql.md"), "Definite errors").split("\n");
  const text = lines.find((line) => line.startsWith(`**${system}.**`)) ?? "";
  expect(text.match(/(?<=`)[A-Z]+(?=`)/g)).toEqual(definite);
});
