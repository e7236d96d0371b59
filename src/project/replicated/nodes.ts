/** Recognises a cluster: services that repeat in a Compose file, a command for each node, or Raft in the source. */
import { basename, join, posix, relative } from "node:path";
import { split } from "shlex";
import { imageOf } from "../../../cluster/docker/compose/container.ts";
import { overrideOf, readMerged } from "../../../cluster/docker/compose/file.ts";
import { portsOfService } from "../../../cluster/docker/compose/programs.ts";
import { composeLayout } from "../../../cluster/docker/compose/services.ts";
import { buildStepsOf } from "../../../cluster/docker/dockerfile/image.ts";
import type { Program } from "../../../cluster/services/program.ts";
import { packageAt, scriptsOf } from "../../../cluster/services/start/packages.ts";
import { ASSIGNMENT } from "../../../cluster/services/start/shell.ts";
import { quoted } from "../../../cluster/shell.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { type Part, partOf } from "../../../workloads/openapi/parts.ts";
import { codeIn, isSource, type Tree } from "../application/tree.ts";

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
}

const COMPOSE_FILE = /(^|\/)(docker-)?compose([.-][\w.-]+)?\.ya?ml$/;
const STARTER = /^(node|npm|npx|pnpm|yarn|tsx|ts-node|python3?|go|\.\/[\w./-]+)$/;
const NOT_A_NODE = /test|lint|build|example|demo|bench|client|curl|kill|stop|clean|logs?\b/i;
const BUILT = /\b(dist|build|lib|out)\b/;

/** Undefined if the project shows no cluster. */
export function clusterIn(tree: Tree): FoundCluster | undefined {
  const [composed] = tree.files
    .filter((file) => COMPOSE_FILE.test(file) && !file.includes(".override."))
    .flatMap((file) => inCompose(tree, file) ?? []);
  const found = composed ?? inScripts(tree) ?? inLines(tree, (line) => portsIn(line).length > 0);
  if (found !== undefined || !hasRaft(tree)) return found;
  // Elsewhere, numbered commands without ports are more likely steps or workers.
  return inLines(tree, (line) => /\d|\b[A-E]$/.test(line)) ?? withoutCommands(tree);
}

/** Whether the source names both of Raft's requests, or imports a library of that name. */
export function hasRaft(tree: Tree): boolean {
  const code = codeIn(tree, tree.files.filter(isSource));
  const hasRequests = /append[_-]?entr(y|ies)/i.test(code) && /request[_-]?vote|vote[_-]?request/i.test(code);
  return hasRequests || /^\s*(import )?(\w+ )?"[\w.-]+\.\w+\/[\w./-]*\braft(\/v\d+)?"$/m.test(code);
}

function withoutCommands(tree: Tree): FoundCluster {
  const main = tree.files.includes("package.json") ? packageAt(tree.root).manifest.main : undefined;
  return {
    source: "the source has Raft, so it is taken for a replicated store",
    nodes: [],
    build: buildFor(tree, [main, ...scriptsIn(tree).values()].join(" ")),
  };
}

/** The numbers of a text that may be ports. */
export function portsIn(text: string): number[] {
  const numbers = (text.match(/(?<![\w.])\d{4,5}(?!\w|\.\d)/g) ?? []).map(Number);
  return [...new Set(numbers)].filter((number) => number >= 1024 && number < 2 ** 16);
}

