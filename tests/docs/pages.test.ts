/** The manual's links, paths and examples exist, and so do the pages that the source names. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { deadLinks, linksOf } from "./testing/links.ts";
import { unprinted } from "./testing/output.ts";
import { blocks, FOLDERS, pages, read, readmes, root, sources } from "./testing/pages.ts";

const packaged: readonly string[] = JSON.parse(read("package.json")).files;
const isPackaged = (file: string): boolean => packaged.some((entry) => `${file}/`.startsWith(`${entry}/`));
const unindented = (text: string): string => `\n${text.replace(/^[ \t]+/gm, "")}`;

describe.each([...pages, ...readmes])("%s", (page) => {
  const text = read(page);

  it("has no dead link", () => {
    expect(deadLinks(root, page)).toEqual([]);
  });

  if (isPackaged(page))
    it("does not link out of the package", () => {
      expect(linksOf(root, page).filter(({ file }) => !isPackaged(file))).toEqual([]);
    });

  if (page.startsWith("docs/") && !page.startsWith("docs/reference/api"))
    it("has at most 1,500 words beside its generated parts", () => {
      expect(text.replace(/<!--[a-z].*?<!--\/-->/gs, "").split(/\s+/).length).toBeLessThanOrEqual(1_500);
    });

  it("names only files that exist", () => {
    const missing = [...text.matchAll(new RegExp(`\`((?:docs|${FOLDERS.join("|")})/[\\w./-]*)\``, "g"))]
      .map(([, path]) => path as string)
      .filter((path) => !existsSync(join(root, path)));
    expect(missing).toEqual([]);
  });

  it("has checked output only right after an example", () => {
    const following = text.match(/^```sh.*\n(?:(?!```).*\n)*```\n\n```text output checked$/gm) ?? [];
    expect(blocks(text, /^text output checked$/)).toHaveLength(following.length);
  });

  it("quotes the files of examples/ as they are", () => {
    for (const { info, body } of blocks(text, /^\w+ examples\//))
      expect(unindented(read(info.split(" ")[1] as string))).toContain(unindented(body));
  });
});

describe("a test runs every code block of", () => {
  const RUN = /^sh( real)?( exit=\d+)?$/;
  const tests = sources.filter((path) => /\.test\.ts$/.test(path)).map(read);
  const commands = pages.flatMap((page) => blocks(read(page), RUN)).map(({ body }) => body);
  // The config's imports run with it.
  const runners = [...tests, ...commands, read("examples/faultline.config.ts")];
  const isMentioned = (text: string): boolean => runners.some((each) => each.includes(text));

  /** `others` are the bodies of the page's other blocks. */
  function isRun(info: string, others: readonly string[]): boolean {
    const [, label = ""] = info.split(" ");
    if (RUN.test(info) || label === "output") return true;
    if (label.startsWith("examples/")) {
      const path = label.slice("examples/".length);
      const [folder = ""] = path.split("/");
      const starter = folder.startsWith("starter-") ? [folder.replace("starter-", "init ")] : [];
      return [path, `examples/${folder}`, ...starter].some(isMentioned);
    }
    // testing/examples.ts writes such a block as a file.
    if (/^[\w-]+(\.\w+)+$/.test(label)) return others.some((body) => body.includes(label));
    return label !== "" && isMentioned(`/^${info}$/`);
  }

  it.each(pages.filter((page) => /^(README|docs\/(start|guides)\/)/.test(page)))("%s", (page) => {
    const all = blocks(read(page), /^/);
    const bodiesBeside = (block: object) => all.filter((other) => other !== block).map(({ body }) => body);
    expect(all.filter((block) => !isRun(block.info, bodiesBeside(block)))).toEqual([]);
  });
});

it.each([
  ["VALID  7 runs in 1.5 s\nF-0bee4d new: store/2026-01-02-030405/report.html", []],
  ["VALID  …\n…\n  F-0bee4d new: …", []],
  ["VALID  7 trials in 1.5 s", ["VALID  7 trials in 1.5 s"]],
  ["VALID  7 runs", ["VALID  7 runs"]],
  ["left out\nVALID  …", ["VALID  …"]],
])("finds the lines of %j that were not printed, whatever their numbers", (shown, wanted) => {
  const printed = "VALID   12 runs in 30 s\nleft out\n  F-a1b2c3 new: store/2027-11-12-131415/report.html\n";
  expect(unprinted(shown, printed)).toEqual(wanted);
});

it("the index has every page", () => {
  const listed = ["README.md", "docs/README.md", ...linksOf(root, "docs/README.md").map(({ file }) => file)];
  // The first page of the API reference lists the others.
  expect(pages.filter((page) => !listed.includes(page) && !page.includes("/api/"))).toEqual([]);
});

it("messages and comments name pages of the manual", () => {
  const wrong = sources.flatMap((source) =>
    [...read(source).matchAll(/(?<!\w\/)docs\/[\w/-]+\.md/g)]
      .filter(([page]) => !pages.includes(page))
      .map(([page]) => `${source}: ${page}`),
  );
  expect(wrong).toEqual([]);
});
