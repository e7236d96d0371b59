/** Where members keep their data: in a directory of this machine, or on a disk that takes faults. */
import { execFile, spawnSync } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Ability } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { nodesOf } from "../../core/services.ts";
import { ServedDisks } from "../fuse/disks.ts";
import { servicesOf } from "../services/services.ts";
import type { RealSystem } from "./definition.ts";
import type { Storage } from "./machines.ts";
import { MARK } from "./mark.ts";
import type { Custody } from "./resources.ts";

const execute = promisify(execFile);
const COPY_DURABLY =
  'cp --recursive --sparse=always "$1" "$2" && find "$2" "$(dirname "$2")" -exec sync {} +';

/** Mounts a disk for each member, if the run needs any. The reaper unmounts them. */
export async function disksFor(
  plan: Plan,
  system: RealSystem,
  needs: ReadonlySet<Ability>,
  custody: Custody,
): Promise<ServedDisks | undefined> {
  if (!needs.has("disks") && !needs.has("power")) return undefined;
  const service = {
    directory: join(custody.directory, "disks"),
    disks: nodesOf(plan),
    seed: plan.seed,
    syncLatency: plan.disk.syncMs * MILLISECOND,
    journal: !servicesOf(system, plan).every(({ definition }) => definition.syncsDirectories),
  };
  return ServedDisks.mount(service, { [MARK]: custody.mark });
}

/** What a member has on its own disk under its name. */
export function onDisk(disks: ServedDisks, node: NodeId): Storage {
  return {
    wipe: () => disks.wipe(node),
    async replace(directory) {
      await disks.wipe(node);
      await execute("sh", ["-c", COPY_DURABLY, "sh", directory, join(disks.path(node), node)]);
    },
    keep: (directory) => disks.copy(node, node, directory),
  };
}

export function inDirectory(path: string): Storage {
  return {
    async wipe() {
      fs.rmSync(path, { recursive: true, force: true });
    },
    async replace(directory) {
      fs.rmSync(path, { recursive: true, force: true });
      fs.renameSync(directory, path);
    },
    /** Logs are mostly holes: they take their room in advance. */
    async keep(directory) {
      if (fs.existsSync(path))
        spawnSync("cp", ["--recursive", "--sparse=always", path, directory], { stdio: "ignore" });
    },
  };
}
