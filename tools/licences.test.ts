import { readFileSync } from "node:fs";
import { expect, it } from "vitest";

const sections = readFileSync("dist/THIRD-PARTY-LICENSES.txt", "utf8")
  .split(/^===== /m)
  .slice(1);
const named = (section: string): string => section.split(/\s/, 2).join(" ");

it("has the text of each bundled library's licence", () => {
  expect(sections.map(named).join()).toMatch(/@bufbuild\/protobuf.*commander.*vega/);
  expect(
    sections.filter((text) => !/permission|redistribution|public domain/i.test(text)).map(named),
  ).toEqual([]);
});
