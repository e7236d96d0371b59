/** Backup and restore: the cluster ends, and a new one begins from its backup. */
import type { Members } from "../../../core/cluster.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { nodeContext } from "../launch.ts";
import type { BackupCommands, Command, Progress } from "../program.ts";
import { type ManagedNodes, SPARED } from "./nodes.ts";
import { PROBE_PAUSE, type Requests } from "./requests.ts";

/** Keeps one backup, and runs the commands on it. Both reject with what a failed command wrote to stderr. */
export interface BackupStore {
  /** Returns the backup's size in bytes. */
  save(source: NodeId, command: (file: string) => Command): Promise<number>;
  /** Replaces the data of a dead node. */
  restore(node: NodeId, command: (file: string, directory: string) => Command): Promise<void>;
}

interface Restoring {
  readonly store: BackupStore;
  readonly nodes: ManagedNodes;
  readonly requests: Requests;
  readonly members: Members;
  readonly backup: BackupCommands;
  progress(node: NodeId): Promise<Progress>;
}

/** The new cluster has all that the old one had acknowledged. */
export function restore(restoring: Restoring): Promise<Json> {
  const { nodes } = restoring;
  return exclusively(nodes, async () => {
    let saved: Saved;
    try {
      saved = await save(restoring, await leaveOne(restoring));
    } catch (error) {
      // Also those that were down: a fault may have wanted to start them meanwhile.
      for (const node of nodes.names) if (!nodes.get(node).vacant) await nodes.start(node);
      throw error;
    }
    await nodes.get(saved.source).member.kill();
    await replace(restoring);
    return saved;
  });
}

/** The backup is `age` old when the cluster ends, as after a disaster. */
export async function rollBack(restoring: Restoring, age: Nanos): Promise<Json> {
  const { nodes, requests } = restoring;
  const source = await requests.leader();
  await requests.serves(source);
  const saved = await save(restoring, source);
  await nodes.sleep(age);
  return exclusively(nodes, async () => {
    await Promise.all(nodes.names.map((node) => nodes.inject(node, "kill", (member) => member.kill())));
    await replace(restoring);
    return saved;
  });
}

type Saved = { readonly source: NodeId; readonly bytes: number };

async function save({ store, backup, requests }: Restoring, source: NodeId): Promise<Saved> {
  return { source, bytes: await store.save(source, (file) => backup.save(requests.context(source), file)) };
}

async function exclusively(nodes: ManagedNodes, work: () => Promise<Json>): Promise<Json> {
  if (nodes.core.size > 0) return SPARED;
  for (const node of nodes.names) nodes.replacing.add(node);
  try {
    return await work();
  } finally {
    nodes.replacing.clear();
  }
}

/** Starts a new cluster from the backup. All nodes are dead. */
async function replace({ nodes, backup, store }: Restoring): Promise<void> {
  const { names, system, plan, backend } = nodes;
  const restored = names.map(async (node) => {
    const own = nodes.get(node);
    own.spec = { ...own.spec, cluster: nodes.peers(names), founding: true };
    await store.restore(node, (file, directory) =>
      backup.restore(nodeContext(system, plan, backend, { ...own.spec, directory }), file),
    );
    own.leaving = false;
    own.learning = false;
    own.vacant = false;
    own.disk.renew();
  });
  await Promise.all(restored);
  await Promise.all(names.map((node) => nodes.start(node)));
}

/**
 * Stops all nodes but one, whose state has every acknowledged write. First it stops as many as leave a bare quorum, so
 * that nothing commits without the leader. If that still leads in the same term when the others have stopped, it has
 * led throughout, and has every write.
 */
async function leaveOne({ nodes, requests, members, progress }: Restoring): Promise<NodeId> {
  const { voters } = await members.list();
  const leader = await requests.leader();
  const followers = nodes.running().filter((node) => node !== leader && voters.includes(node));
  const needed = followers.slice(0, Math.floor(voters.length / 2));
  const kill = (victims: readonly NodeId[]): Promise<unknown> =>
    Promise.all(victims.map((node) => nodes.inject(node, "kill", (member) => member.kill())));
  await kill(nodes.names.filter((node) => node !== leader && !needed.includes(node)));
  const before = await requests.term(leader);
  await requests.serves(leader);
  await kill(needed);
  if (before === undefined || (await requests.term(leader)) !== before)
    throw new Error(`${leader} did not stay leader`);
  for (;;) {
    const { committed, applied } = await progress(leader);
    if (applied >= committed) return leader;
    await nodes.sleep(PROBE_PAUSE);
  }
}
