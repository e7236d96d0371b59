import { stripVTControlCharacters } from "node:util";
import { expect, it } from "vitest";
import { countsInColumns } from "../../campaign/suite/figures.ts";
import { SuiteLines } from "./suite-progress.ts";

it("keeps the figures of all tests in one column and within 100 characters, however long their names are", () => {
  const ids = [3, 33, 44, 45, 120].map((length) => "x".repeat(length));
  const lines = new SuiteLines();
  lines.heading({ name: "night", commit: undefined, ids });
  const columns = ids.map((id) => {
    const text = stripVTControlCharacters(lines.finished({ id, state: "valid", text: "2 runs" }));
    expect(text).toContain(id);
    return text.split("\n").at(-1)?.indexOf("2 runs");
  });
  expect(new Set(columns)).toEqual(
    new Set([100 - countsInColumns({ runs: 2, operations: 2, faults: 2 }).length]),
  );
});
