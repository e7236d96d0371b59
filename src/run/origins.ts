/** Where the programs and images of a test's nodes come from: from the repository, or from outside it. */
import { realpathSync } from "node:fs";
import { basename, resolve } from "node:path";
import { hasCode } from "../../cluster/docker/dockerfile/local-files.ts";
import { layoutOf, sampleSpec } from "../../cluster/docker/layout.ts";
import { allows, headOf, isFile, isInside, plainTextOf, targetOf } from "../../cluster/files.ts";
import { onPath } from "../../cluster/installation.ts";
import { launchOf } from "../../cluster/services/launch.ts";
import { type Service, servicesOf } from "../../cluster/services/services.ts";
import { COVERED } from "../../cluster/used-files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { builtinServices } from "../../systems/builtin-services.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import type { Project } from "../project/config.ts";
import { MAELSTROM_PREFIX } from "../project/load.ts";
import { builtins, systemOf } from "../registry.ts";
import { isOfSystemPackage } from "./outside/system-packages.ts";
import { resolve as resolvePlan } from "./resolve.ts";

/** A program or an image outside the repository, which may be the user's own as well as somebody else's. */
export interface Outsider {
  readonly kind: "program" | "image";
  /** The path of the program, or the name of the image. */
  readonly name: string;
  /** What else the test runs: code of the repository, also code that is compiled for the test, or neither. */
  readonly beside: "nothing" | "code" | "compiled code";
  /** The name of the system whose nodes run it. */
  readonly system: string;
  /** Whether its system has a `build`. */
  readonly isBuilt: boolean;
}

type Origin = Pick<Outsider, "kind" | "name"> | "code" | "compiled code";

/** These run the code that their arguments or their working directory give them. */
const INTERPRETER =
  /^(node|npm|npx|pnpm|yarn|tsx|ts-node|bun|deno|python|pypy|uv|poetry|ruby|bundle|perl|php|java|erl|elixir|env|sh|bash)[\d.]*$/;
const COMPILER = /^(go|cargo|make|mvn|gradle|dotnet|lein|mix|sbt|zig)$/;
const SHELL_SCRIPT = /^#!.*\b(ba|da|z)?sh\b/;

/** Built-in systems and services count for nothing. Neither does a plan that cannot run, which its own run reports. */
export function outsidersOf(plans: readonly PlanInput[], project: Project, top: string): Outsider[] {
  const all = plans.flatMap((input): Outsider[] => {
    const system = systemOf(input, project);
    if (builtins.systems.includes(system)) return [];
    const origins = unlessThrown(() => originsOf(system, resolvePlan(input, project), project, top)) ?? [];
    const beside = (["compiled code", "code"] as const).find((each) => origins.includes(each)) ?? "nothing";
    const isBuilt = system.build !== undefined;
    return origins.flatMap((each) =>
      typeof each === "string" ? [] : { ...each, beside, isBuilt, system: system.name },
    );
  });
  return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
}

/** Whether the file at this absolute path is a program or a module outside the repository, and no interpreter. */
export function isOutsideCode(file: string, top: string): boolean {
  return originsOfCommand([file], top).some((origin) => typeof origin !== "string" && origin.name === file);
}

function originsOf(system: SystemDefinition, plan: Plan, project: Project, top: string): Origin[] {
  const flag = project.systemFiles?.[system.name];
  if (flag?.startsWith(MAELSTROM_PREFIX)) return originsOfLine(flag.slice(MAELSTROM_PREFIX.length), top);
  const isBuiltIn = ({ definition: { name } }: Service<SystemDefinition>): boolean =>
    name !== system.name && Object.hasOwn(builtinServices, name);
  const services = servicesOf(system, plan).filter((service) => !isBuiltIn(service));
  return services.flatMap(({ definition, nodes }): Origin[] => {
    const { node, simulation, program, compose } = definition;
    if (plan.place === "simulated" && (node ?? simulation?.attach) !== undefined) return ["code"];
    if (plan.place === "docker" || (compose !== undefined && program === undefined))
      return originsOfContainers(system, plan, nodes);
    return nodes
      .flatMap((name) => launchOf(system, plan, "processes", sampleSpec(plan, name)).commands)
      .flatMap((command) => originsOfCommand(command, top));
  });
}

function originsOfContainers(system: SystemDefinition, plan: Plan, names: readonly string[]): Origin[] {
  const { nodes, upgraded = [], helpers } = layoutOf(system, plan);
  const built = [...nodes, ...helpers].flatMap(({ image }) => (image.build && image.name) ?? []);
  return [...nodes, ...upgraded]
    .filter(({ name }) => names.includes(name))
    .flatMap(({ image: { name, build }, copy }): Origin[] => {
      if (build !== undefined || (name !== undefined && built.includes(name))) return ["compiled code"];
      // The image then only provides the interpreter or the libraries.
      if (Object.values(copy).some(hasCode)) return ["code"];
      return name === undefined ? [] : [{ kind: "image", name }];
    });
}

/** The other words of a command are arguments, which count if they are the paths of code. */
function originsOfCommand(command: readonly string[], top: string, seen = new Set<string>()): Origin[] {
  const program = command.findIndex((word) => !/^(exec|env|nohup|then|do|else|\w+=.*)$/.test(word));
  return command.flatMap((word, i): Origin[] => {
    if (command[i - 1] === "-c" && /(^|\/)(ba|da|z)?sh$/.test(command[i - 2] ?? ""))
      return originsOfLine(word, top, seen);
    if (i === program && COMPILER.test(basename(word))) return ["compiled code"];
    if (INTERPRETER.test(basename(word))) return [];
    const value = word.replace(/^[\w-]+=/, "");
    const file = i === program && !word.includes("/") ? onPath(word) : resolve(value);
    return file !== undefined && isFile(file) ? originsOfFile(file, top, seen) : [];
  });
}

function originsOfLine(line: string, top: string, seen = new Set<string>()): Origin[] {
  const expanded = line
    .replace(/(^|\s)#.*/g, "")
    .replace(/(?<=^|\s)~(?=\/)/g, "$$HOME")
    .replace(/\$\{?(\w+)\}?/g, (whole, name: string) => process.env[name] ?? whole);
  return expanded
    .split(/[\n;&|()]/)
    .flatMap((command) => originsOfCommand(command.split(/[\s"']+/).filter(Boolean), top, seen));
}

function originsOfFile(file: string, top: string, seen: Set<string>): Origin[] {
  const real = realpathSync(file);
  const head = headOf(real, 200)?.toString() ?? "";
  const isScript = SHELL_SCRIPT.test(head) || real.endsWith(".sh");
  if (!isScript && !hasCode(real) && !allows(real, "X_OK")) return [];
  const isOwn = [top, process.env[COVERED] ?? top].some((folder) => isInside(folder, real));
  if (seen.has(real) || (!isOwn && isOfSystemPackage(real, top))) return [];
  seen.add(real);
  const started = isScript ? originsOfLine(plainTextOf(real) ?? "", top, seen) : [];
  // A script that only starts an outside program is not the code under test.
  if (isOwn) return started.length > 0 ? started : [head.includes("\0") ? "compiled code" : "code"];
  if (started.some((origin) => typeof origin === "string")) return started;
  // The packages of the Python on the PATH are examined by their origin. A link, as pipx makes, leads to another Python.
  if (/^#!.*python/.test(head) && targetOf(file) === undefined && onPath(basename(file)) === file) return [];
  return [{ kind: "program", name: file }, ...started];
}
