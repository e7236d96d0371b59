/** The packages that the running Faultline loads, which are the same for every checkout on purpose. */
import { existsSync, realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { program } from "../../cluster/installation.ts";
import { upwards } from "../../cluster/services/start/packages.ts";
import { manifestIn } from "./packages.ts";

let folders: readonly string[] | undefined;

/** The real paths of Faultline and of all packages that it needs. */
export function foldersOfFaultline(): readonly string[] {
  if (folders !== undefined) return folders;
  const found = new Set([realpathSync(resolve(program("src/cli/main"), "../../../.."))]);
  for (const folder of found) {
    const { dependencies, optionalDependencies, peerDependencies } = manifestIn(folder);
    for (const name of Object.keys(Object.assign({}, dependencies, optionalDependencies, peerDependencies))) {
      const path = upwards(folder)
        .map((each) => join(each, "node_modules", name))
        .find((each) => existsSync(each));
      if (path !== undefined) found.add(realpathSync(path));
    }
  }
  folders = [...found];
  return folders;
}
