/** A cluster from a Procfile, with the variables that Foreman and Goreman give to its lines. */
import { join } from "node:path";
import { isFile } from "../../../cluster/files.ts";
import { readEnvFile } from "../../../cluster/services/env-file.ts";
import { quoted } from "../../../cluster/shell.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Note } from "../application/server.ts";
import type { Tree } from "../application/tree.ts";
import {
  clusterOf,
  FEWEST_NODES,
  type FoundCluster,
  groups,
  joinContinued,
  portsIn,
  stemOf,
  withoutNumbers,
} from "./commands.ts";
import type { Script } from "./script.ts";

interface Entry {
  readonly name: string;
  readonly line: string;
  readonly position: number;
}

const ENTRY = /^([\p{L}\p{M}\d_.-]+)\s*:\s*(.*\S)/u;
/** Both tools give the lines of a Procfile these values of PORT, unless they are told another first one. */
const [FIRST_PORT, PORT_STEP] = [5_000, 100];
/** The line that a platform runs once before each deployment. */
const RELEASE = "release";

/** The lines of a Procfile that are alike, or all of them if the project `isStore`. Throws UsageError. */
export function inProcfile(tree: Tree, isStore: boolean): FoundCluster | undefined {
  const { entries, unread } = procfileOf(tree);
  const nodes = nodesAmong(
    entries.filter(({ name }) => name !== RELEASE),
    isStore,
  );
  if (unread !== undefined && (isStore || nodes.length > 0))
    throw new UsageError(
      `the Procfile's line ${JSON.stringify(unread)} cannot be read; give it a name, a colon and a command, as in "n1: ./server --id 1"`,
    );
  if (nodes.length === 0) return undefined;
  const { variablesOf, ...settings } = settingsOf(tree);
  const lines = nodes.map((entry) => entry.line.replace(/\$(PORT\b|\{PORT\})/g, variablesOf(entry).PORT));
  const cluster = clusterOf(
    tree,
    `${nodes.map(({ name }) => name).join(", ")} of the Procfile`,
    lines,
    tree.text("README.md"),
  );
  const others = entries.filter((entry) => !nodes.includes(entry));
  return {
    ...cluster,
    nodes: cluster.nodes.map((node, i) => ({
      ...node,
      program: { ...node.program, env: { ...variablesOf(nodes[i] as Entry), ...node.program?.env } },
    })),
    ...settings,
    // A line may have steps that must not be repeated when its node restarts, or be no node at all.
    isExcerpt:
      others.length > 0 || new Set(lines.map(stemOf)).size > 1 || lines.some((line) => /&&|;/.test(line)),
    notes: [...settings.notes, ...others.map(omitted)],
  };
}

/** A script that runs the release, and then all other lines at once. Undefined without a Procfile, and for that of a service. */
export function procfileAsScript(tree: Tree): Script | undefined {
  const { entries } = procfileOf(tree);
  if (entries.length === 0 || entries.some(({ name }) => name === "web")) return undefined;
  const { variablesOf, ...settings } = settingsOf(tree);
  const lineOf = (entry: Entry): string =>
    quoted([
      "env",
      ...Object.entries(variablesOf(entry)).map((pair) => pair.join("=")),
      "sh",
      "-c",
      entry.line,
    ]);
  const text = [
    ...entries.filter(({ name }) => name === RELEASE).map(lineOf),
    ...entries.filter(({ name }) => name !== RELEASE).map((entry) => `${lineOf(entry)} &`),
  ].join("\n");
  return { name: "the Procfile", text, command: ["sh", "-c", text], settings };
}

/** `unread` is the first line that has not the form of an entry. */
function procfileOf(tree: Tree): { entries: Entry[]; unread: string | undefined } {
  const rows = joinContinued(tree.text("Procfile").replace(/^\s*#.*/gm, "")).match(/\S.*/g) ?? [];
  const entries = rows.flatMap((row, position) => {
    const [, name, line] = ENTRY.exec(row) ?? [];
    return name && line ? { name, line, position } : [];
  });
  return { entries, unread: rows.find((row) => !ENTRY.test(row)) };
}

interface Settings extends Pick<FoundCluster, "envFile" | "variables"> {
  readonly notes: readonly Note[];
  /** What the tool adds for one line. */
  variablesOf(entry: Entry): { readonly PORT: string; readonly PS?: string };
}

function settingsOf(tree: Tree): Settings {
  const envFile = isFile(join(tree.root, ".env")) ? ".env" : undefined;
  const variables = envFile ? readEnvFile(join(tree.root, envFile)) : {};
  const options = tree.files.find((file) => /^\.[fg]oreman$/.test(file));
  const notes: Note[] = [];
  if (envFile) notes.push(["settings", `each run reads ${envFile}, so CI needs that file too`]);
  if (options) notes.push(["unsure", `the options in ${options} are not followed`]);
  const readme = tree.text("README.md");
  // Only Foreman takes the first port from the variables, and tells each process its name.
  const usesGoreman = /goreman/i.test(readme) && !/foreman/i.test(readme);
  const first = (!usesGoreman && Number(variables.PORT)) || FIRST_PORT;
  const variablesOf: Settings["variablesOf"] = ({ name, position }) => ({
    PORT: String(first + PORT_STEP * position),
    ...(!usesGoreman && { PS: `${name}.1` }),
  });
  return { envFile, variables, notes, variablesOf };
}

function nodesAmong(entries: readonly Entry[], isStore: boolean): readonly Entry[] {
  // A service has its `web` beside workers, which listen nowhere.
  const isService = entries.some(({ name }) => name === "web");
  if (isStore && !isService && entries.length > 1) return entries;
  const alike = [
    ...groups(entries, ({ name }) => withoutNumbers(name)),
    ...groups(entries, ({ line }) => stemOf(line)),
  ];
  const mayBeNodes = (group: readonly Entry[]): boolean =>
    group.length >= FEWEST_NODES && (!isService || group.every(({ line }) => portsIn(line).length > 0));
  return alike.sort((a, b) => b.length - a.length).find(mayBeNodes) ?? [];
}

function omitted({ name }: Entry): Note {
  const remedy =
    name === RELEASE
      ? "if the nodes need it, make it the system's build"
      : "if it is a node, add it to nodes";
  return ["unsure", `${name} of the Procfile is not started; ${remedy}`];
}
