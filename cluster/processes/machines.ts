/** Runs the nodes of a cluster on this machine. */
import fs from "node:fs";
import { join } from "node:path";
import type { NodeId } from "../../core/history/op.ts";
import { hostNames } from "../../core/plan/services.ts";
import type { ServedDisks } from "../fuse/disks.ts";
import { PreloadedClock } from "../real/clock/preloaded.ts";
import { ProcessSet } from "../real/host/process-set.ts";
import type { RunResources } from "../real/host/resources.ts";
import { trackSharedMemory } from "../real/host/shared-memory.ts";
import type { Machines } from "../real/machines.ts";
import { inDirectory, onDisk } from "../real/storage/storage.ts";
import type { Launch, MemberSpec } from "../services/launch.ts";
import type { Fabric } from "./fabric.ts";
import { ipcNamespace } from "./ipc.ts";
import { lacksNamespaces } from "./namespaces.ts";
import { ProcessMember } from "./process.ts";
import { adviceOn } from "./programs.ts";
import { watchSystemV } from "./system-v.ts";
import { isIgnored } from "./user.ts";

export interface Parts {
  /** The nodes that run on this machine. */
  readonly nodes: readonly NodeId[];
  /** The nodes that can be resolved by name, if any can. */
  readonly named: readonly NodeId[] | undefined;
  /** Their further host names. */
  readonly aliases?: ReadonlyMap<NodeId, readonly string[]>;
  readonly fabric: Fabric;
  readonly disks: ServedDisks | undefined;
  /** A fault of the run needs `power`. */
  readonly losesPower: boolean;
  /** Node programs get a clock that needs no patch. */
  readonly preloadsClocks?: boolean;
  launch(spec: MemberSpec): Launch;
}

/** Everything that this creates belongs to `resources`, even if it rejects. */
export async function processMachines(resources: RunResources, parts: Parts): Promise<Machines> {
  const { mark } = resources;
  const { nodes, named, fabric, disks, losesPower } = parts;
  const hosts = named && writeHosts(resources.directory, named, parts);
  const ipc = await Promise.all(nodes.map(() => ipcNamespace(mark, hosts)));
  if (ipc.includes(undefined)) trackSharedMemory(resources.directory);
  const systemV = ipc.includes(undefined) ? watchSystemV() : undefined;
  const directory = (node: NodeId): string => join(disks?.path(node) ?? resources.directory, node);
  const preloaded = parts.preloadsClocks
    ? new Map(nodes.map((node) => [node, new PreloadedClock(join(resources.directory, `${node}-clock`))]))
    : undefined;
  const ignoredUsers = new Set<string>();
  const remarks = new Set<string>();
  const remark = (text: string): void => void remarks.add(text);

  function launch(spec: MemberSpec): Launch {
    const made = parts.launch(spec);
    // Another user must get through to the node's directory, or to its clock after a `su`.
    if ((made.user !== undefined || preloaded !== undefined) && process.getuid?.() === 0) {
      fs.chmodSync(resources.directory, 0o711);
      if (disks !== undefined) fs.chmodSync(disks.path("."), 0o711);
    }
    if (made.user !== undefined && isIgnored(made.user)) ignoredUsers.add(made.user);
    return made;
  }

  return {
    address: (node) => fabric.address(node),
    listen: (node) => fabric.listen?.(node) ?? fabric.address(node),
    directory,
    mark,
    scratch: resources.directory,
    storage: (node) => (disks === undefined ? inDirectory(directory(node)) : onDisk(disks, node)),
    ...(fabric.links !== undefined && { links: fabric.links }),
    ...(fabric.clients !== undefined && { clients: fabric.clients }),
    ...(losesPower && fabric.outage !== undefined && { outage: fabric.outage }),
    disks,
    preloaded,
    member(node, options) {
      const index = nodes.indexOf(node);
      const inside = (command: readonly string[]): readonly string[] =>
        fabric.inside(node, [...(ipc[index] ?? []), ...command]);
      const host = { mark, processes: new ProcessSet(mark, index), inside };
      const output = join(resources.directory, `${node}-assertions`);
      const clock = preloaded?.get(node)?.directory;
      return new ProcessMember({
        ...options,
        host,
        clock,
        launch,
        output,
        remark,
        volatile: disks !== undefined,
      });
    },
    advice: (launch, log) => adviceOn(launch, log, lacksNamespaces() !== undefined),
    remarks: () => [...remarks],
    omissions: () => [
      ...(systemV?.() ?? []),
      ...[...ignoredUsers].map((user) => ({
        what: `the user ${user}`,
        why: "only root can run a program as another user",
      })),
    ],
    async close() {
      await fabric.close();
      await resources.close();
    },
  };
}

/** Writes the machine's /etc/hosts with the names of nodes and services before its own. Returns the file. */
function writeHosts(directory: string, nodes: readonly NodeId[], { fabric, aliases }: Parts): string {
  const file = join(directory, "hosts");
  const lines = nodes.map(
    (node) => `${fabric.address(node)} ${[...hostNames(node), ...(aliases?.get(node) ?? [])].join(" ")}\n`,
  );
  fs.writeFileSync(file, lines.join("") + fs.readFileSync("/etc/hosts", "utf8"), { mode: 0o644 });
  return file;
}
