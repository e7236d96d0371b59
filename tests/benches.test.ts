/** A bench that nothing names is never run, and goes out of date unnoticed. */
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, it } from "vitest";
import { slashed } from "../cluster/files.ts";
import { root } from "./docs/testing/pages.ts";

const read = (path: string): string => readFileSync(join(root, path), "utf8");
const benches = globSync("*/*.ts", { cwd: join(root, "bench"), exclude: ["shared/*"] }).map(slashed);

it("the table of benches has every bench in the row of its folder, and no other", () => {
  const [, table] = /^\| After a change to .*\n((?:\|.*\n)+)/m.exec(read("bench/README.md"));
  const listed = [...table.matchAll(/`(\w+\/)`(.*)/g)].flatMap(([, folder, names]) =>
    [...names.matchAll(/`([\w-]+)`/g)].map(([, name]) => `${folder}${name}.ts`),
  );
  expect(listed.sort()).toEqual(benches.toSorted());
});

it("every bench has a name of its own, and gives its command", () => {
  const names = benches.map((path) => basename(path, ".ts"));
  expect(new Set(names).size).toBe(names.length);
  expect(
    benches.filter((path, i) => !read(`bench/${path}`).includes(`npm run bench -- ${names[i]}`)),
  ).toEqual([]);
});
