/** Upgrades: a node is stopped, and started on its old data as another version. */
import type { Upgrades } from "../../../core/cluster.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { patienceOf } from "../../../core/plan/patience.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { optionsOf } from "../../../core/system.ts";
import { type Change, changesOf, planOfNode } from "../versions.ts";
import { type ManagedService, SPARED } from "./nodes.ts";
import { PROBE_PAUSE, type Requests } from "./requests.ts";

/** How long a step waits for the cluster to be prepared. Meanwhile the nemesis heals no other fault. */
const PATIENCE: Nanos = 10 * SECOND;

export function upgradesOf(nodes: ManagedService, requests: Requests): Upgrades {
  const { service, backend, names } = nodes;
  const { definition: system, plan } = service;
  const changes = changesOf(system, plan, backend, names);
  return {
    nodes: changes.map(({ node }) => node),
    rollback: plan.upgrade?.rollback === true,
    isFinal: changes.some(({ isFinal }) => isFinal),
    async replace(node, version) {
      if (system.versions?.prepare) await prepare(nodes, requests, node, version === "new");
      const own = nodes.get(node);
      if (own.leaving || own.vacant) throw new Error(`${node} is being removed from the cluster`);
      if (nodes.core.has(node)) throw new Error(`${node} was ${SPARED}`);
      const { from, to } = changes.find((change) => change.node === node) as Change;
      // Before the stop: another fault may start the node meanwhile, and must not start the version that it had.
      own.spec = { ...own.spec, upgraded: version === "new" };
      await nodes.inject(node, "stop", (member) => member.stop());
      await nodes.start(node);
      return version === "new" ? { from, to } : { from: to, to: from };
    },
    async probe(node) {
      await requests.serves(node);
      const running = system.versions?.running?.bind(system.versions);
      return running && requests.send(node, running);
    },
  };
}

async function prepare(
  nodes: ManagedService,
  requests: Requests,
  replaced: NodeId,
  upgraded: boolean,
): Promise<void> {
  const { definition: system, plan } = nodes.service;
  const optionsAt = (node: NodeId, isUpgraded = nodes.get(node).spec.upgraded): unknown =>
    optionsOf(system, planOfNode(system, plan, nodes.backend, node, isUpgraded));
  const [to, present] = [optionsAt(replaced, upgraded), nodes.names.map((node) => optionsAt(node))];
  const deadline = nodes.now() + patienceOf(nodes.plan, PATIENCE);
  for (const node of nodes.names)
    for (;;) {
      try {
        await requests.send(node, async (context) => system.versions?.prepare?.(context, to, present));
        break;
      } catch (error) {
        if (nodes.now() >= deadline || !nodes.running().includes(node))
          throw new Error(`${node} is not ready for the other version: ${(error as Error).message}`);
        await nodes.sleep(PROBE_PAUSE);
      }
    }
}
