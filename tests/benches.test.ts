/** A bench that nothing names is never run, and goes out of date unnoticed. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { pages, root } from "./docs/testing/pages.ts";

const read = (path: string): string => readFileSync(join(root, path), "utf8");

it("every bench is named by a page or by a step of CI, and the table of benches names no other", () => {
  const benches = readdirSync(join(root, "bench"))
    .flatMap((file) => /^(.+)\.ts$/.exec(file)?.[1] ?? [])
    .filter((name) => read(`bench/${name}.ts`).includes(`npm run bench -- ${name}`));
  const [, table] = /^\| After a change to .*\n((?:\|.*\n)+)/m.exec(read("CONTRIBUTING.md"));
  const listed = [...table.matchAll(/`([\w-]+)`/g)].map(([, name]) => name);
  const commanded = [...pages, "bench/applications/README.md", ".ci/run"].flatMap((path) =>
    [...read(path).matchAll(/npm run bench -- ([\w-]+)/g)].map(([, name]) => name),
  );
  expect(benches.filter((name) => !listed.includes(name) && !commanded.includes(name))).toEqual([]);
  expect(listed.filter((name) => !benches.includes(name))).toEqual([]);
});
