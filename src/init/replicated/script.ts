/** Runs a project's start script on one simulated machine, where it reaches no real network and changes no real file. */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { quoted } from "../../../cluster/shell.ts";
import { ScriptTrace, type TracedCommand } from "../../../cluster/simulator/linux/script-trace.ts";
import { lacksSupervisor } from "../../../cluster/simulator/linux/supervisor/sandbox.ts";
import { OBSERVER, type Observed } from "../../../cluster/simulator/programs/observer.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import type { ClientContext } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Note } from "../application/server.ts";
import type { Tree } from "../application/tree.ts";
import { FEWEST_NODES, type FoundCluster, groups, stemOf } from "./commands.ts";
import { namedPaths, oldDataIn, unknownFilesIn } from "./old-data.ts";
import { procfileAsScript } from "./procfile.ts";
import { notesOnBranches } from "./script-branches.ts";
import { nodesIn } from "./script-nodes.ts";
import { patternOf } from "./script-substitution.ts";
import { bootOnce, systemNameIn } from "./trial.ts";

export interface Script {
  /** What the output calls it. */
  readonly name: string;
  readonly text: string;
  readonly command: readonly string[];
  /** The variables of the project's `.env`, and the file that holds them. */
  readonly settings?: Pick<FoundCluster, "envFile" | "variables" | "notes">;
}

