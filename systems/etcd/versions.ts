/** Which version of etcd a binary or an image is, and which versions go together. */

import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { installAdvice, onPath } from "../../cluster/installation.ts";
import type { Versions } from "../../cluster/services/program.ts";
import { UsageError } from "../../core/usage-error.ts";
import { connected, runningVersion } from "./admin.ts";
import { enableDowngrade } from "./downgrade.ts";
import type { EtcdOptions } from "./options.ts";

const OLDEST_MINOR = 4;
/** The first minor version that a cluster can leave for the one before it. */
const DOWNGRADABLE_MINOR = 6;
const LIMIT_MS = 60_000;
/** They remove a member, which may be the last old one. */
const REMOVING = ["membership", "bit-flip", "truncate", "disk-loss"];

const known = new Map<string, string>();

/** The version of a program that has to be etcd 3.4 or later. Throws UsageError if it is not. */
export function versionOf(binary: string): string {
  const version = known.get(binary) ?? askVersion(binary);
  known.set(binary, version);
  return version;
}

function askVersion(binary: string): string {
  const { error, stdout } = spawnSync(binary, ["--version"], { encoding: "utf8", timeout: LIMIT_MS });
  if (error !== undefined)
    throw new UsageError(
      `etcd.binary: ${binary} cannot be run (${(error as NodeJS.ErrnoException).code}); ${installAdvice("apt-get install etcd-server")}, or give the path of an etcd binary`,
    );
  return versionIn(stdout, `etcd.binary: ${binary}`);
}

/** Reads the output of `etcd --version`. Throws UsageError that begins with `what`. */
export function versionIn(output: string, what: string): string {
  const [, version] = /etcd Version: (\d+\.\d+\.\d+)/.exec(output) ?? [];
  if (version === undefined || !version.startsWith("3.") || minorOf(version) < OLDEST_MINOR)
    throw new UsageError(`${what} is ${version ?? "no etcd"}; it has to be 3.${OLDEST_MINOR} or later`);
  return version;
}

/** As far as it is known before a container runs: that of an image is what its tag says, if anything. Throws UsageError. */
export function expectedVersion({
  binary,
  image,
}: Pick<EtcdOptions, "binary" | "image">): string | undefined {
  return image === undefined ? versionOf(binary) : /:v?(3\.\d+\.\d+)[^/]*$/.exec(image)?.[1];
}

/** Whether a word names a program of this machine, and not an image. */
export function isBinary(word: string): boolean {
  return /^\.{0,2}\//.test(word) || (word.includes("/") ? fs.existsSync(word) : onPath(word) !== undefined);
}

function minorOf(version: string): number {
  return Number(version.split(".")[1]);
}

function expectedMinor(options: EtcdOptions): number | undefined {
  const version = expectedVersion(options);
  return version === undefined ? undefined : minorOf(version);
}

/**
 * A cluster's version rises to the lowest minor version of its members, and no older member starts then. Only
 * `downgrade enable` lowers it.
 */
export const versions: Versions<EtcdOptions> = {
  options: (version, backend) =>
    backend === "processes" || isBinary(version) ? { binary: version, image: undefined } : { image: version },
  command: ({ binary }) => [binary, "--version"],
  running: runningVersion,
  isFinal(from, to) {
    const [first, last] = [expectedMinor(from), expectedMinor(to)];
    if (first === undefined || last === undefined) return true;
    return first !== last && Math.max(first, last) < DOWNGRADABLE_MINOR;
  },
  async prepare(context, to, present) {
    const minor = expectedMinor(to);
    if (minor !== undefined && present.every((options) => (expectedMinor(options) ?? minor) > minor))
      await connected(enableDowngrade)(context, minor);
  },
  check(plan, nodes) {
    const minors = nodes.flat().flatMap((options) => expectedMinor(options) ?? []);
    const [oldest, newest] = [Math.min(...minors), Math.max(...minors)];
    if (newest - oldest > 1)
      throw new UsageError(
        `etcd 3.${oldest} and 3.${newest} cannot be in one cluster; upgrade by one minor version at a time`,
      );
    const isDowngrade = newest > oldest && nodes.every(([first]) => expectedMinor(first) === newest);
    if (isDowngrade && newest < DOWNGRADABLE_MINOR)
      throw new UsageError(
        `upgrade.to: a cluster of etcd 3.${newest} does not take a member of 3.${oldest}; to test the way back, upgrade from 3.${oldest} with --rollback`,
      );
    const goesBack =
      isDowngrade || (newest > oldest && newest >= DOWNGRADABLE_MINOR && plan.upgrade?.rollback);
    if (goesBack && plan.workload === "api" && Object(plan.workloadOptions).maintenance !== false)
      throw new UsageError(
        `workload api would cancel the downgrade to etcd 3.${oldest}; add --set workloadOptions.maintenance=false`,
      );
    const removing = plan.faults.find((fault) => REMOVING.includes(fault));
    if (newest > oldest && removing !== undefined)
      throw new UsageError(
        `fault ${removing} may remove the last member of etcd 3.${oldest}, after which none can join again; leave it out`,
      );
  },
};
