/** Tries what this process may do to the kernel, and gives only advice that can help on this machine. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { unlessThrown } from "../core/attempt.ts";
import { hasCapabilities, type KnownCommand, lacksCommands, onPath } from "./installation.ts";
import { quoted } from "./shell.ts";

/** What a run needs in a new user namespace, within which any user is root. */
const PREPARATION = "mount -t tmpfs run /run && ip link set lo up";
const TRIAL_MS = 60_000;
const PRIVILEGED = "start the container with --privileged";

/** The root of a user namespace may still be in the machine's network or mounts. These commands change nothing. */
const OWNS = { net: "ip link set dev lo", mount: "nsenter --mount=/proc/self/ns/mnt true" };
type Namespace = keyof typeof OWNS;

const failures = new Map<string, string | undefined>();

/** The first line of a script's error; undefined if it succeeds. Each script runs once, since every plan asks. */
function failureOf(script: string): string | undefined {
  if (failures.has(script)) return failures.get(script);
  const env = { ...process.env, LC_ALL: "C" };
  const { status, signal, stderr, error } = spawnSync("/bin/sh", ["-c", script], {
    encoding: "utf8",
    env,
    timeout: TRIAL_MS,
  });
  // A script that was interrupted, or never started, says nothing about the next attempt.
  if (status === null) return error?.message ?? `ended by ${signal}`;
  failures.set(script, status === 0 ? undefined : stderr.trim().split("\n")[0] || `exit code ${status}`);
  return failures.get(script);
}

/** Something that needs root's privileges, and how to try it. */
interface Feature {
  /** A plural, such as "disk faults". */
  readonly name: string;
  readonly programs: readonly KnownCommand[];
  /** What it changes. Its commands are tried in new namespaces of these kinds, which vanish with them. */
  readonly namespaces: readonly Namespace[];
  readonly commands: readonly string[];
  /** The kernel's modules that it uses. */
  readonly modules: string;
  /** A device that it opens, to which a user namespace gives no access. */
  readonly device?: string;
}

/** Why the feature does not work here, and what would help; undefined if it works. */
export function lacksFeature(feature: Feature): string | undefined {
  const { name, programs, namespaces, commands, modules, device } = feature;
  if (process.platform !== "linux") return `${name} need Linux: use --place simulated`;
  if (!hasCapabilities())
    return `${name} need ${process.getuid?.() === 0 ? "privileges" : "root"}: ${gainingPrivileges(device)}`;
  const missing = lacksCommands(...programs, "nsenter", "unshare");
  if (missing !== undefined) return missing;
  const trial = ["unshare", ...namespaces.map((kind) => `--${kind}`), "sh", "-c", commands.join(" && ")];
  const failure = failureOf([...namespaces.map((kind) => OWNS[kind]), quoted(trial)].join(" && "));
  if (failure === undefined) return undefined;
  const isForbidden = /not permitted|permission denied|read-only/i.test(failure);
  const loading = `run modprobe -a ${modules}${isInContainer() ? ` on the host, and ${PRIVILEGED}` : ""}`;
  return `${name} fail here (${failure}): ${isForbidden ? gainingPrivileges(device) : loading}`;
}

export function isInContainer(): boolean {
  return ["/.dockerenv", "/run/.containerenv"].some(existsSync);
}

function gainingPrivileges(device = "/dev/null"): string {
  const works = failureOf(`unshare -Urnm sh -c '${PREPARATION} && : <${device}'`) === undefined;
  return `${becomingRoot()}${works ? `, or use unshare -Urnm sh -c '${PREPARATION} && npx faultline …'` : ""}`;
}

function becomingRoot(): string {
  const own = (file: string): string => unlessThrown(() => readFileSync(`/proc/self/${file}`, "utf8")) ?? "";
  // The machine's own namespace maps every user.
  if (/^\s*\d+ +\d+ +(?!4294967295)\d/.test(own("uid_map")))
    return "run it as root outside of this user namespace";
  // Not even sudo gets a capability that is outside of the bounding set.
  if (process.getuid?.() === 0 || !hasCapabilities("CapBnd"))
    return isInContainer() ? PRIVILEGED : "run it as root outside of this sandbox";
  return onPath("sudo") === undefined || /^NoNewPrivs:\s*1/m.test(own("status"))
    ? "run it as root"
    : "run it with sudo";
}
