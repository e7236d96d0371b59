/** Finds the file of the suite that has found a bug, which may have been moved or renamed since. */
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { isInside, textOf } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { suiteOf } from "../campaign/suite/named.ts";
import { cellsOf } from "../campaign/suite/suite.ts";
import type { FindingRecord } from "../findings/records.ts";
import { type Registry, systemOf } from "../registry.ts";
import { gitBeside } from "../store/commit.ts";
import { settingsFilesIn } from "../store/scenario-files.ts";

/** If the recorded file is gone, its successor is the project's only suite that has the bug's test for the bug's system. */
export function suiteFileOf(
  { suite, system }: FindingRecord,
  store: string,
  project: Registry,
): string | undefined {
  if (suite === undefined || existsSync(suite.file)) return suite?.file;
  const hasTest = (file: string): boolean =>
    textOf(file)?.includes("matrices") === true &&
    cellsOf(suiteOf(file, {}, project), () => {}).some(
      ({ id, plan }) => id === suite.cell && systemOf(plan, project).name === system,
    );
  const heirs = candidates(dirname(suite.file)).filter(
    (file) => !isInside(resolve(store), resolve(file)) && unlessThrown(() => hasTest(file)),
  );
  return heirs.length === 1 ? heirs[0] : undefined;
}

/** Outside a Git repository, only the project's folder and the suite's `former` folder are searched. */
function candidates(former: string): readonly string[] {
  const listed = gitBeside("./suite")("ls-files", "-z", "--cached", "--others", "--exclude-standard");
  const files =
    listed?.split("\0").filter((file) => /\.(ya?ml|json)$/i.test(file) && !file.includes("node_modules/")) ??
    [".", former].flatMap((folder) => unlessThrown(() => settingsFilesIn(folder), []));
  return [...new Set(files)];
}
