/** Decides whether a node works in a view of the project, or in its bare directory. */
import { existsSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { Plan } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { isFile } from "../../files.ts";
import { built } from "../../installation.ts";
import { isNodeCommand } from "../command.ts";
import type { Launch } from "../launch.ts";
import { MANAGER } from "./expand.ts";
import { type Job, type Step, stepsOf } from "./job.ts";
import { relocation } from "./paths.ts";
import { commandsOf, isInside, jobOf } from "./project.ts";
import { isPathIn, relativePathsOf } from "./relative-paths.ts";
import { hiddenIn } from "./stores.ts";

/** Interpreters and launchers that look for their code in the working directory. */
const RUNTIME =
  /(?:^|\/)(?:python|pypy|g?unicorn|uvicorn|hypercorn|daphne|granian|uwsgi|waitress-serve|flask|fastapi|django-admin|celery|rq|uv|poetry|pipenv|ruby|bundle|rails|puma|rackup|php|perl|dotnet|deno|bun|go|cargo|mvn|gradle|mix|make)[\d.]*$/;

const JAVA = /(?:^|\/)java$/;
const APART = `works in its own directory; add worksIn: "project" if it reads the project's files by relative paths`;

/** `launch` is a result of `inProject`. Throws UsageError. */
export function withWorkingDirectory(
  launch: Launch,
  plan: Pick<Plan, "place" | "services">,
  directory: string,
  here = process.cwd(),
): Launch {
  const { worksIn, commands, files, jobs = {}, remarks = [] } = launch;
  if (!launch.createDirectory || worksIn === "directory") return launch;
  if (!canShow(here, plan.place)) {
    if (worksIn === undefined) return launch;
    throw new UsageError(`worksIn: nodes cannot work in ${here}; move the project to a folder of its own`);
  }
  if (worksIn === undefined) {
    if (plan.services === undefined && Object.keys(jobs).length === 0) return launch;
    if (!commands.some((command) => isOfProject(jobOf(launch, command), here, Object.keys(files))))
      return launch;
    // Only the simulator can show the project at one path and not at another, and still keep both one directory.
    const hasTwoPaths = plan.place !== "simulated" && isGiven(launch, directory);
    if (isSelfContained(launch, hasTwoPaths, here)) return { ...launch, remarks: [...remarks, APART] };
  }
  const unseen = (launch.hides ?? []).map((path) => relative(here, resolve(here, path)));
  const hidden = [...hiddenIn(here), ...unseen.filter((path) => existsSync(join(here, path)))];
  return { ...launch, project: { folder: here, hidden } };
}

/** Whether the program is told the path. */
export function isGiven(launch: Launch, directory: string): boolean {
  const without = relocation(new Map([[directory, ""]]));
  const texts = [commandsOf(launch).flat(), Object.values(launch.env), Object.values(launch.files)];
  return texts.flat().some((text) => without(text) !== text);
}

/** Whether a view of the project may disturb the program, which shows no need for one. */
function isSelfContained(launch: Launch, hasTwoPaths: boolean, here: string): boolean {
  const steps = launch.commands.flatMap((command) => stepsOf(jobOf(launch, command)));
  if (steps.some((step) => isLauncher(step) || (step.cwd !== undefined && isInside(here, step.cwd))))
    return false;
  const words = commandsOf(launch).flatMap((each) =>
    stepsOf(jobOf(launch, each)).flatMap(({ command }) => command),
  );
  const { named, listsDirectory } = relativePathsOf(words);
  if (!hasTwoPaths && !listsDirectory) return false;
  // NODE_ENV=test does not mean the folder.
  const values = Object.values(launch.env).filter((value) => /[./]/.test(value));
  const texts = [...named, ...words.flatMap((word) => word.split(/[\s=:]/)), ...values];
  return !texts.some((text) => !(join(text) in launch.files) && isPathIn(here, text));
}

/** Whether the command finds its code by the working directory. */
function isLauncher({ command, env }: Step): boolean {
  const [program = "", ...words] = command;
  if ("npm_lifecycle_event" in env || MANAGER.test(program)) return true;
  const isInstalled = (word: string): boolean => word.includes("/node_modules/");
  const isGeneric = RUNTIME.test(program) || JAVA.test(program) || command.some(isInstalled);
  return isGeneric && !words.some((word) => isFile(word) && !isInstalled(word));
}

function canShow(folder: string, place: string): boolean {
  // The directories of nodes are among the temporary files, and cannot lie over a folder that holds them.
  if (isInside(folder, tmpdir())) return false;
  // Nobody expects a home directory to be sent, and a colon ends the path of a volume.
  return place === "ssh" ? !isInside(folder, homedir()) : place !== "docker" || !folder.includes(":");
}

/** An installed server, such as a database, expects an empty directory. */
function isOfProject(job: Job, here: string, own: readonly string[]): boolean {
  return stepsOf(job).some(({ command, env }) => {
    if (command.some((word) => word.startsWith(fileURLToPath(built)))) return false;
    // A program among the node's `files` belongs to no package.
    if (
      own.some(
        (file) =>
          file === "package.json" ||
          (/\.(?:[cm]?[jt]s|py|rb|php|pl)$/.test(file) && command.some((word) => join(word) === file)),
      )
    )
      return false;
    const [program = "", first = "", line = ""] = command;
    const words = [program, ...(first === "-c" ? line.split(/[\s;]+/) : [first])].filter(
      (word) => !own.includes(join(word)),
    );
    const isNamed = (word: string): boolean =>
      isInside(here, resolve(here, word)) && isFile(resolve(here, word));
    // Java runs installed servers too, so its jar, class path or class has to be the project's.
    const isClass = (word: string): boolean =>
      word.split(":").some((part) => {
        const path = resolve(here, part.replace(/\*$/, "."));
        return (
          !own.includes(part) &&
          isInside(here, path) &&
          (existsSync(path) || isNamed(`${part.replaceAll(".", "/")}.class`))
        );
      });
    return (
      "npm_lifecycle_event" in env ||
      words.some((word) => RUNTIME.test(word)) ||
      (words.some((word) => JAVA.test(word)) && [...command, ...words].some(isClass)) ||
      words.some((word) => isNodeCommand([word]) || MANAGER.test(word) || isNamed(word))
    );
  });
}
