/** Every page: its links, paths and examples exist. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";

import { blocks, pages, read, root, section } from "./testing/pages.ts";

describe.each(pages)("%s", (page) => {
  const text = read(page);

  it("has no dead link", () => {
    const dead = [...text.matchAll(/\]\(([^)\s]+)\)/g)]
      .map(([, target]) => target as string)
      .filter((target) => !/^https?:/.test(target))
      .filter((target) => {
        const [path, anchor] = target.split("#") as [string, string | undefined];
        const file = path === "" ? page : join(dirname(page), path);
        if (!existsSync(join(root, file))) return true;
        if (anchor === undefined) return false;
        const anchors = [...read(file).matchAll(/^#+ (.+)$/gm)].map(([, title]) =>
          (title as string)
            .toLowerCase()
            .replace(/[^\w\- ]/g, "")
            .replaceAll(" ", "-"),
        );
        return !anchors.includes(anchor);
      });
    expect(dead).toEqual([]);
  });

  it("names only files that exist", () => {
    const missing = [
      ...text.matchAll(
        /`((?:src|systems|core|workloads|nemesis|checkers|cluster|reports|bench|docs|examples)\/[\w./-]*)`/g,
      ),
    ]
      .map(([, path]) => path as string)
      .filter((path) => !existsSync(join(root, path)));
    expect(missing).toEqual([]);
  });

  it("has examples that are files of this repository", () => {
    for (const { info, body } of blocks(text, /^ts\b/)) expect(read(info.slice(3))).toBe(body);
  });
});

it("the README's index has every page", () => {
  const index = section(read("README.md"), "Documentation");
  expect(pages.filter((page) => page !== "README.md" && !index.includes(`](${page})`))).toEqual([]);
});
