import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import lock from "../package-lock.json" with { type: "json" };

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

it("bundles only libraries that an audit of the dependencies sees", () => {
  const audited = Object.entries(lock.packages).flatMap(([path, each]) =>
    "version" in each && !("dev" in each) ? `${path.replace(/.*node_modules\//, "")} ${each.version}` : [],
  );
  expect(sections.map(named).filter((each) => !audited.includes(each))).toEqual([]);
});
