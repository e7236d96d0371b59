/** The package as users get it. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { version } from "../../core/version.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

export const TSC = join(root, "node_modules/.bin/tsc");

/** The tarball of `npm pack`. Packing takes ten seconds, so `.ci/run` does it once, and names the file in PACKED. */
export function tarball(home: string): string {
  if (process.env.PACKED !== undefined) return process.env.PACKED;
  const pack = ["pack", "--ignore-scripts", "--silent", "--pack-destination", home];
  const file = join(home, `faultline-${version}.tgz`);
  if (!existsSync(file)) execFileSync("npm", pack, { cwd: root });
  return file;
}

/**
 * Unpacks `npm pack`'s tarball into the project at `home`, and returns the path of its command. The package's
 * dependencies and `others` are linked from this repository; its other development dependencies cannot be reached.
 */
export function install(home: string, others: readonly string[]): string {
  const target = join(home, "node_modules/faultline");
  mkdirSync(target, { recursive: true });
  execFileSync("tar", ["-xzf", tarball(home), "-C", target, "--strip-components=1"]);
  const { dependencies, bin } = JSON.parse(readFileSync(join(target, "package.json"), "utf8"));
  for (const name of [...Object.keys(dependencies), ...others]) {
    const link = join(home, "node_modules", name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(root, "node_modules", name), link);
  }
  writeFileSync(join(home, "package.json"), '{ "type": "module" }');
  return join(target, bin.faultline);
}
