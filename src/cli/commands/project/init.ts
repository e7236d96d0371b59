/** `faultline init`: a definition for the application in the working directory, or a small working project. */

import { spawnSync } from "node:child_process";
import { stdin, stdout } from "node:process";
import { createInterface } from "node:readline";
import { styleText } from "node:util";
import { Argument, Command, Option } from "commander";
import { installAdvice } from "../../../../cluster/installation.ts";
import { asTask } from "../../../../core/runner/tasks.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import type { Application } from "../../../init/application/definition.ts";
import { raisedNode } from "../../../init/node-version.ts";
import {
  type ClusterSystem,
  clusterSystems,
  type Starter,
  starters,
  writeStarter,
} from "../../../init/starter.ts";
import { WORKFLOW } from "../../../init/workflow.ts";
import { completeLock, declaredFaultline, installationOfCopy } from "../../../project/dependencies.ts";
import { COMMANDS, packageManager } from "../../../project/package-manager.ts";
import { listPhases } from "../../output/phases.ts";
import { resumeProgress } from "../../output/status.ts";
import { printable } from "../../output/terminal.ts";

const KINDS = ["store", "application"] as const;
type Kind = (typeof KINDS)[number];

const ABOUT_KINDS = `
Without a kind, init reads the code in this folder and works out how to start and test it. If it
takes the code for the wrong kind, name the right one:
  store        a replicated store, whose nodes form a cluster, or the etcd of a Compose file
  application  a service that keeps its data in a database

The other kinds are starters: small projects that work at once, for you to adapt.
  cluster      a nightly suite and two tuning studies, for the built-in Raft store or for etcd
  service      a Node.js service that uses PostgreSQL and Redis
  go           a Go service that uses etcd
  simulated    a replicated register, written in TypeScript for the simulator
  guest        a cluster of ordinary Node.js programs, which run in the simulator
  process      an HTTP server that runs as a real process
  docker       an HTTP server that runs in a container
  maelstrom    a node that speaks the protocol of Maelstrom, the workbench for toy systems`;

const NO_APPLICATION = `This folder has no application, so init creates the example project "simulated".
For another example, run init in an empty folder with one of ${starters.filter((name) => name !== "simulated").join(", ")}.

`;

const NEXT = `
  npx faultline run                  should pass: the system keeps its guarantee under faults
  npx faultline run --set bug=true   should fail: finds the planted bug
  npx faultline suite suite.yaml     runs many tests, as GitHub Actions will every night

Then put your own system into system.ts.
`;

const nextWithCluster = (system: ClusterSystem): string => `
  npx faultline suite                  tests ${system} under faults, as GitHub Actions will every night
  npx faultline repro split-brain      shows two leaders in the built-in store, and then the fix
  npx faultline repro watch-loss       shows a client that misses watch events, and then the fix
  npx faultline tune                   compares three election timeouts
  npx faultline tune throughput.yaml   compares the throughput of two batch sizes
  npx faultline report                 writes the newest run's report as one HTML file to send

${
  system === "etcd"
    ? `etcd must be installed (${installAdvice("apt-get install etcd-server")}). Other commands test it with --system etcd.
suite.yaml accepts the known bugs of the etcd on this machine, but the workflow installs that of its
runner's Linux. If the two versions differ, make the workflow install yours.`
    : "raftkv is the built-in Raft key-value store. Edit suite.yaml and tuning.yaml to change the tests."
}
`;

const NEXT_WITH_SERVICE = `
  npx faultline doctor                            looks for the servers of PostgreSQL and Redis
  npx faultline run                               should pass: no deposit is lost or booked twice
  npx faultline hunt --set bug=true --budget 10m  should fail: finds the planted mistake
  npx faultline suite suite.yaml                  runs many tests, as GitHub Actions will every night

Then put your own services into system.ts.
`;

const NEXT_WITH_GO = `
  go mod tidy && go build
  npx faultline doctor                            looks for etcd, and for what the simulator needs
  npx faultline hunt --set bug=true --budget 10m  should fail: finds the planted mistake
  npx faultline hunt --budget 10m                 should pass: tries faults at each call, then random ones
  npx faultline suite suite.yaml                  runs many tests, as GitHub Actions will every night

Then put your own service into system.ts.
`;

const TEST =
  "npx faultline maelstrom test -w broadcast --bin ./broadcast.mjs --time-limit 20 --nemesis partition";
const NEXT_WITH_MAELSTROM = `
  ${TEST}
      should pass: every message reaches every node
  ${TEST} --trials 20 -- --bug
      should fail: finds the planted bug, and shrinks the run
  npx faultline hunt
      searches for bugs, with random cluster sizes and faults

Then put your own node, in any language, into faultline.config.ts and after --bin.
`;

const NEXT_WITH_APPLICATION = `
  npx faultline run --faults none   shows whether it starts, and which operations succeed
  npx faultline hunt --budget 10m   tries faults at each call, then random ones

`;

const NEXT_WITH_STORE = `
  npx faultline run                  checks linearizability under faults
  npx faultline hunt                 looks for bugs at random
  npx faultline run --place docker   runs the same nodes in containers

