/** `faultline doctor`: what this machine can do, which faults follow, and what would add the rest. */

import { arch, platform, release, userInfo } from "node:os";
import { version as node, stdout } from "node:process";
import { Command } from "commander";
import pc from "picocolors";
import { tryDocker } from "../../cluster/docker/abilities.ts";
import { lacksFuse } from "../../cluster/fuse/mounts.ts";
import { lacksCommands, serverBundle } from "../../cluster/installation.ts";
import { lacksSandbox } from "../../cluster/lockstep/sandbox.ts";
import { lacksNamespaces } from "../../cluster/processes/namespaces.ts";
import { lacksClocks } from "../../cluster/real/clocks.ts";
import { lacksDetour } from "../../cluster/real/packet-tunnel.ts";
import { examineHosts } from "../../cluster/ssh/examine.ts";
import type { SshOptions } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { versionOf } from "../../systems/etcd/versions.ts";
import { faultsFor } from "../run/assemble.ts";
import { resolve } from "../run/resolve.ts";
import { USAGE } from "./entry.ts";
import { addHostOptions, type HostFlags, sshOptionsOf } from "./host-flags.ts";
import { addJsonOption, printJson } from "./output.ts";
import { project, systemOption } from "./project.ts";

/** What is there of something, or why it is not and what would help. */
type Finding = { readonly has: string } | { readonly lacks: string };

/** Whether a system can run on a backend here, and with which faults. */
type Support = { readonly backend: string; readonly system: string } & (
  | { readonly lacks: string }
  | {
      readonly faults: readonly string[];
      /** By the reason, which is empty if the backend has no such fault on any machine. */
      readonly unavailable: readonly { readonly reason: string; readonly faults: readonly string[] }[];
    }
);

export function doctorCommand(): Command {
  return addHostOptions(addJsonOption(new Command("doctor")))
    .description("show what can run on this machine, and how to install the rest")
    .addOption(systemOption())
    .action(async (flags: HostFlags) => {
      const ssh = sshOptionsOf(flags);
      if (Object.keys(ssh).length > 0) return doctorOfHosts(ssh);
      const machine = {
        os: platform(),
        release: release(),
        arch: arch(),
        node: node.slice(1),
        user: userName(),
      };
      stdout.write(`${pc.bold("machine")}  ${machine.os} ${machine.release} on ${machine.arch}, `);
      stdout.write(`Node ${machine.node}, as ${machine.user}\n`);
      const features = await examine();
      for (const [name, finding] of Object.entries(features)) print(name, finding);
      const systems: Support[] = [];
      for (const backend of project().backends.filter(({ isShared }) => isShared !== true)) {
        stdout.write(`${pc.bold(`backend ${backend.name}`)}\n`);
        for (const system of project().systems.filter((each) => backend.runs(each))) {
          const support = supportOf(backend.name, system.name);
          printSupport(support);
          systems.push(support);
        }
      }
      printJson({ machine, features, systems });
    });
}

/** Exits as for bad input if no run could use all of the hosts. */
async function doctorOfHosts(options: SshOptions): Promise<void> {
  const examined = await examineHosts(options);
  const hosts = [...examined.hosts].map(([name, survey]) => {
    const features: { readonly [name: string]: Finding } =
      typeof survey === "string"
        ? { nodes: { lacks: survey } }
        : {
            nodes: { has: `with Node ${survey.version.slice(1)}` },
            "packet faults": unless(survey.lacks.packets),
            "clock faults": unless(survey.lacks.clocks),
            "disk faults": unless(survey.lacks.disks),
          };
    stdout.write(`${pc.bold(`host ${name}`)}\n`);
    for (const [feature, finding] of Object.entries(features)) print(feature, finding);
    return { name, features };
  });
  const unfit = [...examined.hosts].filter(([, survey]) => typeof survey === "string").map(([name]) => name);
  const cluster = unless(unfit.length > 0 ? `no node can run on ${unfit.join(", ")}` : examined.together);
  stdout.write(`${pc.bold("all hosts")}\n`);
  print("a cluster", cluster);
  printJson({ hosts, cluster });
  if ("lacks" in cluster) process.exitCode = USAGE;
}

/** A container may be run as somebody whom its system does not know. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return `uid ${process.getuid?.()}`;
  }
}

async function examine(): Promise<{ readonly [name: string]: Finding }> {
  const daemon = await tryDocker();
  return {
    "network namespaces": unless(lacksNamespaces()),
    "packet faults": unless(lacksDetour()),
    "clock faults": unless(lacksClocks()),
    "disk faults": unless(lacksFuse()),
    "real servers in the simulator": unless(lacksSandbox()),
    Docker:
      "lacks" in daemon
        ? daemon
        : { has: daemon.engine === "Docker" ? daemon.version : `as Podman ${daemon.version}` },
    etcd: attempt(() => `${versionOf("etcd")}`),
    etcdctl: unless(lacksCommands("etcdctl")),
    "server bundle": attempt(serverBundle),
  };
}

function unless(lacks: string | undefined): Finding {
  return lacks === undefined ? { has: "" } : { lacks };
}

function attempt(find: () => string): Finding {
  try {
    return { has: find() };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { lacks: error.message };
  }
}

function print(name: string, finding: Finding): void {
  if ("has" in finding) stdout.write(`  ${pc.green("yes")}  ${[name, finding.has].join(" ").trimEnd()}\n`);
  else stdout.write(`  ${pc.red("no ")}  ${name}: ${finding.lacks}\n`);
}

function supportOf(backend: string, system: string): Support {
  try {
    const { can, cannot } = faultsFor(resolve({ place: backend, system, faults: [] }, project()), project());
    const unavailable = [...cannot].map(([reason, faults]) => ({ reason, faults }));
    return { backend, system, faults: can, unavailable };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { backend, system, lacks: error.message };
  }
}

function printSupport(support: Support): void {
  if ("lacks" in support) {
    print(support.system, support);
    return;
  }
  const { system, faults, unavailable } = support;
  print(system, { has: `with ${faults.length} faults: ${faults.join(", ")}` });
  for (const { reason, faults: names } of unavailable)
    stdout.write(`       ${reason === "" ? "not on this backend" : pc.red(reason)}: ${names.join(", ")}\n`);
}
