/** etcd itself, 3.4 to 3.6: the program on the PATH, or the one that the plan names. */
import { spawnSync } from "node:child_process";
import type { ContainerSystem } from "../../cluster/docker/definition.ts";
import { lacksCommands, onPath } from "../../cluster/installation.ts";
import { type Plan, UsageError } from "../../core/plan.ts";
import { admin, defragment, leads, ready } from "./admin.ts";
import { clientUrl, founderFlags, memberFlags, PORTS, rootFlags } from "./members.ts";
import type { EtcdOptions } from "./options.ts";

/** An entry of zap's at a level from which etcd does not come back, or what Go writes when it dies. */
const LAST_WORDS =
  /"level":"(?:dpanic|panic|fatal)"|^panic: |^fatal error: |^SIG[A-Z]+: |^unexpected fault address/;
/** Entries before a snapshot that etcd keeps for members that are behind. */
const CATCH_UP_ENTRIES = 5_000;
/** Where an image has the binary of this machine. */
const PACKED = "/usr/local/bin/etcd";

/** The version of a program that has to be etcd 3.4, 3.5 or 3.6. Throws UsageError if it is not. */
export function versionOf(binary: string): string {
  const { error, stdout } = spawnSync(binary, ["--version"], { encoding: "utf8" });
  if (error !== undefined)
    throw new UsageError(
      `etcd.binary: ${binary} cannot be run (${(error as NodeJS.ErrnoException).code}); install it (apt-get install etcd-server), or name one by --set etcd.binary=PATH`,
    );
  const [, version, series] = /etcd Version: ((\d+\.\d+)\.\d+)/.exec(stdout) ?? [];
  if (version === undefined || !["3.4", "3.5", "3.6"].includes(series as string))
    throw new UsageError(`etcd.binary: ${binary} is ${version ?? "no etcd"}; it has to be 3.4, 3.5 or 3.6`);
  return version;
}

/** Throws UsageError if the plan asks for what etcd has not, or the machine cannot run it. */
export function check({ place, bug, faults }: Plan, { binary, image }: EtcdOptions): void {
  if (bug !== "") throw new UsageError(`bug ${bug} is planted in raftkv; etcd has only bugs of its own`);
  const missing = faults.includes("restore") ? lacksCommands("etcdctl") : undefined;
  if (missing !== undefined) throw new UsageError(`fault restore: ${missing}`);
  if (place === "docker" && image !== undefined) return;
  if (image !== undefined)
    throw new UsageError(`etcd.image: place ${place} has no containers; add --place docker`);
  if (place !== "simulated") versionOf(binary);
}

export const real: Omit<ContainerSystem<EtcdOptions>, "name"> = {
  image: ({ binary, image }) => ({
    name: image,
    copy: image === undefined ? { [PACKED]: binary.includes("/") ? binary : (onPath(binary) ?? binary) } : {},
    entrypoint: [],
    dataDirectory: "/data",
  }),
  program(node) {
    const {
      binary,
      image,
      heartbeatMs,
      electionMs,
      snapshotCount,
      compactionBatchLimit,
      watchProgressMs,
      flags,
    } = node.options;
    const inContainer = image === undefined ? PACKED : "etcd";
    return {
      command: [
        node.backend === "docker" ? inContainer : binary,
        ...memberFlags({ ...node, cluster: node.nodes }),
        ...["--heartbeat-interval", heartbeatMs, "--election-timeout", electionMs],
        ...["--snapshot-count", snapshotCount],
        ...["--experimental-compaction-batch-limit", compactionBatchLimit],
        ...["--experimental-watch-progress-notify-interval", `${watchProgressMs}ms`],
        ...["--logger", "zap", "--log-outputs", "stderr"],
        ...flags,
      ],
      createDirectory: false,
    };
  },
  ports: PORTS,
  ready,
  leads,
  quorum: "majority",
  failoverMs: ({ electionMs }) => 2 * electionMs,
  admin: {
    ...admin,
    defragment,
    keptEntries: ({ snapshotCount }) => snapshotCount + CATCH_UP_ENTRIES,
    backup: {
      save: ({ address, plan }, file) => [
        "etcdctl",
        "--endpoints",
        clientUrl(address),
        "snapshot",
        "save",
        ...rootFlags(plan),
        file,
      ],
      // Since etcd 3.5 there is a program of its own for it, and in 3.6 no other has it.
      restore: (node, file) => [
        onPath("etcdutl") ?? "etcdctl",
        ...["snapshot", "restore", file, ...founderFlags({ ...node, cluster: node.nodes })],
      ],
    },
  },
  // A new member asks the others who belongs to the cluster, just once.
  logs: { fatal: LAST_WORDS, expectedExit: /cannot fetch cluster info from peer urls/ },
};
