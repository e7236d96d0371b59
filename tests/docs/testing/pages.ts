/** The pages of the manual, and their tables, sections and code blocks. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const COMMAND = "npx faultline ";

export const root = fileURLToPath(new URL("../../..", import.meta.url));
const docs = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" })
  .filter((name) => name.endsWith(".md"))
  .map((name) => `docs/${name}`)
  .sort();
export const pages = ["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", ...docs];
export const FOLDERS =
  "src systems core protocols tests workloads nemesis checkers cluster reports bench examples".split(" ");
const files = FOLDERS.flatMap((folder) =>
  readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => !/testdata|node_modules/.test(name))
    .map((name) => `${folder}/${name}`),
);
export const sources = files.filter((path) => /\.(ts|[cm]js|ya?ml|py|sh)$/.test(path));
/** The READMEs of the source's folders, of which the package has only those in examples/. */
export const readmes = files.filter((path) => path.endsWith("/README.md"));
export const read = (path: string): string => readFileSync(join(root, path), "utf8");

/** Rows of all tables whose first column is called `head`, as cells; code marks are taken off the first. */
export function rows(text: string, head: string): string[][] {
  const found: string[][] = [];
  let inside = false;
  for (const line of text.split("\n")) {
    if (!line.startsWith("|")) {
      inside = false;
      continue;
    }
    const cells = line
      .slice(1, line.lastIndexOf("|"))
      .split("|")
      .map((cell) => cell.trim());
    if (cells[0] === head) inside = true;
    else if (inside && !/^-+$/.test(cells[0] as string))
      found.push([(cells[0] as string).replaceAll("`", ""), ...cells.slice(1)]);
  }
  return found;
}

/** The part of a page under a heading of level two. */
export function section(text: string, title: string): string {
  const start = text.indexOf(`\n## ${title}\n`);
  if (start < 0) throw new Error(`no heading ${title}`);
  const end = text.indexOf("\n## ", start + 1);
  return text.slice(start, end < 0 ? undefined : end);
}

export const headings = (text: string): string[] =>
  [...text.matchAll(/^## (.+)$/gm)].map(([, title]) => title as string);

export function blocks(text: string, info: RegExp): { readonly info: string; readonly body: string }[] {
  return [...text.matchAll(/^```([^\n]*)\n([\s\S]*?)^```$/gm)]
    .map(([, name, body]) => ({ info: name as string, body: body as string }))
    .filter((block) => info.test(block.info));
}

/** What follows `npx faultline` in each line of the first such block. */
export function commandLines(page: string, info: RegExp): string[] {
  const [block] = blocks(read(page), info);
  const lines = block?.body.trim().split("\n") ?? [""];
  if (!lines.every((line) => line.startsWith(COMMAND))) throw new Error(`${page} has no commands in ${info}`);
  return lines.map((line) => line.slice(COMMAND.length));
}

/** What follows `npx faultline` in the tutorial's command for containers that begins with `start`. */
export function containerLine(start: string): string {
  const line = commandLines("docs/start/cluster.md", /^sh containers$/).find((each) =>
    each.startsWith(start),
  );
  if (line === undefined) throw new Error(`the tutorial does not run ${start} in containers`);
  return line;
}

export const names = (items: readonly { readonly name: string }[]): string[] => items.map(({ name }) => name);
export const firsts = (table: readonly (readonly string[])[]): string[] =>
  table.map((row) => row[0] as string);
