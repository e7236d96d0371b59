/** `faultline doctor`: what this machine can do, which faults follow, and what would add the rest. */

import { stdout } from "node:process";
import { Command } from "commander";
import pc from "picocolors";
import type { SshOptions } from "../../core/plan.ts";
import {
  examine,
  examineCluster,
  type Finding,
  type Support,
  supportOf,
  thisMachine,
} from "../doctor/examine.ts";
import { type HostFlags, sshOptionsOf } from "../flags/hosts.ts";
import { USAGE } from "./entry.ts";
import { addHostOptions } from "./host-flags.ts";
import { systemOption } from "./options.ts";
import { addJsonOption, printJson } from "./output.ts";
import { project } from "./project.ts";

export function doctorCommand(): Command {
  return addHostOptions(addJsonOption(new Command("doctor")))
    .description("show what can run on this machine, and how to install the rest")
    .addOption(systemOption())
    .action(async (flags: HostFlags) => {
      const ssh = sshOptionsOf(flags);
      if (Object.keys(ssh).length > 0) return doctorOfHosts(ssh);
      const machine = thisMachine();
      stdout.write(`${pc.bold("machine")}  ${machine.os} ${machine.release} on ${machine.arch}, `);
      stdout.write(`Node ${machine.node}, as ${machine.user}\n`);
      const features = await examine();
      for (const [name, finding] of Object.entries(features)) print(name, finding);
      const systems: Support[] = [];
      for (const backend of project().backends.filter(({ isShared }) => isShared !== true)) {
        stdout.write(`${pc.bold(`backend ${backend.name}`)}\n`);
        for (const system of project().systems.filter((each) => backend.runs(each))) {
          const support = supportOf(backend.name, system.name, project());
          printSupport(support);
          systems.push(support);
        }
      }
      printJson({ machine, features, systems });
    });
}

/** Exits as for bad input if no run could use all of the hosts. */
async function doctorOfHosts(options: SshOptions): Promise<void> {
  const { hosts, cluster } = await examineCluster(options);
  for (const { name, features } of hosts) {
    stdout.write(`${pc.bold(`host ${name}`)}\n`);
    for (const [feature, finding] of Object.entries(features)) print(feature, finding);
  }
  stdout.write(`${pc.bold("all hosts")}\n`);
  print("a cluster", cluster);
  printJson({ hosts, cluster });
  if ("lacks" in cluster) process.exitCode = USAGE;
}

function print(name: string, finding: Finding): void {
  if ("has" in finding) stdout.write(`  ${pc.green("yes")}  ${[name, finding.has].join(" ").trimEnd()}\n`);
  else stdout.write(`  ${pc.red("no ")}  ${name}: ${finding.lacks}\n`);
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
