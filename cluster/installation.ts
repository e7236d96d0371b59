/** Locates what can be run: the compiled code of this installation, and the programs of this machine. */
import { existsSync, readFileSync } from "node:fs";
import { basename, extname, join, normalize, sep } from "node:path";
import { fileURLToPath } from "node:url";
import which from "which";
import { UsageError } from "../core/usage-error.ts";

/**
 * The tree of the code that runs, source or compiled. Only this file may ask where it is: bundling moves a module, and
 * dist/bundle/ is as deep as this folder.
 */
export const code = {
  root: new URL("../", import.meta.url),
  extension: extname(import.meta.url),
} as const;

/** Where the compiled code is; run from source, what was built of it. */
export const built = code.extension === ".ts" ? new URL("dist/", code.root) : code.root;

/** The entry points that share the chunks in dist/bundle/, by their paths in the source tree without ".ts". */
export const CHUNKED_PROGRAMS = [
  "checkers/index",
  "cluster/docker/images/guard",
  "cluster/docker/probe",
  "cluster/docker/reaper",
  "cluster/fuse/server",
  "cluster/processes/proxies",
  "cluster/processes/reaper",
  "src/arbitrary",
  "src/campaign/trial-worker",
  "src/check/check-worker",
  "src/checkout/reaper",
  "src/checkout/survey",
  "src/cli/kv-main",
  "src/cli/main",
  "src/cli/output/live/painter-worker",
  "src/index",
  "src/run/monitor/monitor-worker",
  "systems/reaper",
] as const;

/** The entry points that are one file each, because they are copied into containers or loaded by guests. */
export const STANDALONE_PROGRAMS = [
  "cluster/attached/kubernetes/agent/main",
  "cluster/docker/clock/main",
  "cluster/real/assert",
  "cluster/real/network/relay",
  "cluster/real/network/tunnel/gate",
  "systems/effects/server",
] as const;

/** What else is read from dist/ at run time, apart from the supervisor of Linux programs. */
export const BUILT_FILES = [
  "agent",
  "code-hashes.json",
  "faultline-kv-guest.cjs",
  "faultline-kv.mjs",
] as const;

export type StandaloneProgram = (typeof STANDALONE_PROGRAMS)[number];
/** The package has no other modules than these and their chunks, so a new program must be added to a list above. */
export type BundledProgram = (typeof CHUNKED_PROGRAMS)[number] | StandaloneProgram;

/** The full path of a file or folder that the build makes and the package has. Throws UsageError. */
export function builtFile(path: (typeof BUILT_FILES)[number] | `${BundledProgram}.js`): string {
  const file = fileURLToPath(new URL(path, built));
  if (!existsSync(file)) throw new UsageError(`${file} is missing; npm run build makes it`);
  return file;
}

/** A file that a process or a thread can be started with. Throws UsageError. */
export function program(path: BundledProgram): string {
  return builtFile(`${path}.js`);
}

/**
 * The server with all it needs in one file. The file that is only for "serving" starts sooner, and also runs as a guest.
 * Throws UsageError.
 */
export function serverBundle(use: "all" | "serving" = "all"): string {
  return builtFile(use === "all" ? "faultline-kv.mjs" : "faultline-kv-guest.cjs");
}

/** Where this installation has a path of a clone's examples/; undefined if it has none. */
export function packagedExample(path: string): string | undefined {
  const file = join(fileURLToPath(new URL("../", built)), path);
  return normalize(path).startsWith(`examples${sep}`) && existsSync(file) ? file : undefined;
}

/** Commands that a machine may lack, and the Debian packages that have them. */
const SOURCES = {
  bridge: "iproute2",
  etcdctl: "etcd-client",
  ip: "iproute2",
  mount: "mount",
  nft: "nftables",
  nsenter: "util-linux",
  setarch: "util-linux",
  setpriv: "util-linux",
  ss: "iproute2",
  tar: "tar",
  unshare: "util-linux",
};

export type KnownCommand = keyof typeof SOURCES;

/** The first of these commands that is missing, and what would add it; undefined if none is. */
export function lacksCommands(...commands: readonly KnownCommand[]): string | undefined {
  const missing = commands.find((command) => onPath(command) === undefined);
  if (missing === undefined) return undefined;
  // Debian leaves this folder out of an ordinary user's PATH.
  const remedy = existsSync(`/usr/sbin/${missing}`)
    ? "add /usr/sbin to the PATH"
    : installAdvice(`apt-get install ${SOURCES[missing]}`);
  return `the command ${missing} is missing: ${remedy}`;
}

/** The advice to run an installation command. Where there is no `apt-get`, it names the packages instead. */
export function installAdvice(command: string): string {
  const [, packages] = /^apt-get install ([\w .+-]+)$/.exec(command) ?? [];
  return packages === undefined || (process.platform === "linux" && existsSync("/usr/bin/apt-get"))
    ? `run ${command}`
    : `install what Debian calls ${packages}`;
}

/** The capabilities that network and mount namespaces need: CAP_NET_ADMIN and CAP_SYS_ADMIN. */
const ADMINISTRATION = (1n << 12n) | (1n << 21n);

/** Whether this process has them, or with "CapBnd" could gain them. Root in an ordinary container cannot. */
export function hasCapabilities(set: "CapEff" | "CapBnd" = "CapEff"): boolean {
  const status = existsSync("/proc/self/status") ? readFileSync("/proc/self/status", "utf8") : "";
  const [, held = "0"] = new RegExp(`^${set}:\\s*(\\w+)$`, "m").exec(status) ?? [];
  return (BigInt(`0x${held}`) & ADMINISTRATION) === ADMINISTRATION;
}

/** The executable file that the machine finds by its PATH; undefined if it has none of this name, or for a path. */
export function onPath(command: string): string | undefined {
  return basename(command) === command ? (which.sync(command, { nothrow: true }) ?? undefined) : undefined;
}
