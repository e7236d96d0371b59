/** What the daemon and this machine let faults do. */

import { spawnSync } from "node:child_process";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import type { Ability } from "../../core/cluster.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { UsageError } from "../../core/usage-error.ts";
import { lacksFuse } from "../fuse/mounts.ts";
import { program } from "../installation.ts";
import { lacksClocks, ONLY_X64 } from "../real/clock/trial.ts";
import { RunResources } from "../real/host/resources.ts";
import { MACHINE } from "../real/machines.ts";
import { COVERED } from "../used-files.ts";
import { ContainerClocks } from "./clock/clocks.ts";
import { connect, reasonOf } from "./daemon/engine.ts";
import { type Daemon, type Survey, survey } from "./daemon/survey.ts";
import { helperImage } from "./images/helper-image.ts";
import { RunNetwork } from "./network/network.ts";

export const REAPER = "cluster/docker/reaper";

const KNOWN = "faultline.dockerSurvey";
/** Asking takes a process, and every plan of a suite would ask. Worker threads inherit the answer. */
let known = getEnvironmentData(KNOWN) as
  | { readonly host: string | undefined; readonly survey: Survey }
  | undefined;

/** With `trying`, the answer is that of `tryDocker`, which takes some seconds. */
export function surveyNow(trying?: { readonly baseImage?: string | undefined }): Survey {
  const host = process.env.DOCKER_HOST;
  if (known !== undefined && known.host === host && (trying === undefined || "cannot" in known.survey))
    return known.survey;
  const words = trying === undefined ? [] : [trying.baseImage ?? ""];
  const { stdout } = asTask("checking what Docker can do", () =>
    spawnSync(process.execPath, [program("cluster/docker/probe"), ...words], { encoding: "utf8" }),
  );
  const found = JSON.parse(stdout) as Survey;
  // A daemon that is not there may be started any time.
  if ("lacks" in found) return found;
  known = { host, survey: found };
  setEnvironmentData(KNOWN, known);
  return found;
}

/** Why containers cannot run; undefined if they can. */
export function lacksDocker(): string | undefined {
  const found = surveyNow();
  return "lacks" in found ? found.lacks : undefined;
}

/** Throws UsageError. */
export function requireDaemon(found: Survey): Daemon {
  if ("lacks" in found) throw new UsageError(`backend docker: ${found.lacks}`);
  return found;
}

/** Its answer for `clocks` holds for programs other than Node's, which have them everywhere. */
export function lacks(ability: Ability, daemon: Survey): string | undefined {
  if (ability === "cpus") return "lacks" in daemon ? daemon.lacks : daemon.lacksCpuLimits;
  if (!MACHINE.includes(ability)) return undefined;
  if ("lacks" in daemon) return daemon.lacks;
  if (ability === "clients") return daemon.cannot?.links;
  if (ability === "connections") return daemon.cannot?.packets;
  if (ability === "links" || ability === "packets") return daemon.cannot?.[ability];
  if (ability === "clocks") return daemon.architecture === "amd64" ? daemon.cannot?.clocks : ONLY_X64;
  if (COVERED in process.env && lacksFuse() === undefined)
    return "Docker's daemon cannot see the disks that a checkout mounts: add a test in containers to the suite";
  return daemon.apart ?? lacksFuse() ?? (ability === "power" ? daemon.cannot?.links : undefined);
}

/** Whether the tester itself may patch the clocks of containers. */
export function mayPatch({ apart }: Daemon): boolean {
  return apart === undefined && process.getuid?.() === 0 && lacksClocks() === undefined;
}

/**
 * Surveys the daemon by doing what a run does: it makes the helper image if that is missing, and a network with one
 * host. From then on, this process knows what the trial has shown.
 */
export async function tryDocker(baseImage?: string): Promise<Survey> {
  let found = await survey();
  if (!("lacks" in found))
    found = await asTask("trying a container and a network in Docker", trial.bind(null, found, baseImage));
  known = { host: process.env.DOCKER_HOST, survey: found };
  return found;
}

async function trial(daemon: Daemon, baseImage: string | undefined): Promise<Survey> {
  const resources = new RunResources(REAPER);
  let network: RunNetwork | undefined;
  let clocks: ContainerClocks | undefined;
  try {
    const docker = await connect();
    const { Id } = await helperImage(docker, baseImage);
    network = new RunNetwork(docker, daemon.engine, resources.mark, Id, [
      { name: "n1", hostname: "n1", aliases: [] },
    ]);
    await network.open([]);
    const { mark } = resources;
    clocks = new ContainerClocks({
      docker,
      mark,
      image: Id,
      nodes: [],

      isRunning: () => false,
    });
    return { ...daemon, cannot: { ...(await network.prepareFaults(true)), clocks: await clocks.open() } };
  } catch (error) {
    return {
      lacks: `${daemon.engine} ${daemon.version} responds, but cannot run a cluster: ${reasonOf(error)}`,
    };
  } finally {
    network?.close();
    clocks?.close();
    await resources.close();
  }
}
