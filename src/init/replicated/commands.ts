/** A cluster from a start command for each node: in a Procfile, package.json, a shell script, the README or a user's answers. */
import { basename, resolve } from "node:path";
import { split } from "shlex";
import { isFile } from "../../../cluster/files.ts";
import { onPath } from "../../../cluster/installation.ts";
import type { Program } from "../../../cluster/services/program.ts";
import { packageAt, scriptsOf } from "../../../cluster/services/start/packages.ts";
import { ASSIGNMENT } from "../../../cluster/services/start/shell.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Note } from "../application/server.ts";
import type { Tree } from "../application/tree.ts";
import { type GoRun, goRunIn } from "./go-run.ts";

interface FoundNode {
  /** What starts it, as the project has it. */
  readonly text: string;
  /** The ports that a Compose file declares for it, or that it has opened when a script started it. */
  readonly ports: readonly number[];
  /** Undefined for a service of a Compose file. */
  readonly program?: Program;
}

/** A text in the nodes' programs that holds for one run only. The definition refuses to run until the user replaces it. */
export interface Gap {
  readonly text: string;
  /** It completes the sentence "the definition cannot …". */
  readonly what: string;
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
  /** The file of variables that all nodes get. The definition reads it, since it may hold secrets. */
  readonly envFile?: string | undefined;
  /** What that file holds now. */
  readonly variables?: { readonly [name: string]: string };
  /** What the output says about the source, such as the lines that were not taken for nodes. */
  readonly notes?: readonly Note[];
  /** Whether its commands are only some lines of their file, so that what prepares or joins the nodes may be missing. */
  readonly isExcerpt?: boolean;
  /** The PATH with which the start script ran, if the nodes are the servers of one. */
  readonly scriptPath?: string;
  readonly gaps?: readonly Gap[];
  /** Whether the commands were typed, so that no file has them. */
  readonly isTyped?: boolean;
}

/** What tells a command from the other lines of a document, besides the programs that are installed. */
const STARTER =
  /^(node|npm|npx|pnpm|yarn|tsx|ts-node|python[\d.]*|go|java|ruby|(\.|bin|build|target)\/[\w./-]+)$/;
/** Such as `$ `, `> ` and `(venv) me@laptop:~/kv$ `. */
const PROMPT = /^\s*(?:\(\S+\) )?(?:\[[^\]]*\]|[\w.-]+@\S+ ?\S*? ?|\S*?)[$%>❯➜] +/;
const NOT_A_NODE = /test|lint|build|example|demo|bench|client|curl|kill|stop|clean|logs?\b/i;
/** Installed programs that documents give a port too, but that are no servers. */
const TOOL =
  /(cli|ctl|sh|admin|sql)$|^(docker|podman|nc|ncat|netcat|socat|telnet|wget|http|echo|printf|mkdir|rm|cp|mv|ls|cat|sed|tail|touch|lsof|fuser|sudo|open|git|iptables|ufw)$/;
/** Scripts of these names start one server in several ways. */
const OF_STAGE = /prod|stag|debug|preview/i;
const BUILT = /\b(dist|build|lib|out)\b/;
export const FEWEST_NODES = 3;

/** The numbers of a text that may be ports. */
export function portsIn(text: string): number[] {
  const numbers = (text.match(/(?<![\w.])\d{4,5}(?!\w|\.\d)/g) ?? []).map(Number);
  return [...new Set(numbers)].filter((number) => number >= 1024 && number < 2 ** 16);
}

/** A node for each line, in any language. `document` is a text that may say how the program is compiled. */
export function clusterOf(tree: Tree, source: string, lines: readonly string[], document = ""): FoundCluster {
  const runs = lines.map((line) => goRunIn(wordsIn(line)));
  const buildOf = ({ before, main }: GoRun, output: string): string =>
    [...before.filter((word) => /^(GO|CGO_)/.test(word)), "go build -o", output, ...main].join(" ");
  const distinct = [...new Map(runs.flatMap((run) => (run ? [[buildOf(run, ""), run] as const] : [])))];
  const nameOf = (run: GoRun): string =>
    `faultline-app${distinct.findIndex(([key]) => key === buildOf(run, "")) || ""}`;
  const programs = runs.map((run, i) =>
    programIn(run ? [...run.before, `./${nameOf(run)}`, ...run.rest].join(" ") : (lines[i] as string)),
  );
  const compiling =
    distinct.length > 0
      ? distinct.map(([, run]) => buildOf(run, nameOf(run))).join(" && ")
      : linesOf(document).find((line) => /^(go|cargo) build\b[^$|;&<`]*$/.test(line));
  const scripts = programs.flatMap(({ command }) => command.map((word) => scriptsIn(tree).get(word)));
  return {
    source,
    nodes: programs.map((program, i) => nodeOf(lines[i] as string, program, i)),
    build: compiling ? commandOf(compiling) : buildFor(tree, [...lines, ...scripts].join(" ")),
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
      return {
        ...clusterOf(tree, `${lines.length} commands in ${file}`, lines, tree.text(file)),
        isExcerpt: true,
      };
  }
  return undefined;
}

/** Joins each line that ends in a backslash with the next. */
export function joinContinued(text: string): string {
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
  const line = wordsIn(given).join(" ").replace(/\s+&$/, "");
  const needsShell = /[$`|;&<>*(]|(^|[\s=])~/.test(line.replace(/'[^']*'|"[^"$`]*"/g, ""));
  const words = unlessThrown(() => split(line.replace(/^(cross-env|env|nohup|exec) /, "")), []);
  const start = words.findIndex((word) => !ASSIGNMENT.test(word));
  if (needsShell || start < 0) return { command: ["sh", "-c", line] };
  const env = Object.fromEntries(words.slice(0, start).map((word) => word.split(/=(.*)/s, 2)));
  return { command: words.slice(start), ...(start > 0 && { env }) };
}

/** The words of a shell's line before its comment, with their quotes. */
function wordsIn(line: string): string[] {
  const words = line.match(/(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|\S)+/g) ?? [];
  return words.slice(
    0,
    [...words, "#"].findIndex((word) => word.startsWith("#")),
  );
}

/** What the lines of equal nodes have in common: the program and its script, without numbers. */
export function stemOf(line: string): string {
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
  const isInstalled = /^[\w/][\w./+-]*$/.test(program) && !TOOL.test(basename(program)) && isProgram(program);
  return (STARTER.test(program) || isInstalled) && !NOT_A_NODE.test(words.replace(BUILT, ""))
    ? stemOf(line)
    : undefined;
}

/** Servers are often installed in sbin, which is not on every user's PATH. */
function isProgram(name: string): boolean {
  return (
    onPath(name) !== undefined ||
    ["/usr/sbin", "/usr/local/sbin"].some((folder) => isFile(resolve(folder, name)))
  );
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
