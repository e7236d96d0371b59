import { describe, expect, it } from "vitest";
import type { Tallies } from "../../../checkers/isolation/checker.ts";
import { mariadb } from "../../../systems/mariadb/system.ts";
import { postgres } from "../../../systems/postgres/system.ts";
import { renderMarkdown } from "../output/markdown.ts";
import { renderPage } from "../output/page.ts";
import { plain } from "../output/table.ts";
import { terminalLines } from "../output/terminal.ts";
import { isolationSuite } from "./isolation.ts";
import { summaryOfSuite } from "./output.ts";
import { cellsOf, parseSuite, type SuiteInput } from "./suite.ts";
import { summarize } from "./summary.ts";
import type { Trial } from "./trial.ts";

const tally = (counts: object) => ({
  allowed: false,
  occurred: 0,
  aborted: 0,
  blocked: 0,
  isolated: 0,
  ...counts,
});

/** The first cell gets the trials. */
function summaryOf(input: SuiteInput, ...seeds: Tallies[]) {
  const suite = parseSuite(input, "test");
  const cells = cellsOf(suite, () => {});
  const common = { cell: cells[0]?.id ?? "", summary: "", operations: 1, seconds: 1, faults: [], elapsed: 1 };
  const trials = seeds.map((phenomena, seed): Trial => ({ ...common, seed, status: "valid", phenomena }));
  return summarize(suite, cells, trials, "2030-01-01T00:00:00Z");
}

describe("the table of isolation levels", () => {
  const summary = summaryOf(
    isolationSuite([postgres]),
    {
      "dirty write": tally({ blocked: 3 }),
      "dirty read": tally({ occurred: 1, isolated: 2 }),
      phantom: tally({ allowed: true, isolated: 3 }),
      "lost update": tally({}),
    },
    { phantom: tally({ allowed: true, occurred: 1 }) },
  );
  const rows = summary.isolation ?? [];
  const whole = summaryOfSuite(summary, "");

  it("shows as prevented only what was exercised and never occurred", () => {
    const lines = terminalLines(whole, {}).map((line) => plain(line).trimEnd());
    expect(lines.slice(lines.indexOf("Anomalies by isolation level") + 1).slice(0, 5)).toEqual([
      "  Level             dirty  dirty  non-repeatable  phantom  lost    read  write  predicate",
      "                    write  read   read                     update  skew  skew   write skew",
      "postgres",
      "  read-uncommitted  no     YES!   ?               yes      ?       ?     ?      ?",
      "  read-committed    ?      ?      ?               ?        ?       ?     ?      ?",
    ]);
    expect(rows[0]?.anomalies.phantom).toEqual({
      result: "occurs",
      occurred: 1,
      aborted: 0,
      blocked: 0,
      isolated: 3,
    });
  });

  it("says the same on the page and in Markdown", () => {
    expect(renderPage(whole, String)).toMatch(
      />no <span class="muted">blocked<.*invalid">YES!<.*unknown">yes</,
    );
    expect(renderMarkdown(whole)).toContain(
      "| postgres | read-uncommitted | no | YES! | ? | yes | ? | ? | ? | ? |",
    );
  });

  it("has a row for every level of every database, and one for a system without levels", () => {
    const own = { name: "own", clients: {} };
    const names = summaryOf(isolationSuite([mariadb, own])).isolation?.map(
      ({ database, level }) => `${database} ${level}`,
    );
    expect(names?.slice(3)).toEqual([
      "mariadb serializable",
      "mariadb-snapshot-isolation repeatable-read",
      "own default",
    ]);
  });

  it("is missing from a suite of other workloads", () => {
    expect(summaryOf({ name: "s", matrices: [{ name: "m" }] })).not.toHaveProperty("isolation");
  });
});
