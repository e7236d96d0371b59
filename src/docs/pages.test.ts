/** The manual's links, paths and examples exist, and so do the pages that the source names. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { deadLinks, linksOf } from "./testing/links.ts";
import { blocks, FOLDERS, pages, pointers, read, root, sources } from "./testing/pages.ts";

const unindented = (text: string): string => `\n${text.replace(/^ +/gm, "")}`;

describe.each(pages)("%s", (page) => {
  const text = read(page);

  it("has no dead link", () => {
    expect(deadLinks(root, page)).toEqual([]);
  });

  it("links to pages, not to pointers", () => {
    expect(linksOf(root, page).filter(({ file }) => pointers.includes(file))).toEqual([]);
  });

  it("names only files that exist", () => {
    const missing = [...text.matchAll(new RegExp(`\`((?:docs|${FOLDERS.join("|")})/[\\w./-]*)\``, "g"))]
      .map(([, path]) => path as string)
      .filter((path) => !existsSync(join(root, path)));
    expect(missing).toEqual([]);
  });

  it("quotes the files of examples/ as they are", () => {
    for (const { info, body } of blocks(text, /^\w+ examples\//))
      expect(unindented(read(info.split(" ")[1] as string))).toContain(unindented(body));
  });
});

it("the index has every page", () => {
  const listed = ["README.md", "docs/README.md", ...linksOf(root, "docs/README.md").map(({ file }) => file)];
  // The first page of the API reference lists the others.
  expect(pages.filter((page) => !listed.includes(page) && !page.includes("/api/"))).toEqual([]);
});

it("messages and comments name pages of the manual, not pointers", () => {
  const wrong = sources.flatMap((source) =>
    [...read(source).matchAll(/(?<!\w\/)docs\/[\w/-]+\.md/g)]
      .filter(([page]) => !pages.includes(page))
      .map(([page]) => `${source}: ${page}`),
  );
  expect(wrong).toEqual([]);
});

it("each page that a release names has a pointer to the manual", () => {
  const released = `api assertions bugs check checkers cli clients compare compatibility determinism docker etcd-api
    etcd-bugs extending faults findings glossary guarantees guests history hunt maelstrom performance plans preflight
    processes queue raftkv real-clusters redis regions reports scenarios serve server simulated-systems sql suites
    systems tuning tutorial upgrades workloads yaml-systems zookeeper`;
  expect(pointers).toEqual(released.split(/\s+/).map((name) => `docs/${name}.md`));
  for (const pointer of pointers) {
    expect(read(pointer)).toMatch(/^See \[.+\]\(.+\)\.\n$/);
    expect(deadLinks(root, pointer)).toEqual([]);
    expect(pages).toContain(linksOf(root, pointer)[0]?.file);
  }
});