function inCompose(tree: Tree, file: string): FoundCluster | undefined {
  const path = join(tree.root, file);
  const override = overrideOf(path);
  const second = override && posix.join(posix.dirname(file), basename(override));
  const document =
    unlessThrown(() => readMerged(path, override)) ?? unlessThrown(() => readMerged(path, undefined));
  const services = new Map(
    Object.entries(partOf(partOf(document).services)).map(([name, each]) => [name, partOf(each)]),
  );
  const originOf = ({ build, image, volumes }: Part): string | undefined => {
    const source =
      build ?? [...services.values()].find((other) => other.build && image && other.image === image)?.build;
    const {
      context = ".",
      dockerfile = "Dockerfile",
      target,
    } = typeof source === "string" ? ({ context: source } as Part) : partOf(source);
    if (source !== undefined) return JSON.stringify([posix.join(String(context), "."), dockerfile, target]);
    return /"\.\.?\/?:/.test(JSON.stringify(volumes ?? [])) ? String(image) : undefined;
  };
  const built = groups([...services.keys()], (name) => originOf(services.get(name) as Part));
  const names = built
    .flatMap((group) => [...groups(group, withoutNumbers), group])
    .find((group) => arePeers(group, services));
  if (names === undefined) return undefined;
  // What is wrong with the file is reported when the nodes are started.
  const layout = unlessThrown(() => composeLayout({ file: path, override, nodes: names }));
  const images = unlessThrown(() => layout?.nodes.map((service) => imageOf(service, layout))) ?? [];
  const steps = images.slice(0, 1).flatMap(buildStepsOf);
  const lines = steps.map(({ line, folder = "" }) =>
    relative(tree.root, folder) === "" ? line : `(cd ${quoted([relative(tree.root, folder)])} && ${line})`,
  );
  const copied = images
    .slice(0, 1)
    .flatMap(({ origins, skipped, command }) => [
      ...Array.from(origins.values(), (local) => relative(tree.root, local)),
      ...skipped.flatMap(({ why, text }) => (why === "missing" ? text : [])),
      ...command,
    ]);
  return {
    source: `${names.join(", ")} of ${file}${second ? ` with ${second}` : ""}`,
    nodes: names.map((name, i) => {
      const [service, image] = [layout?.nodes[i], images[i]];
      return {
        text: JSON.stringify([services.get(name), image?.env]),
        ports: service && image ? portsOfService(service, image) : [],
      };
    }),
    compose: {
      file,
      ...(second && { override: second }),
      ...(names.length < services.size && { nodes: names }),
    },
    build: lines.length > 0 ? commandOf(lines.join(" && ")) : buildFor(tree, copied.join(" ")),
  };
}

/** An API and its worker are built alike too, and so are the replicas of a service that keeps its state in a database. */
function arePeers(names: readonly string[], services: ReadonlyMap<string, Part>): boolean {
  const knows = (name: string, other: string): boolean => {
    const [{ environment, command, entrypoint }, { container_name: container, hostname }] = [name, other].map(
      (each) => services.get(each),
    ) as [Part, Part];
    const words = JSON.stringify([environment, command, entrypoint]).split(/[^\w-]/);
    return name !== other && [other, container, hostname].some((host) => words.includes(host as string));
  };
  const others = [...services.keys()].filter((name) => !names.includes(name));
  const needs = (name: string, other: string): boolean =>
    JSON.stringify(services.get(name)?.depends_on ?? []).includes(JSON.stringify(other));
  const usesOthers = names.some((name) => others.some((other) => knows(name, other) || needs(name, other)));
  const knowing = names.filter((name) => names.some((other) => knows(name, other)));
  if (new Set(names.map(withoutNumbers)).size === 1)
    return knowing.length > 0 || (names.length > 2 && !usesOthers);
  const programs = names.map((name) => [services.get(name)?.command ?? []].flat().join(" ").split(" -")[0]);
  const isAlike = new Set(programs.map((text = "") => withoutNumbers(text))).size === 1;
  return names.length > 2 && isAlike && !usesOthers && knowing.length >= names.length - 1;
}

/** Scripts of package.json such as `node1`, `node2` and `node3`. */
function inScripts(tree: Tree): FoundCluster | undefined {
  const scripts = scriptsIn(tree);
  const numbered = [...scripts.keys()].filter((name) => /\d/.test(name) && !NOT_A_NODE.test(name));
  const names = groups(numbered, withoutNumbers).find((group) => {
    const lines = group.map((name) => scripts.get(name) as string);
    const programs = lines.map((line) =>
      withoutNumbers(programIn(line)?.command?.slice(0, 2).join(" ") ?? ""),
    );
    const isServer =
      /node|peer|replica|server|start|dev/.test(group[0] ?? "") || portsIn(lines.join()).length > 2;
    return (
      group.length > 2 &&
      isServer &&
      new Set(lines).size === lines.length &&
      new Set(programs).size === 1 &&
      programs[0] !== ""
    );
  });
  if (names === undefined) return undefined;
  const lines = names.map((name) => scripts.get(name) as string);
  return {
    source: `the scripts ${names.join(", ")} of package.json`,
    nodes: lines.map((text, i) => nodeOf(text, { command: ["npm", "run", names[i] as string] }, i)),
    build: buildFor(tree, lines.join(" ")),
  };
}

