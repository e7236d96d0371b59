/** Tries what this process may do to the kernel, and gives only advice that can help on this machine. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { unlessThrown } from "../core/attempt.ts";
import { hasCapabilities, type KnownCommand, lacksCommands, onPath } from "./installation.ts";
import { quoted } from "./shell.ts";

/** What a run needs in a new user namespace, within which any user is root. */
const PREPARATION = "mount -t tmpfs run /run && ip link set lo up";
const TRIAL_MS = 60_000;
/** The bits of capabilities in /proc/PID/status, from capabilities(7). */
const CAPABILITIES = {
  ...{ CHOWN: 0n, DAC_OVERRIDE: 1n, FOWNER: 3n, KILL: 5n, SETGID: 6n, SETUID: 7n },
  ...{ NET_ADMIN: 12n, SYS_CHROOT: 18n, SYS_PTRACE: 19n, SYS_ADMIN: 21n },
};

/** The root of a user namespace may still be in the machine's network or mounts. These commands change nothing. */
const OWNS = { net: "ip link set dev lo", mount: "nsenter --mount=/proc/self/ns/mnt true" };
type Namespace = keyof typeof OWNS;

const failures = new Map<string, string | undefined>();
let isAgent = false;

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
  const loading = `run modprobe -a ${modules}${isInContainer() || isInPod() ? ` on the host, and ${becomingPrivileged()}` : ""}`;
  return `${name} fail here (${failure}): ${isForbidden ? gainingPrivileges(device) : loading}`;
}

/** Which of these capabilities root lacks here, and what would help; undefined if root has them all. */
export function lacksCapabilities(...wanted: readonly (keyof typeof CAPABILITIES)[]): string | undefined {
  const [, held = "0"] = /^CapEff:\s*(\w+)$/m.exec(own("status")) ?? [];
  const missing = wanted.filter((name) => ((BigInt(`0x${held}`) >> CAPABILITIES[name]) & 1n) === 0n);
  if (missing.length === 0) return undefined;
  const lack = `root lacks the ${missing.length > 1 ? "capabilities" : "capability"} ${missing.join(", ")}`;
  if (isInPod())
    return `${lack}: add ${missing.length > 1 ? "them" : "it"} to securityContext.capabilities.add of the pod's container`;
  const flags = missing.map((name) => `--cap-add=${name}`).join(" ");
  return `${lack}: ${isInContainer() ? `start the container with ${flags}` : becomingRoot()}`;
}

/** Notes that this process is the agent on a host of the backend `ssh`, which the user does not start. */
export function noteOnHost(): void {
  isAgent = true;
}

export function isOnHost(): boolean {
  return isAgent;
}

/** containerd leaves no file in a container, and sudo drops the variable. The kubelet mounts /etc/hosts from the pod's folder. */
function isInPod(): boolean {
  return (
    "KUBERNETES_SERVICE_HOST" in process.env ||
    /\/pods\/[\da-f-]+\/etc-hosts \/etc\/hosts /.test(own("mountinfo"))
  );
}

export function isInContainer(): boolean {
  return ["/.dockerenv", "/run/.containerenv"].some(existsSync);
}

function gainingPrivileges(device = "/dev/null"): string {
  const works =
    !isOnHost() && failureOf(`unshare -Urnm sh -c '${PREPARATION} && : <${device}'`) === undefined;
  return `${becomingRoot()}${works ? `, or use unshare -Urnm sh -c '${PREPARATION} && npx faultline …'` : ""}`;
}

function becomingPrivileged(): string {
  return isInPod()
    ? "set securityContext.privileged to true for the pod's container"
    : "start the container with --privileged";
}

function own(file: string): string {
  return unlessThrown(() => readFileSync(`/proc/self/${file}`, "utf8")) ?? "";
}

function becomingRoot(): string {
  // The machine's own namespace maps every user.
  if (/^\s*\d+ +\d+ +(?!4294967295)\d/.test(own("uid_map")))
    return "run it as root outside of this user namespace";
  // Not even sudo gets a capability that is outside of the bounding set.
  if (process.getuid?.() === 0 || !hasCapabilities("CapBnd"))
    return isInContainer() || isInPod() ? becomingPrivileged() : "run it as root outside of this sandbox";
  return onPath("sudo") === undefined || /^NoNewPrivs:\s*1/m.test(own("status"))
    ? "run it as root"
    : "run it with sudo";
}
