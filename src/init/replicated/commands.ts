/** A cluster from a start command for each node: in a Procfile, package.json, a shell script, the README or a user's answers. */
import { split } from "shlex";
import type { Program } from "../../../cluster/services/program.ts";
import { packageAt, scriptsOf } from "../../../cluster/services/start/packages.ts";
import { ASSIGNMENT } from "../../../cluster/services/start/shell.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Tree } from "../application/tree.ts";

interface FoundNode {
  /** What starts it, as the project has it. */
  readonly text: string;
  /** The ports that the project declares for it. */
  readonly ports: readonly number[];
  /** Undefined for a service of a Compose file. */
  readonly program?: Program;
}

export interface FoundCluster {
  /** Where the nodes were found, for the output. */
  readonly source: string;
  /** Empty if the project does not show how they are started. */
  readonly nodes: readonly FoundNode[];
  /** `nodes` is left out if all services are nodes. */
  readonly compose?: {
    readonly file: string;
    readonly override?: string;
    readonly nodes?: readonly string[];
  };
  readonly build: readonly string[] | undefined;
  /** The names in the Procfile that were not taken for nodes. */
  readonly omitted?: readonly string[];
  /** Whether the commands were typed, so that no file has them. */
  readonly isTyped?: boolean;
}

/** What tells a command from the other lines of a document. */
const STARTER =
  /^(node|npm|npx|pnpm|yarn|tsx|ts-node|python[\d.]*|go|java|ruby|(\.|bin|build|target)\/[\w./-]+)$/;
/** Such as `$ `, `> ` and `(venv) me@laptop:~/kv$ `. */
const PROMPT = /^\s*(?:\(\S+\) )?(?:\[[^\]]*\]|[\w.-]+@\S+ ?\S*? ?|\S*?)[$%>❯➜] +/;
const PROCFILE_ENTRY = /^([\p{L}\p{M}\d_.-]+)\s*:\s*(.*\S)/u;
const NOT_A_NODE = /test|lint|build|example|demo|bench|client|curl|kill|stop|clean|logs?\b/i;
/** Scripts of these names start one server in several ways. */
const OF_STAGE = /prod|stag|debug|preview/i;
const BUILT = /\b(dist|build|lib|out)\b/;
export const FEWEST_NODES = 3;
/** Foreman gives the lines of a Procfile these values of PORT. */
const [FIRST_PORT, PORT_STEP] = [5_000, 100];

/** The numbers of a text that may be ports. */
export function portsIn(text: string): number[] {
  const numbers = (text.match(/(?<![\w.])\d{4,5}(?!\w|\.\d)/g) ?? []).map(Number);
  return [...new Set(numbers)].filter((number) => number >= 1024 && number < 2 ** 16);
}

