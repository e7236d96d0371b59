/** Runs the bench that the first argument names. Each file in a folder of bench/ is one, except those in shared/. */
import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";

const sources = globSync("*/*.ts", { cwd: new URL("../../bench/", import.meta.url), exclude: ["shared/*"] });
const benches = new Map(sources.map((path) => [basename(path, ".ts"), path.replace(/ts$/, "js")]));

const [name = "", ...rest] = process.argv.slice(2);
const path = benches.get(name);
if (path !== undefined) {
  const file = fileURLToPath(new URL(path, import.meta.url));
  process.exitCode = spawnSync(process.execPath, [file, ...rest], { stdio: "inherit" }).status ?? 255;
} else {
  console.error(
    `usage: npm run bench -- NAME [ARGUMENT...]\nnames: ${[...benches.keys()].sort().join(", ")}`,
  );
  process.exitCode = 254;
}
