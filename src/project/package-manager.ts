/** What Faultline knows about npm, pnpm and Yarn: which one a project uses, and how it installs, builds and starts. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { namesIn, textOf } from "../../cluster/files.ts";
import { onPath } from "../../cluster/installation.ts";
import { fieldsOf, workspacesAt } from "../../cluster/services/start/packages.ts";
import { unlessThrown } from "../../core/attempt.ts";

const NAMES = ["pnpm", "yarn", "npm"] as const;
export type ManagerName = (typeof NAMES)[number];

export interface PackageManager {
  readonly name: ManagerName;
  /** Whether package.json names it in the field `packageManager`, from which Corepack reads the version. */
  readonly isPinned: boolean;
  /** Otherwise, the version that `volta` or `devEngines` names, or that the lock file needs. */
  readonly version?: string | undefined;
}

const MODULES = "node_modules";
const QUIET = "--no-audit --no-fund --prefer-offline";
/** The lock files, each with the command that installs exactly its packages. */
const LOCKS = {
  "pnpm-lock.yaml": "pnpm install --frozen-lockfile",
  "yarn.lock": "yarn install --frozen-lockfile",
  "bun.lock": "bun install --frozen-lockfile",
  "bun.lockb": "bun install --frozen-lockfile",
  "npm-shrinkwrap.json": `npm ci ${QUIET}`,
  "package-lock.json": `npm ci ${QUIET}`,
};
type Lock = keyof typeof LOCKS;

/** Yarn's Plug'n'Play has no node_modules. Node finds the packages through these files. */
const PNP = { hook: ".pnp.cjs", loader: ".pnp.loader.mjs" };
const PNP_FLAGS = /\s*--(?:require|experimental-loader) (?:"[^"]*\.pnp\.[\w.]+"|\S*\.pnp\.[\w.]+)/g;

const OWN_FILES: { readonly [name in ManagerName]: readonly string[] } = {
  pnpm: ["pnpm-lock.yaml", "pnpm-workspace.yaml"],
  yarn: ["yarn.lock", ".yarnrc.yml", PNP.hook],
  npm: ["package-lock.json", "npm-shrinkwrap.json"],
};

/** Unlike those of the lock files, these commands complete a lock file that is missing or behind. */
export const INSTALLATIONS: { readonly [name in ManagerName]: string } = {
  npm: "npm install",
  pnpm: "pnpm install --no-frozen-lockfile",
  yarn: "YARN_ENABLE_IMMUTABLE_INSTALLS=false yarn install",
};

/** What a user types to start the project's Faultline. */
export const COMMANDS: { readonly [name in ManagerName]: string } = {
  npm: "npx faultline",
  pnpm: "pnpm exec faultline",
  yarn: "yarn run faultline",
};

/** A member of a workspace uses the manager of the workspace's root. The default is npm. Throws UsageError. */
export function packageManager(folder: string = process.cwd()): PackageManager {
  const { root, members } = workspacesAt(folder);
  const isMember = members.some((member) => member.folder === folder);
  return (isMember ? managerIn(root) : undefined) ?? managerIn(folder) ?? { name: "npm", isPinned: false };
}

function managerIn(folder: string): PackageManager | undefined {
  const { packageManager: field, devEngines, volta } = fieldsOf(join(folder, "package.json"));
  const pinned = NAMES.find((each) => String(field).startsWith(`${each}@`));
  if (pinned !== undefined) return { name: pinned, isPinned: true };
  const engine = Object([Object(devEngines).packageManager].flat()[0]);
  const wishes = { [String(engine.name)]: engine.version, ...Object(volta) };
  const name =
    NAMES.find((each) => OWN_FILES[each].some((file) => existsSync(join(folder, file)))) ??
    NAMES.find((each) => each in wishes);
  if (name === undefined) return undefined;
  const wish = String(wishes[name]);
  const version = (/^\d+(\.\d+)*/.exec(wish) ?? /\d+/.exec(wish))?.[0];
  return { name, isPinned: false, version: version ?? versionOfLock(name, folder) };
}

