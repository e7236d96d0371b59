/** Finds a suite's file in earlier commits, also after the file was renamed. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { unlessThrown } from "../../../../core/attempt.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { listed } from "../../../../reports/html/format.ts";
import type { Repository } from "../../../checkout/repository.ts";
import { parseSettings } from "../../../settings/text.ts";
import { readText } from "../../../store/settings-file.ts";
import type { SideName } from "./tests.ts";

/**
 * The paths that the working tree's suite `file` has had since commit A, the newest first. A file takes the place of the
 * suite that was removed when it was added. Throws UsageError if several suites may be meant.
 */
export function namesOfSuite(
  repository: Repository,
  { a, b }: Record<SideName, string>,
  file: string,
): readonly string[] {
  const { top } = repository;
  const own = fieldsIn(readText(join(top, file))).name;
  const names = [file];
  for (let [name, end]: (string | undefined)[] = [file, b]; name && end && !repository.has(a, name);) {
    const adding: string | undefined = repository.between([a], end, [name]).at(-1);
    if (adding === undefined && name !== file) break;
    const before: string | undefined = adding ? repository.commitOf(`${adding}^`) : b;
    const removed = adding
      ? repository.filesOf(adding).filter((each) => isSettings(each) && !repository.has(adding, each))
      : repository.changedSince(b).filter((each) => isSettings(each) && !existsSync(join(top, each)));
    const suites = [...new Set(removed)]
      .map((path) => ({ ...fieldsIn((before && repository.textOf(before, path)) ?? ""), path }))
      .filter(({ matrices }) => Array.isArray(matrices));
    const meant = suites.length > 1 ? suites.filter((each) => each.name === own) : suites;
    if (suites.length > 1 && meant.length !== 1)
      throw new UsageError(
        `${name} has taken the place of ${listed(suites.map(({ path }) => path))}, so its earlier version is unknown; compare with a commit that has ${name}`,
      );
    [name, end] = [meant[0]?.path, before];
    if (name === undefined || names.includes(name)) break;
    names.push(name);
  }
  return names;
}

function isSettings(path: string): boolean {
  return /\.(ya?ml|json)$/i.test(path);
}

function fieldsIn(text: string): { readonly name?: unknown; readonly matrices?: unknown } {
  return Object(unlessThrown(() => parseSettings(text, "")));
}
