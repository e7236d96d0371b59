/** Saved bugs are read in the working directory, so a suite that starts in another folder would pass without them. */
import { dirname, join, relative, resolve } from "node:path";
import { slashed, statsOf } from "../../../../cluster/files.ts";
import { upwards } from "../../../../cluster/services/start/packages.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { readSaved, SAVED } from "../../../findings/set/saved.ts";
import type { Project } from "../../../project/config.ts";
import { systemOf } from "../../../registry.ts";
import { quote } from "../../../run/repeat-line.ts";
import { plansOf, type Suite } from "../suite.ts";

/** Throws UsageError if another folder of the project has a saved bug of a system of the suite. `origin` is the suite's file. */
export function requireFolderOfBugs(suite: Suite, origin: string | undefined, project: Project): void {
  const systems = plansOf(suite).map((plan) => unlessThrown(() => systemOf(plan, project).name));
  const read = readSaved().map(({ id }) => id);
  for (const folder of foldersOf(origin, project)) {
    const unread = unlessThrown(() => readSaved(slashed(join(folder, SAVED))), []).find(
      ({ id, system, retired }) => !retired && systems.includes(system) && !read.includes(id),
    );
    if (unread !== undefined)
      throw new UsageError(
        `the saved bug ${unread.file} would not be tested, because only the working directory's ${SAVED} is read; run this command in ${quote(folder)}`,
      );
  }
}

/** The folders of the suite and of the config. Without a config, the project may begin anywhere above in its repository. */
function foldersOf(origin: string | undefined, { configFile }: Project): string[] {
  const above = configFile === undefined ? upwards(resolve(".")) : [];
  const top = above.findIndex((folder) => statsOf(join(folder, ".git")) !== undefined);
  const beside = [configFile, origin].flatMap((file) => (file === undefined ? [] : dirname(file)));
  return [...beside, ...above.slice(0, top + 1)].map((each) => slashed(relative(".", each))).filter(Boolean);
}
