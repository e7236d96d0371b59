/** Holds docs/databases/guarantees.md against the checkers and the planted bugs. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { plantedBugs } from "../systems/raftkv/bugs/catalogue.ts";
import { progressBugs } from "../systems/raftkv/bugs/progress.ts";
import { serverBugs } from "../systems/raftkv/bugs/server.ts";
import { listCheckers } from "./catalogue.ts";

const names = (cell = "") => [...cell.matchAll(/`([^`]+)`/g)].map(([, name]) => name);
const rows = readFileSync(new URL("../docs/databases/guarantees.md", import.meta.url), "utf8")
  .split("\n")
  .filter((line) => line.startsWith("| ") && !line.startsWith("| Guarantee"))
  .map((line) => line.slice(2, -2).split(" | "))
  .map(([guarantee, checkers, bugs]) => ({ guarantee, checkers: names(checkers), bugs: names(bugs) }));

it("names only checkers that exist", () => {
  const known = listCheckers().map(({ name }) => name);
  expect(rows.flatMap(({ checkers }) => checkers).filter((name) => !known.includes(name as string))).toEqual(
    [],
  );
});

it.each(rows.filter(({ bugs }) => bugs.length > 0))("has a bug for each checker of: $guarantee", (row) => {
  const finders = row.bugs.map(
    (bug) => [...plantedBugs, ...serverBugs].find(({ name }) => name === bug)?.checker,
  );
  expect(new Set(finders)).toEqual(new Set(row.checkers));
});

it("has every bug of progress", () => {
  const listed = rows.flatMap(({ bugs }) => bugs);
  expect(progressBugs.map(({ name }) => name).filter((name) => !listed.includes(name))).toEqual([]);
});