/** Lines of a shell script or the README that start one program, each with other ports or another number. */
function inLines(tree: Tree, mayStart: (line: string) => boolean): FoundCluster | undefined {
  for (const file of tree.files.filter((each) => /^([\w-]+\/)?[\w.-]+\.sh$|^readme\.md$/i.test(each))) {
    const all = tree
      .text(file)
      .replaceAll("\\\n", " ")
      .split("\n")
      .map((line) => line.replace(/^\s*\$ |\s+(#|\d?>|&>?).*/g, "").trim());
    const starting = [...new Set(all)].filter((line) => mayStart(line) && !/[$|;<`]/.test(line));
    const lines = groups(starting, (line) => {
      const words = programIn(line)?.command?.map(String) ?? [];
      const stem =
        words
          .slice(0, 3)
          .join(" ")
          .split(/ -| \d/)[0] ?? "";
      return NOT_A_NODE.test(stem.replace(BUILT, "")) || stem === "" ? undefined : withoutNumbers(stem);
    })
      .map(distinctNodes)
      .find((group) => group.length > 2);
    if (lines === undefined) continue;
    const programs = lines.map((line) => programIn(line) as Program);
    const [first, verb, main = "."] = programs[0]?.command?.map(String) ?? [];
    const isGoRun = first === "go" && verb === "run";
    const compiling = all.find((line) => /^(go|cargo) build\b[^$|;&<`]*$/.test(line));
    const scripts = programs[0]?.command?.map((word) => scriptsIn(tree).get(String(word))) ?? [];
    return {
      source: `${lines.length} commands in ${file}`,
      nodes: programs.map((program, i) =>
        nodeOf(
          lines[i] as string,
          isGoRun
            ? { ...program, command: ["./faultline-app", ...(program.command ?? []).slice(3)] }
            : program,
          i,
        ),
      ),
      build: isGoRun
        ? ["go", "build", "-o", "faultline-app", main]
        : compiling
          ? commandOf(compiling)
          : buildFor(tree, [...lines, ...scripts].join(" ")),
    };
  }
  return undefined;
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

/** Undefined unless the line starts a program of the project. */
function programIn(line: string): Program | undefined {
  const words = unlessThrown(() => split(line.replace(/^(cross-env|env|nohup) /, "")), []);
  const start = words.findIndex((word) => !ASSIGNMENT.test(word));
  if (!STARTER.test(words[start] ?? "")) return undefined;
  const env = Object.fromEntries(words.slice(0, start).map((word) => word.split(/=(.*)/s, 2)));
  return { command: words.slice(start), ...(start > 0 && { env }) };
}

function scriptsIn({ root, files }: Tree): ReadonlyMap<string, string> {
  return files.includes("package.json") ? scriptsOf(packageAt(root)) : new Map();
}

/** The package's build, if the text names a folder that builds write. */
function buildFor(tree: Tree, text: string): string[] | undefined {
  return BUILT.test(text) && scriptsIn(tree).has("build") ? ["npm", "run", "build"] : undefined;
}

function commandOf(line: string): string[] {
  return /^[\w ./:-]+$/.test(line) ? line.split(/ +/) : ["sh", "-c", line];
}

function withoutNumbers(text: string): string {
  return text
    .replace(/^(node|server|peer|replica)[a-e]$/, "$1#")
    .replace(/\d+|(?<=[-_])[a-e]$|(?<=[a-z_ -])[A-E]$/g, "#");
}

/** The groups of at least two items that have the same key. */
function groups<Item>(items: readonly Item[], keyOf: (item: Item) => string | undefined): Item[][] {
  const keys = items.map(keyOf);
  return [...new Set(keys)]
    .map((key) => items.filter((_, i) => key !== undefined && keys[i] === key))
    .filter((group) => group.length > 1);
}
