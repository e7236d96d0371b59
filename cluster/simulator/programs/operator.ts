/** What an operator does to a simulated cluster of programs: admin faults, recovery, and the final comparison. */
import type { Verdict } from "../../../core/checker.ts";
import type { Recovery } from "../../../core/cluster.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { patienceOf } from "../../../core/plan/patience.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { optionsOf, type ServiceContext } from "../../../core/system.ts";
import { administrationOf } from "../../services/admin/abilities.ts";
import { compareStates } from "../../services/admin/final-state.ts";
import { Caretaker } from "../../services/admin/recovery.ts";
import { Requests, TIMEOUT } from "../../services/admin/requests.ts";
import type { BackupStore } from "../../services/admin/restore.ts";
import { planOfNode } from "../../services/versions.ts";
import type { SimulationHooks } from "../definition.ts";
import { BACKUP } from "../linux/nodes.ts";
import { directoryOf } from "../network/addresses.ts";
import type { SimulatedNodes } from "./managed.ts";

const SAVE_LIMIT: Nanos = 60 * SECOND;

export function operatorHooks(nodes: SimulatedNodes): SimulationHooks {
  const { machines, system } = nodes;
  let states: Verdict | undefined;
  let isFinal = false;
  machines.onEvent(({ kind }) => {
    isFinal = kind === "phase-final" || (isFinal && kind !== "phase-round");
  });
  const startCore = (): readonly NodeId[] => {
    for (const node of nodes.core) {
      machines.disk(node).endFaults();
      machines.start(node);
    }
    return [...nodes.core];
  };
  const isAdministered = (node: NodeId): boolean =>
    nodes.names.includes(node) &&
    (system.services === undefined || nodes.get(node).service.definition.admin !== undefined);
  return {
    ...(system.quorum === "majority" && { startCore }),
    ...(system.services === undefined && { recoveryBound: 15 * nodes.failover + 30 * SECOND }),
    isRevived: (node) => nodes.names.includes(node) && !isAdministered(node),
    verdicts: () => (states === undefined ? [] : [states]),
    operate({ recovery }, contextOf, seenLeaders) {
      const requests = new SimulatedRequests(nodes, contextOf);
      if (seenLeaders) requests.search.inferred = seenLeaders;
      const admin = administrationOf(nodes, requests, backupStoreOf(nodes));
      const caretaker = new Caretaker(nodes, admin);
      machines.onEvent(({ kind }) => kind === "phase-recovery" && caretaker.begin());
      return {
        can: { ...admin.can, ...(recovery && { recovery: withCare(recovery, nodes, caretaker) }) },
        canIn: admin.canIn,
        help: async (node) => (isAdministered(node) ? caretaker.help(node) : undefined),
        async finish() {
          const state = system.admin?.state?.bind(system.admin);
          // A run that ended before its final reads may have left nodes broken.
          if (state !== undefined && isFinal) states = await compareStates(nodes, requests, state);
        },
      };
    },
  };
}

function withCare(recovery: Recovery, { core }: SimulatedNodes, caretaker: Caretaker): Recovery {
  return {
    ...recovery,
    async healCore() {
      for (const node of await caretaker.chooseCore()) core.add(node);
      return recovery.healCore();
    },
    async releaseCore() {
      caretaker.begin();
      core.clear();
      await recovery.releaseCore();
    },
  };
}

/** No process of this machine can reach a simulated node, so the commands run inside the nodes. */
function backupStoreOf({ linux, machines, plan }: SimulatedNodes): BackupStore {
  let bytes: Buffer;
  return {
    async save(source, command) {
      await linux.exec(source, command(BACKUP).map(String), patienceOf(plan, SAVE_LIMIT));
      bytes = linux.backup(source);
      return bytes.length;
    },
    async restore(node, command) {
      machines.disk(node).endFaults();
      linux.wipe(node, { bytes, command: command(BACKUP, directoryOf(node)).map(String) });
    },
  };
}

class SimulatedRequests extends Requests {
  readonly #nodes: SimulatedNodes;
  readonly #contextOf: (node: NodeId) => ServiceContext;

  constructor(nodes: SimulatedNodes, contextOf: (node: NodeId) => ServiceContext) {
    super(nodes);
    this.#nodes = nodes;
    this.#contextOf = contextOf;
  }

  context(node: NodeId, timeout: Nanos = TIMEOUT): ServiceContext {
    const { service, spec } = this.#nodes.get(node);
    const { definition, plan } = service;
    const options = optionsOf(
      definition,
      planOfNode(definition, plan, this.#nodes.backend, node, spec.upgraded),
    );
    return { ...this.#contextOf(node), options, timeout, timeoutMs: Math.ceil(timeout / MILLISECOND) };
  }

  async serves(node: NodeId): Promise<void> {
    const { machines } = this.#nodes;
    if (machines.state(node) !== "running") throw new Error(`it is ${machines.state(node)}`);
    await this.send(node, async (context) => machines.service(node).definition.ready?.(context));
  }
}