`;

function guessesOf({ notes }: Application): string {
  const about = (wanted: string): string[] =>
    notes.flatMap(([subject, text]) => (subject === wanted ? text : []));
  const guessed = notes.flatMap(([subject, text]) =>
    ["to do", "unsure"].includes(subject) ? [] : `${subject.padEnd(12)}${text}`,
  );
  const list = (title: string, lines: readonly string[]): string =>
    lines.length === 0 ? "" : `\n${title}:\n${lines.map((line) => `  ${printable(line)}\n`).join("")}`;
  return list("Guessed", guessed) + list("Unsure", about("unsure")) + list("To do", about("to do"));
}

function nextFor(starter: Starter | Application, system: ClusterSystem = "raftkv"): string {
  if (typeof starter !== "string" && starter.isCluster) return starter.next ?? NEXT_WITH_STORE;
  if (typeof starter !== "string")
    return (
      (starter.toolchain.build ? `\n  ${printable(starter.toolchain.build)}` : "") + NEXT_WITH_APPLICATION
    );
  const own: { [kind in Starter]?: string } = {
    cluster: nextWithCluster(system),
    service: NEXT_WITH_SERVICE,
    go: NEXT_WITH_GO,
    maelstrom: NEXT_WITH_MAELSTROM,
  };
  return own[starter] ?? NEXT;
}

function commitAdvice(): string {
  const folder = spawnSync("git", ["rev-parse", "--show-prefix"], { encoding: "utf8" }).stdout?.trim();
  const advice = "Commit all these files, because CI installs Faultline from your repository.";
  if (!folder) return advice;
  return `${advice}
GitHub reads workflows only at the top of a repository. Move .github there. Then give the jobs
nightly and pull-request "defaults: { run: { working-directory: ${folder} } }", and put ${folder}
before each path of their caches and artifacts, as in "!${folder}store/latest".`;
}

async function projectHere(kind: Kind | undefined): Promise<Application | undefined> {
  const { recognise } = await import("../../../init/recognise.ts");
  // The terminal edits the lines itself, so Ctrl-C keeps its meaning, and pasted lines wait for their questions.
  const input =
    stdin.isTTY && stdout.isTTY && !process.env.CI
      ? createInterface({ input: stdin, terminal: false })
      : undefined;
  const answers = input?.[Symbol.asyncIterator]();
  const ask = async (question: string): Promise<string> => {
    stdout.write(question);
    const answer = await answers?.next();
    resumeProgress();
    if (answer?.done !== false) throw new UsageError("init got no answer, and wrote nothing; run it again");
    return answer.value.trim();
  };
  const say = (line: string): void => void stdout.write(`${printable(line)}\n`);
  return asTask("examining the project", () =>
    recognise(process.cwd(), kind, { say, ask: input && ask }),
  ).finally(() => input?.close());
}

/** Writes the files and completes the lock file, with a line for each step that takes time. */
async function write(
  starter: Starter | Application,
  system: ClusterSystem | undefined,
): Promise<{ readonly paths: readonly string[]; readonly isLocked: boolean }> {
  const endList = listPhases();
  try {
    const paths = await writeStarter(starter, system);
    return { paths, isLocked: completeLock(paths) };
  } finally {
    endList();
  }
}

/** A remark for the line of package.json, if its dependency on Faultline is no longer the `former` one. */
function dependencyChange(former: string | undefined): string {
  const current = declaredFaultline();
  return current === undefined || current === former
    ? ""
    : ` (the dependency faultline is now ${printable(current)})`;
}

export function initCommand(): Command {
  return new Command("init")
    .addArgument(
      new Argument(
        "[kind]",
        "what the code in this folder is, or which example project to create; both are explained below",
      ).choices([...KINDS, ...starters]),
    )
    .addOption(
      new Option(
        "--system <name>",
        "the store that init cluster tests; by default raftkv, the built-in Raft key-value store",
      ).choices(clusterSystems),
    )
    .addHelpText("after", ABOUT_KINDS)
    .action(async (kind: Starter | Kind | undefined, { system }: { readonly system?: ClusterSystem }) => {
      if (system !== undefined && kind !== "cluster")
        throw new UsageError(
          `--system is for the starter cluster; run faultline init cluster --system ${system}`,
        );
      const isStarter = kind !== undefined && kind !== "store" && kind !== "application";
      const starter = isStarter ? kind : ((await projectHere(kind)) ?? "simulated");
      const former = declaredFaultline();
      const { paths, isLocked } = await write(starter, system);
      if (!isStarter && typeof starter === "string") stdout.write(NO_APPLICATION);
      for (const path of paths)
        stdout.write(
          `${styleText("green", "wrote")} ${path}${path === "package.json" ? dependencyChange(former) : ""}\n`,
        );
      if (!isLocked)
        stdout.write("npm could not update package-lock.json, so run npm install before you commit it.\n");
      const raised = paths.includes(WORKFLOW) && raisedNode();
      if (raised) stdout.write(`\n${printable(raised)}\n`);
      if (typeof starter !== "string") stdout.write(guessesOf(starter));
      const copy = typeof starter !== "string" && starter.isUndeclared && installationOfCopy(paths);
      if (copy)
        stdout.write("\npackage.json does not name Faultline, since your Dockerfile could not install it.\n");
      else if (/^(npm:|[\d^~*>])/.test(former ?? "") && former !== declaredFaultline())
        stdout.write(
          `\npackage.json names the copy instead of faultline ${printable(former ?? "")}, since a package of that name in a registry may be a stranger's.\n`,
        );
      const { name } = packageManager();
      const command = copy && name !== "npm" ? "faultline" : COMMANDS[name];
      const next = nextFor(starter, system).replaceAll(COMMANDS.npm, command);
      const installation = `${name} install${copy ? `\n  ${copy}` : ""}`;
      stdout.write(`\nNext:\n  ${installation}${next}${commitAdvice()}\n`);
    });
}
