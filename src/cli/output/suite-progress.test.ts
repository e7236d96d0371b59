import { expect, it } from "vitest";
import { plain } from "../../campaign/output/table.ts";
import { countsInColumns } from "../../campaign/suite/figures.ts";
import { SuiteLines } from "./suite-progress.ts";

it("keeps the figures of all tests in one column and within 100 characters, unless a name is very long", () => {
  const ids = [3, 33, 44].map((length) => "x".repeat(length));
  const lines = new SuiteLines();
  lines.begin({ ids: [...ids, "x".repeat(120)] });
  const columns = ids.map((id) =>
    plain(lines.finished({ id, state: "valid", text: "2 runs" })).indexOf("2 runs"),
  );
  expect(new Set(columns)).toEqual(
    new Set([100 - countsInColumns({ runs: 2, operations: 2, faults: 2 }).length]),
  );
});
