/** What the result of a command may depend on, where nothing observes what it reads. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { digestOf, digestOfFile, stampOf } from "../../digest.ts";
import { isFile } from "../../files.ts";

/** What a command may be written in, configured by or filled from. */
const SOURCE =
  /\.(?:sql|[cm]?[jt]s|prisma|py|rb|go|java|kt|rs|sh|xml|ya?ml|toml|ini|conf|properties|lock|json|[ct]sv)$|^\.(?:env|.*rc$)/;
const IGNORED = /^(?:\.|(?:node_modules|store|coverage|target|venv|__pycache__)$)/;
/** A shell changes these by itself. */
const OF_SHELL = ["_", "OLDPWD", "SHLVL"];
const MOST_FILES = 20_000;
/** A larger file counts by its stamp. */
const MOST_BYTES = 4_000_000;

/**
 * Returns a hash of what a command may read: the environment variables, the source files that the command names, and
 * the `listed` paths. Without `listed`, the project's source files are hashed instead of those paths. If the command
 * builds the `template` of a lock-step server, put the hash into the template's key, so that the template is rebuilt
 * when an input changes. Throws if a file cannot be read.
 *
 * @example
 * const key = () => [digestOfInputs(["node", "migrate.js"], ["migrations"])];
 */
export function digestOfInputs(command: readonly string[], listed?: readonly string[]): string {
  const variables = Object.entries(process.env).filter(([name]) => !OF_SHELL.includes(name));
  const parts: unknown[] = [process.cwd(), variables.sort()];
  let files = 0;
  const add = (path: string): void => {
    if (++files > MOST_FILES) throw new Error(`there are over ${MOST_FILES} files to watch`);
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isFile()) parts.push(path, stats.size > MOST_BYTES ? stampOf(path) : digestOfFile(path));
    if (!stats?.isDirectory()) return;
    if (listed !== undefined) parts.push(path);
    for (const entry of readdirSync(path, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1)))
      if (
        listed !== undefined ||
        (entry.isDirectory()
          ? !IGNORED.test(entry.name) && !isStore(join(path, entry.name))
          : SOURCE.test(entry.name))
      )
        add(join(path, entry.name));
  };
  for (const path of listed ?? []) statSync(path);
  for (const path of listed ?? ["."]) add(path);
  const words = command.flatMap((word) => word.split(/[\s='"]+/));
  for (const path of [...words, ...readdirSync(".").filter((name) => name.startsWith(".env"))])
    if (SOURCE.test(path) && isFile(path)) add(path);
  return digestOf(JSON.stringify(parts));
}

function isStore(directory: string): boolean {
  return ["latest/plan.json", "plan.json", "corpus"].some((name) => existsSync(join(directory, name)));
}