/** A node for each line, in any language. `document` is a text that may say how the program is compiled. */
export function clusterOf(tree: Tree, source: string, lines: readonly string[], document = ""): FoundCluster {
  const programs = lines.map(programIn);
  const mains = programs.map(goPackageOf);
  const outputs = [...new Set(mains.filter((main) => main.length > 0).map((main) => main.join(" ")))];
  const nameOf = (main: string): string => `faultline-app${outputs.indexOf(main) || ""}`;
  const compiling =
    outputs.length > 0
      ? outputs.map((main) => `go build -o ${nameOf(main)} ${main}`).join(" && ")
      : linesOf(document).find((line) => /^(go|cargo) build\b[^$|;&<`]*$/.test(line));
  const scripts = programs.flatMap(({ command }) => command.map((word) => scriptsIn(tree).get(word)));
  return {
    source,
    nodes: programs.map((program, i) => {
      const main = mains[i] ?? [];
      const compiled = [`./${nameOf(main.join(" "))}`, ...program.command.slice(2 + main.length)];
      return nodeOf(lines[i] as string, main.length > 0 ? { ...program, command: compiled } : program, i);
    }),
    build: compiling ? commandOf(compiling) : buildFor(tree, [...lines, ...scripts].join(" ")),
  };
}

/** The lines of a Procfile that are alike, or all of them if the project `isStore`. Throws UsageError. */
export function inProcfile(tree: Tree, isStore: boolean): FoundCluster | undefined {
  const rows = joinContinued(tree.text("Procfile").replace(/^\s*#.*/gm, "")).match(/\S.*/g) ?? [];
  const entries = rows.flatMap((row) => {
    const [, name, line] = PROCFILE_ENTRY.exec(row) ?? [];
    return name && line ? { name, line } : [];
  });
  const alike = [
    ...groups(entries, ({ name }) => withoutNumbers(name)),
    ...groups(entries, ({ line }) => stemOf(line)),
  ];
  // A service has its `web` beside workers, which listen nowhere.
  const isService = entries.some(({ name }) => name === "web");
  const found = alike
    .sort((a, b) => b.length - a.length)
    .find(
      (group) =>
        group.length >= FEWEST_NODES && (!isService || group.every(({ line }) => portsIn(line).length > 0)),
    );
  const nodes = isStore && !isService && entries.length > 1 ? entries : (found ?? []);
  const unread = rows.find((row) => !PROCFILE_ENTRY.test(row));
  if (unread !== undefined && (isStore || nodes.length > 0))
    throw new UsageError(
      `the Procfile's line ${JSON.stringify(unread)} cannot be read; give it a name, a colon and a command, as in "n1: ./server --id 1"`,
    );
  if (nodes.length === 0) return undefined;
  const lines = nodes.map((entry) => {
    const port = FIRST_PORT + PORT_STEP * entries.indexOf(entry);
    const isSame = nodes.some((other) => other !== entry && other.line === entry.line);
    const line = entry.line.replace(/\$(PORT\b|\{PORT\})/g, String(port));
    return (isSame || line !== entry.line) && !/\bPORT=/.test(line) ? `PORT=${port} ${line}` : line;
  });
  const source = `${nodes.map(({ name }) => name).join(", ")} of the Procfile`;
  return {
    ...clusterOf(tree, source, lines, tree.text("README.md")),
    omitted: entries.filter((entry) => !nodes.includes(entry)).map(({ name }) => name),
  };
}

/** Scripts of package.json that start one program, each with other ports. If the project `isStore`, other arguments do. */
export function inScripts(tree: Tree, isStore: boolean): FoundCluster | undefined {
  const scripts = scriptsIn(tree);
  const lineOf = (name: string): string => scripts.get(name) as string;
  const stem = (name: string): string | undefined => startedBy(lineOf(name).replace(/.*&& */, ""));
  const areNodes = (names: readonly string[]): boolean => {
    const lines = names.map(lineOf);
    if (names.length < FEWEST_NODES || new Set(lines).size < lines.length) return false;
    const ports = lines.flatMap(portsIn);
    const hasPorts = new Set(ports).size >= names.length;
    if (hasPorts && new Set(ports).size < ports.length) return true;
    if (!(hasPorts && isStore) && names.some((name) => NOT_A_NODE.test(name))) return false;
    if (new Set(names.map(withoutNumbers)).size > 1)
      return (hasPorts || isStore) && !names.some((name) => OF_STAGE.test(name));
    return hasPorts || isStore || /node|peer|replica|server|start|dev/.test(names[0] ?? "");
  };
  // Beside those of the nodes, a script may start the bare program.
  const names = groups([...scripts.keys()], stem)
    .flatMap((group) => {
      const listening = distinctNodes(group.map(lineOf).filter((line) => portsIn(line).length > 0));
      const numbered = groups(group, withoutNumbers);
      const withPorts = listening.flatMap((line) => group.findLast((name) => lineOf(name) === line) ?? []);
      return [withPorts, ...numbered, group.filter((name) => lineOf(name) !== stem(name))];
    })
    .find(areNodes);
  return (
    names && {
      source: `the scripts ${names.join(", ")} of package.json`,
      nodes: names.map((name, i) => nodeOf(lineOf(name), { command: ["npm", "run", name] }, i)),
      build: buildFor(tree, names.map(lineOf).join(" ")),
    }
  );
}

/** Lines of a shell script or the README that start one program, each with other ports. If the project `isStore`, other numbers do. */
export function inLines(tree: Tree, isStore: boolean): FoundCluster | undefined {
  const mayStart = (line: string): boolean => (isStore ? /\d|\b[A-E]$/.test(line) : portsIn(line).length > 0);
  for (const file of tree.files.filter((each) => /^([\w-]+\/)?[\w.-]+\.sh$|^readme\.md$/i.test(each))) {
    const lines = groups([...new Set(linesOf(tree.text(file)))].filter(mayStart), startedBy)
      .map(distinctNodes)
      .find((group) => group.length >= FEWEST_NODES);
    if (lines !== undefined)
      return clusterOf(tree, `${lines.length} commands in ${file}`, lines, tree.text(file));
  }
  return undefined;
}

/** Joins each line that ends in a backslash with the next. */
function joinContinued(text: string): string {
  return text.replace(/\\[ \t]*\n/g, " ");
}

/** The commands among lines that were typed, or pasted from a document with its prompts and comments. */
export function typedCommands(lines: readonly string[]): string[] {
  return joinContinued(lines.join("\n"))
    .split("\n")
    .map((line) => line.replace(PROMPT, "").trim())
    .filter((line) => /^[^#]/.test(line));
}

/** Without prompts, comments and redirections. */
function linesOf(document: string): string[] {
  return joinContinued(document)
    .split("\n")
    .map((line) =>
      line
        .replace(PROMPT, "")
        .replace(/\s+(#|\d?>|&>?).*/, "")
        .trim(),
    );
}

/** A page may show a lone node before the cluster, and the later line for the same first port counts. */
function distinctNodes(lines: readonly string[]): string[] {
  const isDistinct = (keys: readonly string[]): boolean => new Set(keys).size > 2;
  if (lines.every((line) => portsIn(line).length === 0))
    return groups(lines, withoutNumbers).find((group) => group.length > 2) ?? [];
  const firsts = lines.map((line) => String(portsIn(line)[0]));
  return isDistinct(firsts)
    ? [...new Map(lines.map((line, i) => [firsts[i], line])).values()]
    : lines.filter(() => isDistinct(lines.map((line) => portsIn(line).join())));
}

function nodeOf(text: string, program: Program, position: number): FoundNode {
  const joins = position > 0 && /\b(join|seed)/i.test(text.replace("_", " "));
  return { text, ports: [], program: { ...program, ...(joins && { startsAfter: [`n${position}`] }) } };
}

type PlainProgram = Pick<Program, "env"> & { readonly command: readonly string[] };

/** A line with more than words and assignments goes to a shell. */
function programIn(given: string): PlainProgram {
  const line = given.replace(/\s+#[^"']*$/, "").replace(/\s+&$/, "");
  const needsShell = /[$`|;&<>*]/.test(line.replace(/'[^']*'|"[^"$`]*"/g, ""));
  const words = unlessThrown(() => split(line.replace(/^(cross-env|env|nohup|exec) /, "")), []);
  const start = words.findIndex((word) => !ASSIGNMENT.test(word));
  if (needsShell || start < 0) return { command: ["sh", "-c", line] };
  const env = Object.fromEntries(words.slice(0, start).map((word) => word.split(/=(.*)/s, 2)));
  return { command: words.slice(start), ...(start > 0 && { env }) };
}

/** The flags and the package or files of `go run`, which would compile at each start. */
function goPackageOf({ command: [program, verb, ...words] }: PlainProgram): string[] {
  if (program !== "go" || verb !== "run") return [];
  const start = words.findIndex((word) => !word.startsWith("-"));
  const end = [...words, ""].findIndex((word, i) => i >= start && !word.endsWith(".go"));
  return words.slice(0, Math.max(start + 1, end));
}

/** What the lines of equal nodes have in common: the program and its script, without numbers. */
function stemOf(line: string): string {
  const words = line
    .split(/\s+/)
    .filter((word) => !ASSIGNMENT.test(word) && !/^(cross-env|env|nohup)$/.test(word));
  const file = words.slice(0, 4).findIndex((word) => /^[^-\d].*\.[a-z]+$|^\.?\//.test(word));
  const stem =
    file < 0
      ? words
          .slice(0, 3)
          .join(" ")
          .split(/ -| \d/)[0]
      : words.slice(0, file + 1).join(" ");
  return withoutNumbers(stem ?? "");
}

/** The stem of a line. Undefined unless it may start a node of the project. */
function startedBy(line: string): string | undefined {
  const [program = "", verb = ""] = programIn(line).command;
  const words = `${stemOf(line)} ${/^\w+$/.test(verb) ? verb : ""}`;
  return STARTER.test(program) && !NOT_A_NODE.test(words.replace(BUILT, "")) ? stemOf(line) : undefined;
}

export function scriptsIn({ root, files }: Tree): ReadonlyMap<string, string> {
  return files.includes("package.json") ? scriptsOf(packageAt(root)) : new Map();
}

/** The package's build, if the text names a folder that builds write. */
export function buildFor(tree: Tree, text: string): string[] | undefined {
  return BUILT.test(text) && scriptsIn(tree).has("build") ? ["npm", "run", "build"] : undefined;
}

export function commandOf(line: string): string[] {
  return /^[\w ./:-]+$/.test(line) ? line.split(/ +/) : ["sh", "-c", line];
}

export function withoutNumbers(text: string): string {
  return text
    .replace(/^(node|server|peer|replica)[a-e]$/, "$1#")
    .replace(/\d+|(?<=[-_])[a-e]$|(?<=[a-z_ -])[A-E]$/g, "#");
}

/** The groups of at least two items that have the same key. */
export function groups<Item>(items: readonly Item[], keyOf: (item: Item) => string | undefined): Item[][] {
  const keys = items.map(keyOf);
  return [...new Set(keys)]
    .map((key) => items.filter((_, i) => key !== undefined && keys[i] === key))
    .filter((group) => group.length > 1);
}
