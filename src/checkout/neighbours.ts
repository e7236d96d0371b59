/** Places a checkout so that a relative path out of it, such as ../faultline.tgz, ends where it does for the user. */
import { mkdirSync, symlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { namesIn } from "../../cluster/files.ts";
import { upwards } from "../../cluster/services/start/packages.ts";
import type { Scratch } from "./scratch.ts";

/** With these, a package manager would take an outer folder for the project's root, and replace the user's packages there. */
const OF_OUTER_PROJECT = ["node_modules", "package.json", "pnpm-workspace.yaml", "yarn.lock"];

/** Makes a folder of links for each folder above the working tree, and returns the checkout's path in the innermost. */
export function placeAmongNeighbours(name: string, { path, workingTree }: Scratch): string {
  let place = join(path, name);
  for (const [depth, folder] of upwards(dirname(workingTree)).reverse().entries()) {
    const inner = join(place, `${name}-${depth}`);
    mkdirSync(inner, { recursive: true });
    for (const entry of namesIn(folder)) {
      const end = join(folder, entry);
      if (entry !== basename(inner) && !OF_OUTER_PROJECT.includes(entry))
        symlinkSync(end === workingTree ? inner : end, join(place, entry));
    }
    place = inner;
  }
  return place;
}
