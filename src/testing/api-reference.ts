/** The API reference, made of the declarations that the build emits: one at the left margin for each export. */
import { readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";

interface Declaration {
  readonly name: string;
  /** Its source, from the root of the repository. */
  readonly file: string;
  /** With its comment. */
  readonly text: string;
}

const STATEMENT =
  /^(?:\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n)?(?:export|declare|interface|type)\b.*(?:\n(?:[ })\]>].*))*/gm;
const DECLARED = /^export (?:declare )?(?:abstract )?(?:function|const|class|interface|type) (\w+)/m;
const FORWARDED = /^export (?:type )?(?:\*|\{([^}]*)\}) from "(.+)";$/m;
/** Longer declarations are inferred types, which say little. */
const MOST_LINES = 90;

function exportsOf(dist: string, file: string): Declaration[] {
  const statements = readFileSync(join(dist, file.replace(/\.ts$/, ".d.ts")), "utf8").match(STATEMENT) ?? [];
  return statements.flatMap((text): Declaration[] => {
    const [, name] = DECLARED.exec(text) ?? [];
    if (name !== undefined) return [{ name, file, text: text.replace(/^export (declare )?/m, "") }];
    const [, list, from] = FORWARDED.exec(text) ?? [];
    if (from === undefined) return [];
    const names = list?.split(",").map((item) =>
      item
        .trim()
        .replace(/^type /, "")
        .split(" as "),
    );
    if (!from.startsWith("."))
      return (names ?? []).map(([own = ""]) => ({
        name: own,
        file,
        text: `export { ${own} } from "${from}";`,
      }));
    const all = exportsOf(dist, relative(".", join(dirname(file), from.replace(/\.js$/, ".ts"))));
    if (names === undefined) return all;
    return names.flatMap(([inner, outer = inner ?? ""]) =>
      all
        .filter((each) => each.name === inner)
        .map((each) => ({
          ...each,
          name: outer,
          text: outer === inner ? each.text : `// Exported as ${outer}.\n${each.text}`,
        })),
    );
  });
}

/** The page, and the names on it. `entries` are source files by the name they are imported with; the narrowest first. */
export function apiReference(
  dist: string,
  entries: { readonly [specifier: string]: string },
): { readonly page: string; readonly names: ReadonlySet<string> } {
  const shown = new Set<string>();
  const names = new Set<string>();
  const sections = Object.entries(entries).map(([specifier, entry]) => {
    const fresh = exportsOf(dist, entry).filter(({ file, text }) => !shown.has(file + text));
    for (const { name, file, text } of fresh) {
      shown.add(file + text);
      names.add(name);
    }
    const files = [...new Set(fresh.map(({ file }) => file))].sort();
    const parts = files.map((file) => {
      const texts = fresh.filter((each) => each.file === file).map(({ text }) => abridged(text));
      return `### ${file}\n\n\`\`\`typescript\n${texts.join("\n\n")}\n\`\`\`\n`;
    });
    return `## ${specifier}\n\n${parts.join("\n")}`;
  });
  const head = `# API reference

Every export, by its entry point and source file. \`faultline\` also exports all of \`faultline/checkers\`. Start with [systems.md](../guides/systems.md). \`npm run docs:api\` makes this page from the source.
`;
  return { page: [head, ...sections.reverse()].join("\n"), names };
}

function abridged(text: string): string {
  const lines = text
    .replace(/^ +#private;\n/m, "")
    .replace(/import\("[^"]+"\)\./g, "")
    .split("\n");
  const kept =
    lines.length > MOST_LINES ? [...lines.slice(0, MOST_LINES / 3), "    // …", lines.at(-1)] : lines;
  return kept.join("\n").replace(/^(?: {4})+/gm, (indent) => indent.slice(indent.length / 2));
}
