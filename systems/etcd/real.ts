/** etcd itself, 3.4 to 3.7: the program on the PATH, or the one that the plan names. */

import type { ContainerSystem } from "../../cluster/docker/definition.ts";
import { onPath } from "../../cluster/installation.ts";
import { SPARES_PROJECT, type SparingProgram } from "../../cluster/services/launch.ts";
import type { NodeContext } from "../../cluster/services/program.ts";
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { ETCD_COMPACTION_SECONDS, lapseOptions } from "../../workloads/etcd/watch/lapse.ts";
import { admin, defragment, leads, quota, ready } from "./admin.ts";
import { backup, checkBackup } from "./backup.ts";
import { clientEvents } from "./client/reporting.ts";
import { checkExclusive } from "./exclusive.ts";
import { settingsOfFlags } from "./extra-flags.ts";
import { checkProgressInterval, flagsOf, isAtLeast, requireOptions } from "./flags.ts";
import { logs } from "./logs.ts";
import { clientDefaults, lapseFlags, memberFlags, PORTS } from "./members.ts";
import type { EtcdOptions } from "./options.ts";
import { expectedVersion, versionIn, versionOf, versions } from "./versions.ts";

/** Entries before a snapshot that etcd keeps by default. */
const CATCH_UP_ENTRIES = 5_000;
/** The first version with the flag `--auth-token-ttl`. */
const SETS_TOKEN_TTL = "3.4.10";
/** Where an image has the binary of this machine. */
const PACKED = "/usr/local/bin/etcd";

/** Throws UsageError if the plan asks for what etcd has not, or the machine cannot run it. */
export function check(plan: Plan, options: EtcdOptions): void {
  const { place, bug, faults, workload, workloadOptions } = plan;
  const { binary, image } = options;
  if (bug !== "") throw new UsageError(`bug ${bug} is planted in raftkv; etcd has only bugs of its own`);
  if (place === "attached") return;
  if (options.electionMs < 5 * options.heartbeatMs)
    throw new UsageError(
      `etcd.electionMs: ${options.electionMs} must be at least five times etcd.heartbeatMs, ${options.heartbeatMs}, or etcd does not start`,
    );
  checkProgressInterval(options);
  checkExclusive(plan, settingsOfFlags(options.flags), "etcd.flags");
  if (workload === "lapse") checkLapse(lapseOptions(workloadOptions), options);
  if (faults.includes("restore")) checkBackup(options);
  if (place === "docker" && image !== undefined) return;
  if (place === "docker" && process.platform !== "linux")
    throw new UsageError(
      "containers cannot run an etcd of this machine, which is not Linux; add --set etcd.image=quay.io/coreos/etcd:v3.5.17",
    );
  if (image !== undefined)
    throw new UsageError(`etcd.image: backend ${place} has no containers; add --place docker`);
  // Hosts have their own binary, whose version shows when they are reached.
  if (place === "ssh") return;
  const version = versionOf(binary);
  requireOptions(options, version);
  if (lapseFlags(plan).includes("--auth-token-ttl") && !isAtLeast(version, SETS_TOKEN_TTL))
    throw new UsageError(
      `workload lapse with simple tokens needs etcd ${SETS_TOKEN_TTL} or later, and ${binary} is ${version}; add --set workloadOptions.tokens=jwt, or name another by --set etcd.binary=PATH`,
    );
}

function checkLapse(lapse: ReturnType<typeof lapseOptions>, { electionMs }: EtcdOptions): void {
  if (lapse.electionMs < electionMs)
    throw new UsageError(
      `workload lapse has to know the election timeout; add --set workloadOptions.electionMs=${electionMs}`,
    );
  if (lapse.compaction === "revision" && lapse.compactionSeconds !== ETCD_COMPACTION_SECONDS)
    throw new UsageError(
      `etcd compacts by revision every five minutes; add --set workloadOptions.compactionSeconds=${ETCD_COMPACTION_SECONDS}, and run for longer than that`,
    );
}

export function program(node: NodeContext<EtcdOptions>): SparingProgram {
  const { binary, image, flags } = node.options;
  const { imageVersion } = node;
  const expected = (): string | undefined =>
    node.plan.place === "ssh" ? undefined : expectedVersion(node.options);
  const source = image === undefined ? `etcd.binary: ${binary}` : `etcd.image: ${image}`;
  const version = imageVersion === undefined ? expected() : versionIn(imageVersion, source);
  if (version !== undefined) requireOptions(node.options, version);
  const inContainer = image === undefined ? PACKED : "etcd";
  return {
    command: [
      node.backend === "docker" ? inContainer : binary,
      ...memberFlags({ ...node, cluster: node.nodes }),
      ...flagsOf(node.options, version),
      ...lapseFlags(node.plan),
      ...["--logger", "zap", "--log-outputs", "stderr"],
      ...flags,
    ],
    createDirectory: false,
    [SPARES_PROJECT]: true,
  };
}

export const real: Omit<ContainerSystem<EtcdOptions>, "name"> = {
  image: ({ binary, image }) => ({
    name: image,
    copy: image === undefined ? { [PACKED]: binary.includes("/") ? binary : (onPath(binary) ?? binary) } : {},
    entrypoint: [],
    dataDirectory: "/data",
    versionCommand: image === undefined ? undefined : ["etcd", "--version"],
  }),
  program,
  install: "apt-get install etcd-server",
  ports: PORTS,
  clientDefaults,
  ready,
  leads,
  quorum: "majority",
  failoverMs: ({ electionMs }) => 2 * electionMs,
  admin: {
    ...admin,
    defragment,
    quota,
    keptEntries: ({ snapshotCount, catchUpEntries = CATCH_UP_ENTRIES }) => snapshotCount + catchUpEntries,
    backup,
  },
  versions,
  logs,
  clientEvents,
};
