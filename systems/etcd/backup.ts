/** The commands that save and restore a snapshot of etcd. They run on this machine, also for containers. */
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { lacksCommands, onPath } from "../../cluster/installation.ts";
import type { BackupCommands } from "../../cluster/services/program.ts";
import { UsageError } from "../../core/usage-error.ts";
import { dataDirectoryOf } from "./access.ts";
import { isAtLeast } from "./flags.ts";
import { etcdctlAddress, founderFlags, rootFlags } from "./members.ts";
import type { EtcdOptions, EtcdServiceOptions } from "./options.ts";
import { expectedVersion } from "./versions.ts";

/** From this version on, etcdctl no longer restores, and an older one does not know the database's schema. */
const ONLY_ETCDUTL = "3.6.0";

export const backup: BackupCommands<EtcdServiceOptions> = {
  save: ({ address, plan, options }, file) => [
    ...[saver(options), "--endpoints", `http://${etcdctlAddress(address, options)}`],
    ...["snapshot", "save", ...rootFlags(plan, options), file],
  ],
  restore: (node, file) => [
    ...[restorer(node.options), "snapshot", "restore", file],
    ...founderFlags({ ...node, directory: dataDirectoryOf(node), cluster: node.nodes }),
  ],
};

/** Throws UsageError if a program is missing. */
export function checkBackup(options: EtcdOptions): void {
  saver(options);
  restorer(options);
}

function saver(options: EtcdOptions): string {
  const found = find(options, ["etcdctl"]);
  if (found !== undefined) return found;
  throw new UsageError(`fault restore: ${lacksCommands("etcdctl")}`);
}

function restorer(options: EtcdOptions): string {
  const version = expectedVersion(options);
  const found = find(options, isAtLeast(version, ONLY_ETCDUTL) ? ["etcdutl"] : ["etcdutl", "etcdctl"]);
  if (found !== undefined) return found;
  throw new UsageError(
    `fault restore: etcd ${version} needs its etcdutl; put it beside etcd.binary, or on the PATH`,
  );
}

/** One beside the binary comes first: it is of the same release. */
function find({ binary, image }: EtcdOptions, names: readonly string[]): string | undefined {
  const server = image !== undefined ? undefined : binary.includes("/") ? binary : onPath(binary);
  const beside = server === undefined ? [] : names.map((name) => resolve(dirname(server), name));
  return [...beside, ...names.flatMap((name) => onPath(name) ?? [])].find((path) => existsSync(path));
}