/** A manager of another major version would discard the lock file. Returns undefined if the usual version will do. */
function versionOfLock(name: ManagerName, folder: string): string | undefined {
  const text = (file: string): string => textOf(join(folder, file)) ?? "";
  if (name === "pnpm") {
    const installed = /packageManager"?: "?pnpm@(\d+)/.exec(text("node_modules/.modules.yaml"))?.[1];
    const format = /^lockfileVersion: '?(\d+)/m.exec(text("pnpm-lock.yaml"))?.[1] ?? "";
    return installed ?? { 5: "7", 6: "8" }[format];
  }
  if (name === "npm") return undefined;
  const format = /^__metadata:\s+version: (\d+)/m.exec(text("yarn.lock"))?.[1];
  if (format === undefined) return existsSync(join(folder, ".yarnrc.yml")) ? "4" : undefined;
  return Number(format) > 6 ? "4" : "3";
}

/** Returns the commands that install the package manager itself, at the project's version. */
export function managerInstallation({ name, isPinned, version }: PackageManager): readonly string[] {
  // Node has no Corepack of its own from 25 on.
  if (isPinned) return ["npm install --global corepack", `corepack enable ${name}`];
  if (version === undefined) return name === "npm" ? [] : [`npm install --global ${name}`];
  // The package yarn is Yarn 1.
  const isBerry = name === "yarn" && Number.parseInt(version, 10) > 1;
  return [`npm install --global ${isBerry ? "@yarnpkg/cli-dist" : name}@${version}`];
}

/** A project that has changed its package manager may still have the lock file of the old one. */
export function lockIn(folder: string): Lock | undefined {
  const locks = (Object.keys(LOCKS) as Lock[]).filter((name) => existsSync(join(folder, name)));
  const manager = unlessThrown(() => managerIn(folder));
  return (
    (manager?.isPinned ? locks.find((name) => OWN_FILES[manager.name].includes(name)) : undefined) ?? locks[0]
  );
}

/** The command that installs the packages which a folder declares. */
export function installationIn(folder: string): string {
  const lock = lockIn(folder);
  if (lock !== undefined) return LOCKS[lock];
  const name = availableIn(folder);
  return name === "npm" ? `npm install --no-package-lock ${QUIET}` : INSTALLATIONS[name];
}

/** The command that runs the script `build` of a folder's package.json. */
export function buildIn(folder: string): string {
  return `${availableIn(folder)} run build`;
}

/** The script `build` of a folder's package.json. */
export function buildScriptIn(folder: string): string | undefined {
  return unlessThrown(() => Object(fieldsOf(join(folder, "package.json")).scripts).build?.toString());
}

/** npm stands in for a package manager that this machine lacks. */
function availableIn(folder: string): ManagerName {
  const name = unlessThrown(() => packageManager(folder).name) ?? "npm";
  return onPath(name) === undefined ? "npm" : name;
}

export function hasPlugAndPlay(folder: string): boolean {
  return existsSync(join(folder, PNP.hook));
}

/** Removes the flags that load Plug'n'Play from NODE_OPTIONS. */
export function withoutLoader(options: string): string {
  return options.replace(PNP_FLAGS, "");
}

/** The flags with which Node finds the packages of a folder that has Plug'n'Play. */
export function loaderIn(folder: string): string {
  const loader = join(folder, PNP.loader);
  const forModules = existsSync(loader) ? ` --experimental-loader ${pathToFileURL(loader)}` : "";
  const hook = join(folder, PNP.hook);
  // Yarn recognizes its own flag only if the flag has no needless quotes.
  return `--require ${/\s/.test(hook) ? JSON.stringify(hook) : hook}${forModules}`;
}

/** Where a folder may have an installed package whose files lie on the disk. */
export function placesOf(name: string, folder: string): string[] {
  const unplugged = join(folder, ".yarn/unplugged");
  const copies = namesIn(unplugged).filter((each) => each.startsWith(`${name}-`));
  return [folder, ...copies.map((each) => join(unplugged, each))].map((each) => join(each, MODULES, name));
}
