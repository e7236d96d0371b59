/** The page that compares two runs. */
import { join } from "node:path";
import { barOf } from "../../reports/serve/layout.ts";
import { nameOfRun, queryAddress, type RunRow } from "../../reports/serve/runs.ts";
import { renderPage } from "../campaign/output/page.ts";
import { pageOfComparison } from "../compare/output.ts";
import { compare } from "../compare/stored.ts";

export async function comparisonDocument(store: string, a: RunRow, b: RunRow): Promise<string> {
  const found = compare(join(store, a.path), join(store, b.path));
  const link = (run: RunRow) => ({ text: `${nameOfRun(run)}, ${run.state}, ${run.began}`, path: run.href });
  const swapped = { text: "Swap A and B", path: queryAddress("/compare", { a: b.path, b: a.path }) };
  const summary = await pageOfComparison(
    found,
    undefined,
    [],
    [],
    [["A: ", link(a)], ["B: ", link(b)], swapped],
  );
  return renderPage(summary, (href) => href, barOf("runs"));
}
