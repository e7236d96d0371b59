/** Which package manager a project uses, and how that manager starts Faultline. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { textOf } from "../../cluster/services/start/files.ts";
import { fieldsOf, workspacesAt } from "../../cluster/services/start/packages.ts";

const NAMES = ["pnpm", "yarn", "npm"] as const;
export type ManagerName = (typeof NAMES)[number];

export interface PackageManager {
  readonly name: ManagerName;
  /** Whether package.json names it in the field `packageManager`, from which Corepack reads the version. */
  readonly isPinned: boolean;
  /** Otherwise, the version that `volta` or `devEngines` names, or that the lock file needs. */
  readonly version?: string | undefined;
}

const OWN_FILES: { readonly [name in ManagerName]: readonly string[] } = {
  pnpm: ["pnpm-lock.yaml", "pnpm-workspace.yaml"],
  yarn: ["yarn.lock", ".yarnrc.yml", ".pnp.cjs"],
  npm: ["package-lock.json"],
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
