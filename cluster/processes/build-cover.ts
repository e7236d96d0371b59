/**
 * Keeps the build of a checkout from reading the changed files of the user's working tree. No hook sees a program such as
 * `cp` do so, by a path that a shell has computed.
 */
import { spawnSync } from "node:child_process";
import { appendFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { hasCapabilities } from "../installation.ts";
import { COVER, WATCHING } from "../used-files.ts";

const SCRIPT = 'mount -n --all --fstab "$0" && exec "$@"';

/**
 * The words before a build's command that show it the checkout's content in those files. There are none outside a
 * comparison, or if the machine allows no mounts. `variables` are the build's. Notes whether the build is covered.
 */
export function coverOfBuild(variables: NodeJS.ProcessEnv): string[] {
  const hooks = variables[WATCHING.hooks] ?? "";
  const table = join(hooks, COVER.buildMounts);
  if (!variables[WATCHING.folder] || !existsSync(table)) return [];
  const words = ["--mount", "--propagation", "slave", "/bin/sh", "-c", SCRIPT, table];
  // A namespace of users would need no privileges, but would break builds that call sudo or Podman.
  const works =
    hasCapabilities() && spawnSync("unshare", [...words, "true"], { stdio: "ignore" }).status === 0;
  appendFileSync(join(hooks, COVER.builds), `${works}\n`);
  return works ? ["unshare", ...words] : [];
}
