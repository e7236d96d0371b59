/** What npm, pnpm and yarn would run. None of them has to be installed, and nothing is downloaded. */
import { basename } from "node:path";
import { suggestion } from "../../../core/plan/names.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { onPath } from "../../installation.ts";
import { quoted } from "../../shell.ts";
import { isNodeCommand } from "../command.ts";
import { isFile, join, resolve } from "./files.ts";
import { type Expand, type Job, joined, NOTHING, type Scope, withEnv } from "./job.ts";
import { Options } from "./options.ts";
import {
  declaredProgram,
  installedProgram,
  matches,
  type Package,
  packageAt,
  scriptsOf,
  workspacesAt,
} from "./packages.ts";
import { readShell } from "./shell.ts";

const FOLDER = "--prefix -C --dir --cwd";
const OTHERS = "--loglevel --reporter --package -p";

/** Undefined for what runs no script or program, such as `npm install`. Throws UsageError. */
export function managerJob(
  manager: string,
  words: readonly string[],
  scope: Scope,
  expand: Expand,
): Job | undefined {
  if (manager === "yarn" && words[0] === "workspace")
    return managerJob(manager, ["--filter", ...words.slice(1)], scope, expand);
  const filter = manager.startsWith("np") ? "--workspace -w" : "--filter -F";
  const valued = `${FOLDER} ${filter} ${OTHERS}`;
  const first = new Options(words, valued, manager === "npm").rest[0] ?? "";
  const verb = manager !== "npx" && /^(run|run-script|exec|x|dlx)$/.test(first) ? first : undefined;
  const options = new Options(
    verb === undefined ? words : words.toSpliced(words.indexOf(verb), 1),
    valued,
    manager === "npm",
  );
  const [name, ...args] = options.rest;
  if (name === undefined || (manager === "npm" && verb === undefined && !/^(start|test)$/.test(name)))
    return undefined;
  const given = resolve(scope.cwd, ...options.all(FOLDER));
  const cwd = manager === "pnpm" && options.has("-w --workspace-root") ? workspacesAt(given).root : given;
  const selectors =
    options.has(filter) || !options.has("-r --recursive --workspaces -ws") ? options.all(filter) : ["*"];
  const folders = selectors.length === 0 ? [cwd] : selectors.flatMap((selector) => selected(selector, cwd));
  const jobs = folders.map((folder) => {
    const within = { ...scope, cwd: folder };
    const program = (): Job | undefined => programJob(name, args, within, expand);
    if (manager === "npx" || (verb !== undefined && !verb.startsWith("run")))
      return program() ?? notInstalled(name, options.has("-y --yes") || verb === "dlx");
    const own = packageAt(folder);
    const passed = manager !== "npm" && args[0] === "--" ? args.slice(1) : args;
    const job = scriptJob(own, name, passed, within, expand, !options.has("--ignore-scripts"));
    if (job !== undefined || options.has("--if-present") || folders.length > 1) return job ?? NOTHING;
    if (verb === undefined && /^(install|i|workspaces)$/.test(name)) return undefined;
    return (manager === "npm" ? undefined : program()) ?? noScript(own, name);
  });
  return jobs.every((job) => job !== undefined) ? joined(manager === "pnpm" ? "&" : "&&", jobs) : undefined;
}

function selected(selector: string, cwd: string): string[] {
  const { members } = workspacesAt(cwd);
  const pattern = selector.replaceAll(/\.{3}$|[{}]/g, "");
  const names = members.map(({ manifest }) => String(manifest.name));
  const exact = members.filter(
    ({ folder }, i) => matches(pattern, names[i] as string) || matches(resolve(cwd, pattern), folder),
  );
  const found = exact.length > 0 ? exact : members.filter((_, i) => basename(names[i] as string) === pattern);
  if (found.length > 0) return found.map(({ folder }) => folder);
  const remedy =
    names.length === 0 ? "list it in the workspaces of package.json" : suggestion(selector, names);
  throw new UsageError(`${cwd} has no workspace ${selector}; ${remedy}`);
}

function programJob(given: string, args: readonly string[], scope: Scope, expand: Expand): Job | undefined {
  const name = given.replace(/(?<=.)@[^/]*$/, "");
  if (isNodeCommand([name]) || installedProgram(name, scope.cwd) !== undefined)
    return expand([name, ...args], scope);
  const job = expand([declaredProgram(name, scope.cwd) ?? name, ...args], scope);
  return "command" in job && job.command[0] === name && onPath(name) === undefined ? undefined : job;
}

/** A command that asks for a download is left to the real manager. */
function notInstalled(name: string, mayDownload: boolean): undefined {
  if (!mayDownload)
    throw new UsageError(`${name} is not in node_modules/.bin; install the project's packages`);
}

function noScript(own: Package, name: string): never {
  const names = [...scriptsOf(own).keys()];
  const remedy = names.length === 0 ? "run Faultline in the project's folder" : suggestion(name, names);
  throw new UsageError(`${join(own.folder, "package.json")} has no script ${name}; ${remedy}`);
}

function scriptJob(
  own: Package,
  name: string,
  args: readonly string[],
  scope: Scope,
  expand: Expand,
  hasHooks: boolean,
): Job | undefined {
  const { folder, manifest } = own;
  const scripts = new Map([
    ...(isFile(join(folder, "server.js")) ? [["start", "node server.js"] as const] : []),
    ...scriptsOf(own),
  ]);
  if (!scripts.has(name)) return undefined;
  const config = Object.entries(Object(manifest.config)).map(([key, value]) => [`config_${key}`, value]);
  const fields = [["name", manifest.name], ["version", manifest.version], ...config].filter(
    ([, value]) => value !== undefined && typeof value !== "object",
  );
  const env = Object.fromEntries(fields.map(([key, value]) => [`npm_package_${key}`, String(value)]));
  const jobs = (hasHooks ? [`pre${name}`, name, `post${name}`] : [name]).map((event): Job => {
    const line = `${scripts.get(event) ?? ""} ${event === name ? quoted(args) : ""}`.trim();
    const within = withEnv({ ...scope, cwd: folder }, { ...env, npm_lifecycle_event: event });
    return lineJob(line, within, expand);
  });
  return joined("&&", jobs);
}

/** A line that a tool gives to a shell. */
export function lineJob(line: string, scope: Scope, expand: Expand): Job {
  return (
    readShell(line, ["sh"], scope, expand) ?? { command: ["sh", "-c", line], env: scope.env, cwd: scope.cwd }
  );
}
