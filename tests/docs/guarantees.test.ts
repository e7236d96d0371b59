/** Compares the guarantees of docs/databases/etcd.md with the planted bugs. */
import { expect, it } from "vitest";
import { plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";
import { serverBugs } from "../../systems/raftkv/bugs/server.ts";
import { read, rows } from "./testing/pages.ts";

const bugs = [...plantedBugs, ...serverBugs];
const namesIn = (cell = "") => cell.match(/(?<=`)[\w-]+(?=`)/g) ?? [];
const table = rows(read("docs/databases/etcd.md"), "Guarantee");

it.each(table)("has a bug for each checker of: %s", (_, checkers, planted) => {
  const finders = namesIn(planted).map((bug) => bugs.find(({ name }) => name === bug)?.checker);
  expect(finders).toEqual(namesIn(checkers));
});

it("has every checker that finds a planted bug", () => {
  const listed = table.flatMap(([, checkers]) => namesIn(checkers));
  expect(new Set(listed)).toEqual(new Set(bugs.map(({ checker }) => checker)));
});
