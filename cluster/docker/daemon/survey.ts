/** What there is to know of a daemon before it is asked for anything. */

import fs from "node:fs";
import os from "node:os";
import type Docker from "dockerode";
import { UsageError } from "../../../core/usage-error.ts";
import { installAdvice, onPath } from "../../installation.ts";
import { within } from "../../within.ts";
import { endpoint } from "./endpoint.ts";
import { connect, reasonOf } from "./engine.ts";

/** A daemon that is starting, or hangs, accepts connections all the same. */
const PATIENCE_MS = 30_000;

export type Engine = "Docker" | "Podman";

export interface Daemon {
  readonly engine: Engine;
  readonly version: string;
  /** Its processor, as Go names it: amd64, arm64, … */
  readonly architecture: string;
  /** Why the tester has no hold on the processes and mounts of containers; undefined if it has. */
  readonly apart?: string;
  /** Why it cannot limit the CPU time of containers; undefined if it can. */
  readonly lacksCpuLimits?: string | undefined;
  /** What a trial has shown its kernel to lack. */
  readonly cannot?: {
    readonly links?: string;
    readonly packets?: string;
    readonly clocks?: string | undefined;
  };
}

/** A daemon, or why containers cannot run and what would help. */
export type Survey = Daemon | { readonly lacks: string };

interface Info {
  readonly Name: string;
  readonly KernelVersion: string;
  readonly OSType: string;
  readonly CpuCfsQuota?: boolean;
  readonly SecurityOptions?: readonly string[] | null;
}

export async function survey(): Promise<Survey> {
  let host = "its socket";
  try {
    host = endpoint(process.env);
    const daemon = await within(PATIENCE_MS, describe(await connect()));
    if (daemon === undefined) throw new Error(`silent for ${PATIENCE_MS / 1000} s`);
    return daemon;
  } catch (error) {
    if (error instanceof UsageError) return { lacks: error.message };
    const { code } = error as NodeJS.ErrnoException;
    return {
      lacks: `no Docker daemon responds at ${host} (${code ?? reasonOf(error)}): ${process.env.DOCKER_HOST && code !== "EACCES" ? "correct DOCKER_HOST, or " : ""}${remedy(code, host)}`,
    };
  }
}

async function describe(docker: Docker): Promise<Survey> {
  const [versions, info] = await Promise.all([docker.version(), docker.info()]);
  const { Version: version, Arch: architecture } = versions;
  if ((info as Info).OSType !== "linux")
    return { lacks: "the Docker daemon runs Windows containers: switch it to Linux containers" };
  const engine = engineOf(versions);
  const apart = whyApart(info);
  const lacksCpuLimits = whyNoCpuLimits(engine, version, info);
  return { engine, version, architecture, lacksCpuLimits, ...(apart === undefined ? {} : { apart }) };
}

export function engineOf({ Components }: Docker.DockerVersion): Engine {
  return Components?.some(({ Name }) => Name.startsWith("Podman")) ? "Podman" : "Docker";
}

function whyNoCpuLimits(engine: Engine, version: string, { CpuCfsQuota, Name }: Info): string | undefined {
  if (engine === "Docker")
    return CpuCfsQuota === false
      ? "the daemon lacks the cgroup controller cpu: for a rootless daemon, delegate it in cgroup v2"
      : undefined;
  if (/^([0-3]|4\.[0-2])\./.test(version)) return "Podman changes CPU limits only since 4.3: upgrade it";
  return Name === os.hostname()
    ? undefined
    : `Podman does not report whether a CPU limit takes effect: run faultline on ${Name}`;
}

function whyApart({ Name, KernelVersion, SecurityOptions }: Info): string | undefined {
  if (Name !== os.hostname() || KernelVersion !== os.release())
    return /^docker-desktop$|^colima|^orbstack$/.test(Name) || process.platform !== "linux"
      ? "the containers run in a virtual machine: run faultline on Linux, as root, beside the daemon"
      : `the Docker daemon is on another machine: run faultline on ${Name}`;
  if (!fs.existsSync("/proc/self/status")) return "the containers' processes cannot be seen: mount /proc";
  if (SecurityOptions?.some((option) => /name=(rootless|userns)/.test(option)))
    return "the daemon is rootless, or remaps users: use one that runs containers as root";
  return undefined;
}

function remedy(code: string | undefined, host: string): string {
  if (code === "ERR_MODULE_NOT_FOUND") return "npm install";
  const podman =
    host.includes("podman") || (onPath("podman") !== undefined && onPath("dockerd") === undefined);
  if (process.platform !== "linux") return podman ? "podman machine start" : "start Docker Desktop";
  if (podman) return `systemctl ${process.getuid?.() === 0 ? "" : "--user "}start podman.socket`;
  if (code === "EACCES") return "sudo usermod -aG docker $USER, and log in again";
  return onPath("dockerd") === undefined
    ? installAdvice("apt-get install docker.io")
    : "systemctl start docker";
}
