/** Fits a launch to the project in Faultline's working directory: its scripts, programs and files. */

import { join, relative, resolve } from "node:path";
import type { Plan } from "../../../core/plan.ts";
import { isFile } from "../../files.ts";
import { quoted } from "../../shell.ts";
import { isNodeCommand, programOf } from "../command.ts";
import type { ImageFolder } from "../image/tree.ts";
import { inheritedVariables } from "../inherited.ts";
import type { Launch } from "../launch.ts";
import { withPaths } from "../node-paths.ts";
import { expand } from "./expand.ts";
import { seenFrom } from "./files.ts";
import { type Job, lineOf, mapSteps, NOTHING, type Step, stepsOf, wordsOf } from "./job.ts";
import { binFolders } from "./packages.ts";
import { skippedIn } from "./skipped.ts";

const INTERPRETER = /(?:^|\/)(?:node|python|pypy|ruby|perl|php|sh|bash)[\d.]*$/;

/** A folder that a node works in. What it changes there goes to its own directory. */
export interface Project {
  readonly folder: string;
  /** The paths within it that the node does not see. */
  readonly hidden: readonly string[];
  /** The root of a simulated node that runs in an image. `folder` is then a path of that image. */
  readonly image?: ImageFolder;
  /** The name of such a node's container. */
  readonly hostname?: string;
}

/** Where a node has the files of its image, and where among them it starts. */
export interface ImagePlace {
  readonly project: Project;
  readonly cwd: string;
}

/** As `inProject`, for the command of an image. Throws UsageError. */
export function inImage(launch: Launch, plan: Pick<Plan, "place">, { project, cwd }: ImagePlace): Launch {
  return seenFrom(project.image, () => inProject({ ...launch, project }, plan, project.folder, cwd));
}

export function commandsOf({ init, commands, setup, ready }: Launch): (readonly string[])[] {
  return [...init, ...commands, ...setup, ...(ready ? [ready] : [])];
}

/** Outside of the project, only the node's own shell knows that variable. */
export function readsPwd(command: readonly string[]): boolean {
  return command.some((word) => /\$\{?PWD\b/.test(word));
}

/** What one of the launch's commands runs. */
export function jobOf({ jobs }: Launch, command: readonly string[]): Job {
  return jobs?.[quoted(command)] ?? { command, env: {}, cwd: undefined };
}

/** Each command becomes one program with absolute paths, or a line for `sh`. Throws UsageError. */
export function inProject(
  launch: Launch,
  plan: Pick<Plan, "place" | "services">,
  here = process.cwd(),
  start = here,
): Launch {
  // The command of an image keeps its arguments, since it runs among its files.
  const isOfImage = launch.project !== undefined;
  const own = Object.keys(launch.files);
  const hasShell = plan.place !== "simulated";
  const isLocal = plan.place !== "ssh" && plan.place !== "docker";
  const inherited = { ...(hasShell && isLocal ? inheritedVariables() : {}), ...launch.env };
  const isMigrated = Object.values(plan.services ?? {}).some((each) => each.migrate ?? each.migrations);
  const jobs: { [command: string]: Job } = {};
  const remarks = new Set<string>();
  const env = { ...launch.env };
  // A value may be a secret, and every user of a machine can read command lines.
  const exported = ([name, value]: readonly [string, string]): string => {
    const carrier = `FAULTLINE_${Object.keys(env).length}_${name}`;
    env[carrier] = value;
    return `export ${name}="$${carrier}"`;
  };
  const prelude = ({ cwd, env: added }: Step): string[] => [
    ...(cwd === undefined
      ? []
      : [`cd ${quoted([isLocal && isInside(here, cwd) ? `./${relative(here, cwd)}` : cwd])}`]),
    ...Object.entries(added)
      .filter(([name]) => /^[A-Za-z_]\w*$/.test(name))
      .map(exported),
    ...binFolders(cwd ?? here)
      .toReversed()
      .map((folder) => `PATH=${quoted([folder])}:$PATH`),
  ];
  const fitted = (command: string[]): string[] => {
    const isOwn =
      own.includes("package.json") || command.slice(0, 2).some((word) => own.includes(join(word)));
    if (isOwn) return plan.services === undefined ? command : withPaths(command, here, own);
    const needsShell = launch.worksIn === "directory" && readsPwd(command);
    const whole = expand(command, {
      cwd: start,
      env: {},
      inherited,
      hasShell: hasShell || needsShell,
      depth: 0,
    });
    // In a system without services, only the program and its script may be files of the project.
    const isDirect = "command" in whole && (whole.command[0] === command[0] || command[0]?.includes("/"));
    if (plan.services === undefined && isDirect && !isOfImage) return withProgram(command, launch, here);
    const skipped = skippedIn(whole, isMigrated);
    for (const why of new Set(skipped.values()))
      remarks.add(
        `skipped ${stepsOf(whole)
          .filter((step) => skipped.get(step) === why)
          .map(wordsOf)
          .join(", ")}: ${why}`,
      );
    const job = mapSteps(whole, (step) => {
      const { cwd = here } = step;
      // The files that a script's other programs name may be theirs to change.
      const isLocated = !isOfImage && (step === whole || isNodeCommand(step.command));
      const located = isLocated ? withPaths(step.command, cwd, own) : step.command;
      return skipped.has(step) ? NOTHING : { ...step, command: located, cwd: cwd === here ? undefined : cwd };
    });
    const isPlain = "command" in job && job.cwd === undefined && Object.keys(job.env).length === 0;
    // Only the prelude puts a runner such as tsx on the PATH.
    const needsPath = isOfImage && isPlain && programOf(job.command)?.runner !== undefined;
    const words = isPlain && !needsPath ? [...job.command] : ["sh", "-c", lineOf(job, prelude)];
    if (!isPlain || needsPath || job.written !== undefined) jobs[quoted(words)] = job;
    return words;
  };
  return {
    ...launch,
    commands: launch.commands.map(fitted),
    init: launch.init.map(fitted),
    setup: launch.setup.map(fitted),
    ready: launch.ready && fitted(launch.ready),
    env,
    jobs,
    remarks: [...remarks],
  };
}

/**
 * The command with an absolute path for its program, or for the script of an interpreter, if that is a file of the
 * project. Any other relative path, such as that of a data file, stays in the node's directory.
 */
function withProgram(command: readonly string[], { worksIn, files, init }: Launch, here: string): string[] {
  const [program = ""] = command;
  const position = INTERPRETER.test(program)
    ? command.findIndex((word, i) => i > 0 && !word.startsWith("-"))
    : program.includes("/")
      ? 0
      : -1;
  const word = command[position];
  if (word === undefined || worksIn !== undefined || !isFile(resolve(here, word))) return [...command];
  // The node may have a file of the same name, among its `files` or from an earlier command.
  const earlier = init.slice(
    0,
    init.includes(command as string[]) ? init.indexOf(command as string[]) : undefined,
  );
  const isOwn = [...Object.keys(files), ...earlier.flatMap((each) => each.slice(1))].some((text) =>
    text.split(/[\s=]/).some((part) => join(part) === join(word)),
  );
  return isOwn ? [...command] : command.with(position, resolve(here, word));
}

/** A folder is inside itself. */
export function isInside(folder: string, path: string): boolean {
  return join(path, "/").startsWith(join(folder, "/"));
}
