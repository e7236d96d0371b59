/** The hosts of the backend `ssh`, as flags name them. */
import fs from "node:fs";
import type { SshOptions } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { readText } from "../store/settings-file.ts";

export interface HostFlags {
  readonly hosts?: string;
  readonly hostsFile?: string;
  readonly sshUser?: string;
  readonly sshCommand?: string;
}

/** What the flags say, and nothing else. Throws UsageError. */
export function sshOptionsOf({ hosts, hostsFile, sshUser, sshCommand }: HostFlags): SshOptions {
  if (hosts !== undefined && hostsFile !== undefined)
    throw new UsageError("--hosts and --hosts-file both name the hosts; leave one out");
  const names = (hostsFile === undefined ? hosts?.split(",") : linesOf(hostsFile))?.map((name) =>
    name.trim(),
  );
  return {
    ...(names !== undefined && { hosts: names }),
    ...(sshUser !== undefined && { user: sshUser }),
    ...(sshCommand !== undefined && { command: sshCommand }),
  };
}

/** The same as settings of a plan, by their paths. */
export function hostSettings(flags: HostFlags): { readonly [path: string]: string | string[] } {
  const options = sshOptionsOf(flags);
  const settings = Object.entries(options).map(([name, value]) => [`ssh.${name}`, value]);
  return { ...(options.hosts && { place: "ssh" }), ...Object.fromEntries(settings) };
}

function linesOf(file: string): string[] {
  if (!fs.existsSync(file)) throw new UsageError(`--hosts-file: ${file} does not exist; correct the path`);
  const text = readText(file).replace(/#.*/g, "");
  const lines = text.split(/[\r\n]/).filter((line) => line.trim() !== "");
  if (lines.length === 0) throw new UsageError(`--hosts-file: ${file} names no host; write one a line`);
  return lines;
}
