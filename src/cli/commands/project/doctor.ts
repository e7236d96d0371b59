/** `faultline doctor`: what the project lacks on this machine, and the remedy. */

import { stdout } from "node:process";
import { styleText } from "node:util";
import { Command } from "commander";
import type { SshOptions } from "../../../../core/plan.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { examine, examineCluster, type Support, supportOf, thisMachine } from "../../../doctor/examine.ts";
import { type Examined, examineKubernetes } from "../../../doctor/kubernetes/examine.ts";
import type { Point } from "../../../doctor/kubernetes/points.ts";
import { few, type Needs, needsOf, systemsOf } from "../../../doctor/needs.ts";
import { type HostFlags, sshOptionsOf } from "../../../flags/hosts.ts";
import { attachedIn } from "../../../project/attached.ts";
import { systemOf } from "../../../registry.ts";
import { USAGE } from "../../entry.ts";
import { addHostOptions } from "../../options/host-flags.ts";
import { systemOption } from "../../options/options.ts";
import { addJsonOption, printJson } from "../../output/output.ts";
import { printable } from "../../output/terminal.ts";
import { project } from "../../project.ts";

interface DoctorFlags extends HostFlags {
  readonly all?: boolean;
  readonly attach?: string;
  readonly json?: boolean | string;
  readonly system?: string;
}

export function doctorCommand(): Command {
  return addHostOptions(addJsonOption(new Command("doctor")))
    .description("show what this project lacks on this machine, and how to get it")
    .option("--all", "list the faults of every system on every backend")
    .option("--attach <file>", "examine the Kubernetes cluster that this YAML file names")
    .addOption(systemOption())
    .action(async (flags: DoctorFlags) => {
      const ssh = sshOptionsOf(flags);
      const hasHosts = Object.keys(ssh).length > 0;
      if (flags.attach !== undefined && (hasHosts || flags.all))
        throw new UsageError(`--attach examines one cluster; leave out ${hasHosts ? "the hosts" : "--all"}`);
      if (hasHosts) return doctorOfHosts(ssh);
      if (flags.attach !== undefined) return doctorOfFile(flags.attach, flags.system);
      const machine = thisMachine();
      stdout.write(`${styleText("bold", "machine")}  ${machine.os} ${machine.release} on ${machine.arch}, `);
      stdout.write(`Node ${machine.node}, as ${machine.user}\n`);
      if (!flags.all && !flags.json) {
        printNeeds(await needsOf(project(), flags.system));
        await examineDeclared(flags.system);
        return void stdout.write("Every system, backend and fault: npx faultline doctor --all\n");
      }
      const features = await examine();
      for (const [name, finding] of Object.entries(features)) print(name, finding);
      const systems: Support[] = [];
      for (const backend of project().backends.filter(({ isShared }) => isShared !== true)) {
        stdout.write(`${styleText("bold", `backend ${backend.name}`)}\n`);
        for (const system of project().systems.filter((each) => backend.runs(each))) {
          const support = supportOf(backend.name, system.name, project());
          printSupport(support);
          systems.push(support);
        }
      }
      const kubernetes = await examineDeclared(flags.system);
      printJson({ machine, features, systems, ...(kubernetes.length > 0 && { kubernetes }) });
    });
}

function printNeeds({ required, backends, optional }: Needs): void {
  stdout.write(`${styleText("bold", "ready to run")}\n`);
  for (const [name, finding] of required) print(name, finding);
  if (backends.size + optional.size > 0) stdout.write(`${styleText("bold", "other backends and faults")}\n`);
  for (const [name, has] of backends) print(`--place ${name}:`, { has });
  for (const [reason, gains] of optional)
    stdout.write(`  ${styleText("yellow", "no ")}  ${few([...gains])}\n       ${reason}\n`);
}

/** Exits as for bad input if no run could start in the cluster. */
async function doctorOfFile(file: string, named: string | undefined): Promise<void> {
  const system = systemOf(named === undefined ? {} : { system: named }, project());
  if (!attachedIn(project()).hasPods(system))
    throw new UsageError(
      `--attach: ${file} has no setting kubernetes, which is all that doctor examines; for the endpoints of etcd, use npx faultline preflight`,
    );
  const examined = await examineKubernetes(system, project());
  printKubernetes("Kubernetes", examined);
  printJson({ kubernetes: [examined] });
  if (!examined.isReady) process.exitCode = USAGE;
}

/** The clusters that the project's config or systems name. */
async function examineDeclared(named: string | undefined): Promise<Examined[]> {
  const systems = named === undefined ? project().systems : systemsOf(project(), named);
  const all: Examined[] = [];
  for (const system of systems.filter(attachedIn(project()).hasPods)) {
    const examined = await examineKubernetes(system, project());
    printKubernetes(`Kubernetes, for ${system.name} with --place attached`, examined);
    all.push(examined);
  }
  return all;
}

function printKubernetes(title: string, { features }: Examined): void {
  stdout.write(`${styleText("bold", title)}\n`);
  for (const [name, point] of Object.entries(features)) print(name, point);
  stdout.write("  The store's login and TLS settings were not tried. A run tries them before any fault.\n");
}

/** Exits as for bad input if no run could use all of the hosts. */
async function doctorOfHosts(options: SshOptions): Promise<void> {
  const { hosts, cluster } = await examineCluster(options);
  for (const { name, features } of hosts) {
    stdout.write(`${styleText("bold", `host ${name}`)}\n`);
    for (const [feature, finding] of Object.entries(features)) print(feature, finding);
  }
  stdout.write(`${styleText("bold", "all hosts")}\n`);
  print("a cluster", cluster);
  printJson({ hosts, cluster });
  if ("lacks" in cluster) process.exitCode = USAGE;
}

function print(name: string, point: Point): void {
  const line = (mark: string, text: string): unknown =>
    stdout.write(`  ${mark}  ${text.replace(/.+/g, printable)}\n`);
  if ("has" in point) line(styleText("green", "yes"), [name, point.has].join(" ").trimEnd());
  else if ("unknown" in point) line(styleText("yellow", "?  "), `${name}: not checked: ${point.unknown}`);
  else {
    line(styleText(point.isOptional ? "yellow" : "red", "no "), `${name}: ${point.lacks}`);
    for (const command of point.remedy ?? []) line("     ", command);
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
    stdout.write(
      `       ${reason === "" ? "not on this backend" : styleText("red", reason)}: ${names.join(", ")}\n`,
    );
}
