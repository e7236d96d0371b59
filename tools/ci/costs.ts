/** The table of what CI can run, and of what each part costs on two cores. */
import { readdirSync } from "node:fs";
import { join, sep } from "node:path";

export const TABLE = ".ci/costs.tsv";
const HEADER = "check\ttier\tcpu\twall\tneeds\tsees";
const NONE = "-";
export const FOLDERS: readonly string[] = [
  "checkers",
  "cluster",
  "core",
  "protocols",
  "tests",
  "nemesis",
  "reports",
  "src",
  "systems",
  "tools/ci",
  "workloads",
];

/** The checks that are commands in `.ci/run`. Each other check is a file of system tests. */
export const STEPS: readonly string[] = ["lint", "slow", "types", "unit", "zoo"];
/** What `.ci/install` fetches for the files that need it. The gate has no such file. */
export const DOWNLOADS: readonly string[] = [
  "compose",
  "daemons",
  "emulators",
  "etcd35",
  "etcdnew",
  "firefox",
  "gallery",
  "gopath",
  "managers",
  "kubelet",
  "kubernetes",
  "raftlibraries",
];
/** Besides those, a file may need idle cores, because it measures time. */
const NEEDS = [...DOWNLOADS, "idle"];

export interface Check {
  readonly name: string;
  readonly tier: "gate" | "full";
  readonly cpuSeconds: number;
  readonly wallSeconds: number;
  readonly needs: readonly string[];
  /** The folders and files that it tests, besides its own folder. */
  readonly sees?: readonly string[];
}

export function parseCosts(text: string): Check[] {
  const [, ...rows] = text.trim().split(/\r?\n/);
  return rows.filter((row) => row.trim() !== "").map(parseRow);
}

function parseRow(row: string): Check {
  const [name = "", tier, cpu, wall, listed = NONE, folders, ...rest] = row.trim().split(/\s+/);
  const needs = listed === NONE ? [] : listed.split(",");
  const wrong = (rule: string): Error => new Error(`${TABLE}: ${name}: ${rule}`);
  if (tier !== "gate" && tier !== "full") throw wrong("the tier must be gate or full");
  if (!/^\d+ \d+$/.test(`${cpu} ${wall}`)) throw wrong("cpu and wall must be whole seconds");
  if (!needs.every((need) => NEEDS.includes(need))) throw wrong(`it can need only ${NEEDS.join(", ")}`);
  if (folders === NONE || rest.length > 0)
    throw wrong("only sees may follow needs, as paths with commas between them");
  return {
    name,
    tier,
    cpuSeconds: Number(cpu),
    wallSeconds: Number(wall),
    needs,
    ...(folders && { sees: folders.split(",") }),
  };
}

export function formatCosts(checks: readonly Check[]): string {
  const rows = checks.map(({ name, tier, cpuSeconds, wallSeconds, needs, sees }) =>
    [name, tier, cpuSeconds, wallSeconds, needs.join(",") || NONE, sees].join("\t").trimEnd(),
  );
  return `${[HEADER, ...rows.sort()].join("\n")}\n`;
}

/** The names of the checks that the repository at `root` has, whatever the table says. */
export function checksIn(root: string): string[] {
  const files = FOLDERS.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .filter((path) => /\.(simulated|real)\.test\.ts$/.test(path))
      .map((path) => `${folder}/${path.replaceAll(sep, "/")}`),
  );
  return [...STEPS, ...files].sort();
}

/** The check's row. One that has none yet belongs to the full tier. */
export function rowOf(name: string, table: readonly Check[]): Check {
  const row = table.find((check) => check.name === name);
  return row ?? { name, tier: "full", cpuSeconds: 0, wallSeconds: 0, needs: [] };
}

/** Where a check runs: as a step, or in that project of vitest.system.config.ts. */
export function laneOf({ name, needs }: Check): "step" | "timed" | "real" | "simulated" {
  if (STEPS.includes(name)) return "step";
  if (needs.includes("idle")) return "timed";
  return name.endsWith(".real.test.ts") ? "real" : "simulated";
}
