/** The links of a Markdown page, resolved as GitHub does. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

interface Link {
  /** Relative to the folder that the page's path is relative to. */
  readonly file: string;
  readonly anchor: string | undefined;
}

const proseOf = (path: string): string => readFileSync(path, "utf8").replace(/^```[\s\S]*?^```$/gm, "");

/** Links to the web are left out. */
export function linksOf(folder: string, page: string): Link[] {
  return [...proseOf(join(folder, page)).matchAll(/\]\((?!https?:)([^)\s#]*)(?:#([^)\s]+))?\)/g)].map(
    ([, path, anchor]) => ({ file: path ? join(dirname(page), path) : page, anchor }),
  );
}

function anchorsOf(path: string): string[] {
  const seen = new Map<string, number>();
  return [...proseOf(path).matchAll(/^#+ (.+)$/gm)].map(([, title]) => {
    const anchor = (title as string)
      .toLowerCase()
      .replace(/[^\w\- ]/g, "")
      .replaceAll(" ", "-");
    const earlier = seen.get(anchor) ?? 0;
    seen.set(anchor, earlier + 1);
    return earlier === 0 ? anchor : `${anchor}-${earlier}`;
  });
}

/** The links whose file or heading is not in `folder`. */
export function deadLinks(folder: string, page: string): Link[] {
  const anchors = new Map<string, string[]>();
  return linksOf(folder, page).filter(({ file, anchor }) => {
    const path = join(folder, file);
    if (file.startsWith("..") || !existsSync(path)) return true;
    if (anchor === undefined) return false;
    if (!anchors.has(path)) anchors.set(path, anchorsOf(path));
    return !anchors.get(path)?.includes(anchor);
  });
}