const OF_START = /start|run|cluster|launch|boot|local|nodes|serve|dev|(^|[\W_])up\b/i;
const OF_OTHER_JOB = /test|lint|bench|client|kill|stop|clean|down|install|deploy|release|build/i;
/** What starts several programs: a loop, a job in the background, or a program that puts itself there. */
const STARTS_SEVERAL = /[^&]&([^&>]|$)|\b(for|while)\s|daemon|detach|fork|\bstart\b/;
/** These compile or need a daemon of the machine, which is too slow or impossible in the simulator. */
const NEEDS_HOST =
  /^[^#\n]*\b(go (run|build)|cargo|mvn|gradlew?|docker|podman|kubectl|ssh|npm|npx|yarn|pnpm)\s/m;
const MOST_SCRIPTS = 3;

const [LOG, STATUS] = ["/dev/shm/script.log", "/dev/shm/script.status"];
/**
 * A simulated machine has one user, who is not root. So these programs only run their command, and `chown` does nothing.
 * The real `hostname -I` finds no address there.
 */
const AS_USER = `#!/bin/sh
case $0$1 in */hostname-[iI]) echo 127.0.0.1; exit;; */hostname*) echo localhost; exit;; esac
case $0 in */chown) exit;; */sudo) named=yes;; *) named=;; esac
while [ $# -gt 0 ]; do
  case $1 in
    -c) exec sh -c "$2";;
    -u) named=yes; shift 2;;
    -g|-s) shift 2;;
    -*) shift;;
    *) [ "$named" ] && break; named=yes; shift;;
  esac
done
exec env "$@"`;
/** The machine outlasts the script, since the script may leave its servers behind, or signal its whole group. */
const WRAPPER = `trap : TERM INT HUP
mkdir /dev/shm/bin
for name in sudo su runuser gosu chown hostname; do printf %s "$0" >/dev/shm/bin/$name; done
chmod +x /dev/shm/bin/*
PATH=/dev/shm/bin:$PATH "$@" >${LOG} 2>&1
echo $? >${STATUS}
while :; do sleep 1d; done`;
/** In virtual seconds: how long nothing new may happen before the script counts as done, and how long it may take. */
const [QUIET, LONGEST] = [8, 90];
const IDLE = /^(sleep|tail|tee|cat|sed|[gm]?awk|grep|logger|ts)$/;
const LOG_LINES = 6;
/** The trial of the definition has another seed, so a copied id does not work there by chance. */
const SEED = 2;

/** The shell scripts that may start a cluster, the likeliest first. Unless the project `isStore`, their names have to say so. */
function startScriptsIn({ files, text }: Tree, isStore: boolean): Script[] {
  const interpreterOf = (file: string): string[] | undefined =>
    /^#! *(.*\b(?:ba|da|k|z)?sh\b.*)/.exec(text(file))?.[1]?.trim().split(/\s+/) ??
    (file.endsWith(".sh") ? [existsSync("/bin/bash") ? "bash" : "sh"] : undefined);
  const rank = (file: string): number =>
    /start|cluster/i.test(basename(file)) ? 0 : OF_START.test(basename(file)) ? 1 : 2;
  return files
    .filter((file) => /^([\w-]+\/)?[\w-]+(\.[\w.-]*sh)?$/.test(file) && (isStore || rank(file) < 2))
    .filter((file) => /start/i.test(basename(file)) || !OF_OTHER_JOB.test(basename(file)))
    .filter((file) => rank(file) === 0 || STARTS_SEVERAL.test(text(file)))
    .sort((a, b) => rank(a) - rank(b))
    .flatMap((file) => {
      const interpreter = interpreterOf(file);
      // A script may also stop the cluster, and be told which of both to do.
      const verb = /^\s*(?:\S*\|)?["']?(start|up)["']?(?:\|\S*)?\)/m.exec(text(file))?.slice(1) ?? [];
      return interpreter
        ? { name: file, text: text(file), command: [...interpreter, `./${file}`, ...verb] }
        : [];
    })
    .slice(0, MOST_SCRIPTS);
}

/**
 * The cluster of the first script that starts one, or else why the first has started none. Undefined if there is no
 * script. `found` is what the project's files have shown, which a script has to improve on. Rejects with UsageError if
 * the project has the data of an earlier start.
 */
export async function observedCluster(
  tree: Tree,
  found: FoundCluster | undefined,
  isStore: boolean,
  announce: (line: string) => void,
): Promise<FoundCluster | UsageError | undefined> {
  if (found?.nodes.length && !found.isExcerpt) return undefined;
  const procfile = isStore || found ? procfileAsScript(tree) : undefined;
  const scripts = procfile ? [procfile] : startScriptsIn(tree, isStore);
  let failure: UsageError | undefined;
  for (const script of scripts) {
    const [, tool] = NEEDS_HOST.exec(script.text) ?? [];
    if (tool === undefined)
      announce(`Running ${script.name} in the simulator, to see which servers it starts.`);
    const cluster = tool
      ? new UsageError(`${script.name} uses ${tool}, which init does not run in the simulator.`)
      : await clusterOfScript(tree, script);
    if (cluster instanceof UsageError) failure ??= cluster;
    else if (isStore || arePeers(cluster)) {
      const found = oldDataIn(cluster.trace, tree.root, script.name);
      if (found instanceof UsageError) throw found;
      return { ...cluster, notes: [...(cluster.notes ?? []), ...found] };
    }
  }
  return failure;
}

/** The script of a service also starts several servers, such as its API, a database and a proxy. */
function arePeers({ nodes }: FoundCluster): boolean {
  return groups(nodes, ({ text }) => stemOf(text)).some(({ length }) => length >= FEWEST_NODES);
}

/** The script has started one server without an error, so it may have nothing to correct. */
export class SingleServer extends UsageError {}

interface ScriptRun {
  readonly trace: ScriptTrace;
  readonly status: number;
  readonly log: readonly string[];
  /** The address of the machine. */
  readonly address: string;
  readonly failure: UsageError | undefined;
}

async function runOf(tree: Tree, { command, settings }: Script): Promise<ScriptRun> {
  const trace = new ScriptTrace(tree.root);
  let [status, log]: [number, string[]] = [0, []];
  let address = "";
  const observed: Observed = { [OBSERVER]: { attach() {}, watcher: trace } };
  const system: Parameters<typeof bootOnce>[1] = {
    ...observed,
    defaults: { place: "simulated", nodes: 1 },
    program: () => ({
      command: ["sh", "-c", WRAPPER, AS_USER, ...command],
      env: { ...settings?.variables },
      exposesLocalhost: true,
      worksIn: "project",
    }),
    async setup(context) {
      await untilQuiet(context, trace);
      address = context.addressOf(context.nodes[0] as NodeId);
      status = Number(trace.textOf(STATUS) ?? 0);
      const logs = trace.commands.flatMap(({ words, ports, code, log: file }) =>
        code === 0 || IDLE.test(words[0] ?? "") || ports.size > 0 ? [] : file,
      );
      log = [...new Set([LOG, ...logs.slice(-1)])].flatMap((file) => endOf(trace.textOf(file) ?? ""));
    },
  };
  const result = await bootOnce(systemNameIn(tree), system, SEED);
  return { trace, status, log, address, failure: result instanceof UsageError ? result : undefined };
}

/** A node for each server that the script starts, or else the error that says why it has started fewer than two. */
async function clusterOfScript(
  tree: Tree,
  script: Script,
): Promise<(FoundCluster & { readonly trace: ScriptTrace }) | UsageError> {
  const { name, settings } = script;
  const lack = lacksSupervisor();
  if (lack !== undefined)
    return new UsageError(`init cannot run ${name} in the simulator: ${withoutRealBackends(lack)}`);
  const { trace, status, log, address, failure } = await runOf(tree, script);
  if (failure) return new UsageError(`${name} cannot be run: ${withoutRealBackends(failure.message)}`);
  const source = [script.text, ...tree.files.filter((file) => file.endsWith(".sh")).map(tree.text)].join(
    "\n",
  );
  const { nodes, notes, gaps } = nodesIn(trace, tree.root, source);
  const played = tree.files.filter((file) => file.endsWith(".sh") && trace.loaded.has(join(tree.root, file)));
  const branches = notesOnBranches([script.text, ...played.map(tree.text)].join("\n"), trace.commands);
  const ending = status === 0 ? "" : `, and exited with ${status}`;
  const output =
    log.length === 0 ? ["It printed nothing."] : ["Its output ends:", ...log.map((line) => `  ${line}`)];
  if (nodes.length < 2) {
    // A script may refuse to start over old data.
    const found = status === 0 ? [] : oldDataIn(trace, tree.root, name);
    if (found instanceof UsageError) return found;
    const count = nodes.length === 0 ? "no server" : "only one server";
    const Failure = nodes.length === 1 && status === 0 ? SingleServer : UsageError;
    return new Failure(
      [
        `in the simulator, ${name} started ${count} with a TCP port${ending}.`,
        ...output,
        ...found.map(([, text]) => `${text}.`),
        ...(nodes.length === 0
          ? []
          : ["If you mean to test a single server, run faultline init process instead."]),
      ].join("\n"),
    );
  }
  const doubts =
    status === 0
      ? []
      : [`${name} started ${nodes.length} servers${ending}, so nodes or steps may be missing.`, ...output];
  return {
    source: `the ${nodes.length} servers that ${name} started`,
    // The machine's own address, if the script has looked it up, would lead to the first node alone.
    nodes: JSON.parse(JSON.stringify(nodes).replace(patternOf(address), "127.0.0.1")),
    gaps,
    trace,
    build: undefined,
    ...settings,
    scriptPath: trace.env?.PATH ?? "",
    notes: [
      [
        "script",
        `its commands and files were copied into the definition; after you change ${name}, delete faultline.config.mjs and run init again`,
      ],
      ...(settings?.notes ?? []),
      ...notes,
      ...branches,
      ...doubts.map((line): Note => ["unsure", line]),
    ],
  };
}

/**
 * Looks for old data as for a script, if the nodes are plain commands of a project that has been built. Rejects with
 * UsageError if there is some, and returns a note if the commands could not be watched.
 */
export async function requireNoOldData(
  tree: Tree,
  { nodes, compose, scriptPath, variables = {} }: FoundCluster,
): Promise<Note[]> {
  const unknown = compose === undefined && scriptPath === undefined ? unknownFilesIn(tree) : [];
  if (nodes.length === 0 || unknown.length === 0) return [];
  const lines = nodes.map(({ text, program: { command = [], env = {} } = {} }) => {
    const words = command[0] === "npm" ? ["sh", "-c", text] : command.map(String);
    return `${quoted(["env", ...Object.entries(env).map((pair) => pair.join("=")), ...words])} &`;
  });
  const text = ['PATH="$PWD/node_modules/.bin:$PATH"', ...lines].join("\n");
  const script = { name: "the start commands", text, command: ["sh", "-c", text], settings: { variables } };
  const run =
    lacksSupervisor() === undefined && !NEEDS_HOST.test(text) ? await runOf(tree, script) : undefined;
  const found = run ? oldDataIn(run.trace, tree.root, script.name) : [];
  if (found instanceof UsageError) throw found;
  if (run?.trace.commands.some(({ ports }) => ports.size > 0)) return found;
  const doubt = `the nodes start with the project's files, such as ${namedPaths(unknown)}. If an earlier start has left data among them, move that data out of the project`;
  return [["unsure", doubt]];
}

/** The last lines of a log, after its last error if a stack or a usage text has followed that. */
function endOf(log: string): string[] {
  const lines = log.match(/.*\S/g) ?? [];
  const [earlier, last] = [lines.slice(0, -LOG_LINES), lines.slice(-LOG_LINES)];
  const error = earlier.findLast((line) => /error|fatal|panic|not found/i.test(line));
  return error === undefined ? last : [error, "…", ...last];
}

/** A script rarely ends, so it is watched until it runs no new command, opens no port, and has no short sleep left. */
async function untilQuiet({ runtime }: ClientContext, trace: ScriptTrace): Promise<void> {
  const seen = new Set<string | TracedCommand>();
  for (let second = 0, end = QUIET; second < Math.min(end, LONGEST); second++) {
    await wait(runtime, SECOND);
    for (const command of trace.commands) {
      const { words, ports, code } = command;
      const pause =
        words[0] === "sleep" && !seen.has(command) ? Number.parseFloat(words[1] ?? "") : Number.NaN;
      const news = [words.join(" "), ports.size].join();
      // What still runs without a port may be a slow server, a preparation, or a request that waits for the servers.
      const isBusy = ports.size === 0 && code === undefined && !IDLE.test(basename(words[0] ?? ""));
      if (!seen.has(news) || isBusy) end = Math.max(end, second + QUIET);
      if (pause < LONGEST / 2) end = Math.max(end, second + pause + 2);
      seen.add(news).add(command);
    }
  }
}

/** The script is only watched in the simulator, so no other backend is a remedy. */
function withoutRealBackends(message: string): string {
  return message.replace(
    /(, or|;) (use|add) --place (processes|docker)( or --place docker)?| If it cannot do without these, use --place processes\./g,
    "",
  );
}
