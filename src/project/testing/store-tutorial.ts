/** Follows the tutorial "Test your own store" in a copy of its example. */
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { blocks, read, root } from "../../../tests/docs/testing/pages.ts";
import { type Folder, folder } from "./folder.ts";

export const PAGE = "docs/start/own-store.md";

/** The bodies of the page's blocks of one kind. */
export function shown(kind: RegExp): string[] {
  return blocks(read(PAGE), kind).map(({ body }) => body);
}

/** With the compiler of this repository. An alias of Faultline in its manifest spares `init` the packing. */
export function tutorialProject(): Folder {
  const project = folder("examples/own-store");
  symlinkSync(join(root, "node_modules"), join(project.home, "node_modules"));
  replaceIn(
    project,
    "package.json",
    '"devDependencies": {',
    '"devDependencies": { "faultline": "npm:@example/faultline",',
  );
  return project;
}

/** Each removed line of the diff is followed by its replacement. */
export function patch(project: Folder, file: string, diff: string): void {
  for (const [, from = "", to = ""] of diff.matchAll(/^-(.*)\n\+(.*)$/gm)) replaceIn(project, file, from, to);
}

function replaceIn({ home }: Folder, file: string, from: string, to: string): void {
  const text = readFileSync(join(home, file), "utf8");
  expect(text).toContain(from);
  writeFileSync(
    join(home, file),
    text.replace(from, () => to),
  );
}
