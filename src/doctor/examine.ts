/** What this machine and the hosts of `ssh` can do, and what would add the rest. */

import { arch, platform, release, userInfo } from "node:os";
import { version as node } from "node:process";
import { surveyNow, tryDocker } from "../../cluster/docker/abilities.ts";
import { lacksBuilder } from "../../cluster/docker/images/command.ts";
import { lacksFuse } from "../../cluster/fuse/mounts.ts";
import { lacksCommands, serverBundle } from "../../cluster/installation.ts";
import { lacksNamespaces } from "../../cluster/processes/namespaces.ts";
import { checkLaunch } from "../../cluster/processes/programs.ts";
import { lacksClocks } from "../../cluster/real/clock/trial.ts";
import { lacksDetour } from "../../cluster/real/network/packet-tunnel.ts";
import { serviceAt } from "../../cluster/services/services.ts";
import { lacksSupervisor } from "../../cluster/simulator/linux/supervisor/sandbox.ts";
import { lacksSandbox } from "../../cluster/simulator/lockstep/sandbox.ts";
import { directoryOf } from "../../cluster/simulator/network/addresses.ts";
import { launchesOf } from "../../cluster/simulator/programs/launch.ts";
import { examineHosts } from "../../cluster/ssh/examine.ts";
import { unlessThrown } from "../../core/attempt.ts";
import type { SshOptions } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { versionOf } from "../../systems/etcd/versions.ts";
import { withPrograms } from "../backends/laid-out.ts";
import type { Project } from "../project/config.ts";
import type { Resolved } from "../run/assemble.ts";
import { resolveAll } from "../run/resolve.ts";

/** What the machine has of something, or why it lacks it and what would help. */
export type Finding = { readonly has: string } | { readonly lacks: string };

type Features = { readonly [name: string]: Finding };

/** Whether a system can run on a backend here, and with which faults. */
export type Support = { readonly backend: string; readonly system: string } & (
  | { readonly lacks: string }
  | {
      readonly faults: readonly string[];
      /** The faults grouped by reason, which is empty if the backend has no such fault on any machine. */
      readonly unavailable: readonly { readonly reason: string; readonly faults: readonly string[] }[];
    }
);

export const BUILDS = "builds of images";

export function thisMachine(): { readonly [fact in "os" | "release" | "arch" | "node" | "user"]: string } {
  // A container may run as a user that has no entry in its system.
  const user = unlessThrown(() => userInfo().username) ?? `uid ${process.getuid?.()}`;
  return { os: platform(), release: release(), arch: arch(), node: node.slice(1), user };
}

export async function examine(): Promise<Features> {
  const docker = await examineDocker();
  return {
    "network namespaces": unless(lacksNamespaces()),
    "packet faults": unless(lacksDetour()),
    "clock faults": unless(lacksClocks()),
    "disk faults": unless(lacksFuse()),
    "real servers in the simulator": unless(lacksSandbox()),
    "Linux programs in the simulator": unless(lacksSupervisor()),
    Docker: docker,
    ...("has" in docker && { [BUILDS]: unless(lacksBuilds()) }),
    etcd: attempt(() => `${versionOf("etcd")}`),
    etcdctl: unless(lacksCommands("etcdctl")),
    "server bundle": attempt(serverBundle),
  };
}

/** It runs a container, since a daemon that responds may still be unable to. */
export async function examineDocker(): Promise<Finding> {
  const daemon = await tryDocker();
  if ("lacks" in daemon) return daemon;
  return { has: daemon.engine === "Docker" ? daemon.version : `as Podman ${daemon.version}` };
}

/** What this machine lacks to build images for its daemon. Undefined also if there is no daemon. */
export function lacksBuilds(): string | undefined {
  const daemon = surveyNow();
  return "lacks" in daemon ? undefined : lacksBuilder(daemon.engine);
}

/** `cluster` says whether a run could use all of the hosts. */
export async function examineCluster(options: SshOptions): Promise<{
  readonly hosts: readonly { readonly name: string; readonly features: Features }[];
  readonly cluster: Finding;
}> {
  const examined = await examineHosts(options);
  const hosts = [...examined.hosts].map(([name, survey]) => ({
    name,
    features:
      typeof survey === "string"
        ? { nodes: { lacks: survey } }
        : {
            nodes: { has: `with Node ${survey.version.slice(1)}` },
            "control of nodes that do not run as root": unless(survey.lacksUsers),
            "packet faults": unless(survey.lacks.packets),
            "clock faults": unless(survey.lacks.clocks),
            "disk faults": unless(survey.lacks.disks),
          },
  }));
  const unfit = [...examined.hosts].filter(([, survey]) => typeof survey === "string").map(([name]) => name);
  return {
    hosts,
    cluster: unless(unfit.length > 0 ? `no node can run on ${unfit.join(", ")}` : examined.together),
  };
}

export function supportOf(backend: string, system: string, project: Project): Support {
  try {
    const resolved = resolveAll({ place: backend, system, faults: [] }, project);
    const { can, cannot } = resolved.faultTable();
    checkPrograms(resolved);
    const unavailable = [...cannot].map(([reason, faults]) => ({ reason, faults }));
    return { backend, system, faults: can, unavailable };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { backend, system, lacks: error.message };
  }
}

/** The simulator itself notices a missing program only when it starts it. */
export function checkPrograms({ system, plan, services, costly }: Resolved): void {
  if (plan.place !== "simulated" || !costly || system.places?.simulated !== undefined) return;
  for (const [node, launch] of launchesOf(withPrograms(system), plan)) {
    const { label, definition } = serviceAt(services, node);
    if (launch.isLinux)
      checkLaunch(label, definition.install, { ...launch, user: undefined }, directoryOf(node));
  }
}

function unless(lacks: string | undefined): Finding {
  return lacks === undefined ? { has: "" } : { lacks };
}

export function attempt(find: () => string): Finding {
  try {
    return { has: find() };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { lacks: error.message };
  }
}
