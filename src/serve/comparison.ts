/** The page that compares two runs. */
import { execFile } from "node:child_process";
import { mkdtempDisposable, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execPath } from "node:process";
import { promisify } from "node:util";
import { program } from "../../cluster/installation.ts";

const run = promisify(execFile);

/** In a process of its own: reading two long runs takes a while, and this one has others to answer. */
export async function comparisonPage(a: string, b: string): Promise<string> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "faultline-compare-"));
  const page = join(folder.path, "comparison.html");
  await run(execPath, [program("src/cli/main"), "compare", a, b, "--page", page]).catch(
    (error: { readonly code?: unknown }) => {
      // These say that the second is worse, or that the two have nothing in common.
      if (error.code !== 1 && error.code !== 2) throw error;
    },
  );
  return await readFile(page, "utf8");
}
