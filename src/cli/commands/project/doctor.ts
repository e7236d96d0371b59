/** `faultline doctor`: what the project lacks on this machine, and the remedy. */

import { stdout } from "node:process";
import { Command } from "commander";
import pc from "picocolors";
import type { SshOptions } from "../../../../core/plan.ts";
import {
  examine,
  examineCluster,
  type Finding,
  type Support,
  supportOf,
  thisMachine,
} from "../../../doctor/examine.ts";
import { few, type Needs, needsOf } from "../../../doctor/needs.ts";
import { type HostFlags, sshOptionsOf } from "../../../flags/hosts.ts";
import { USAGE } from "../../entry.ts";
import { addHostOptions } from "../../options/host-flags.ts";
import { systemOption } from "../../options/options.ts";
import { addJsonOption, printJson } from "../../output/output.ts";
import { project } from "../../project.ts";

interface DoctorFlags extends HostFlags {
  readonly all?: boolean;
  readonly json?: boolean | string;
  readonly system?: string;
}

export function doctorCommand(): Command {
  return addHostOptions(addJsonOption(new Command("doctor")))
    .description("show what this project lacks on this machine, and how to get it")
    .option("--all", "list the faults of every system on every backend")
    .addOption(systemOption())
    .action(async (flags: DoctorFlags) => {
      const ssh = sshOptionsOf(flags);
      if (Object.keys(ssh).length > 0) return doctorOfHosts(ssh);
      const machine = thisMachine();
      stdout.write(`${pc.bold("machine")}  ${machine.os} ${machine.release} on ${machine.arch}, `);
      stdout.write(`Node ${machine.node}, as ${machine.user}\n`);
      if (!flags.all && !flags.json) return printNeeds(await needsOf(project(), flags.system));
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

function printNeeds({ required, backends, optional }: Needs): void {
  stdout.write(`${pc.bold("ready to run")}\n`);
  for (const [name, finding] of required) print(name, finding);
  if (backends.size + optional.size > 0) stdout.write(`${pc.bold("other backends and faults")}\n`);
  for (const [name, has] of backends) print(`--place ${name}:`, { has });
  for (const [reason, gains] of optional)
    stdout.write(`  ${pc.yellow("no ")}  ${few([...gains])}\n       ${reason}\n`);
  stdout.write("Every system, backend and fault: npx faultline doctor --all\n");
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
