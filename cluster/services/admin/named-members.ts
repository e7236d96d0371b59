/** The single requests `add`, `remove` and `transfer`, for a store whose members keep their names. */
import type { MemberChanges, Transfers } from "../../../core/cluster.ts";
import type { Json, NodeId } from "../../../core/history/op.ts";
import { patienceOf } from "../../../core/plan/patience.ts";
import { replicaNumber } from "../../../core/plan/services.ts";
import { nodeContext } from "../launch.ts";
import type { AdminOperations, NamedMember } from "../program.ts";
import { portsAt } from "../services.ts";
import { dismiss } from "./membership.ts";
import type { ManagedService } from "./nodes.ts";
import { PROBE_PAUSE, type Requests, TIMEOUT } from "./requests.ts";
import { UnansweredRemovals } from "./unanswered-removals.ts";

export function namedMembers(
  nodes: ManagedService,
  requests: Requests,
  admin: AdminOperations,
): MemberChanges & Transfers {
  /** For each node, the only one that was asked for its last removal. */
  const asked = new Map<NodeId, NodeId | undefined>();
  const unanswered = new UnansweredRemovals();

  async function send(request: "add" | "remove" | "transfer", name: NodeId, on?: NodeId): Promise<Json> {
    const [{ address }, [port]] = [nodes.get(name).spec, portsAt(nodes.service, name)];
    const member: NamedMember = { name, id: replicaNumber(name), address, port };
    const ask: Parameters<Requests["send"]>[1] = async (context) => admin[request]?.(context, member);
    const sent = request === "remove" ? unanswered.watched(name, ask) : ask;
    await (on === undefined ? requests.sendToAny(sent) : requests.send(on, sent));
    return { member: name };
  }

  async function remove(node: NodeId, on?: NodeId): Promise<Json> {
    asked.set(node, on);
    nodes.get(node).leaving = true;
    nodes.excuse(node);
    const effect = await send("remove", node, on);
    dismiss(nodes, node);
    return effect;
  }

  /** A removal without a response could commit after the addition. A prompt refusal shows that none is under way. */
  async function completeRemoval(node: NodeId): Promise<void> {
    const [recipient, [leader]] = [asked.get(node), await requests.leaders()];
    // A successor has decided it. Two further changes would only repair what the former leader has kept of it.
    if (recipient !== undefined && leader !== undefined && leader !== recipient) return;
    const began = nodes.now();
    await remove(node).catch((error: unknown) => {
      if (nodes.now() - began >= patienceOf(nodes.plan, TIMEOUT)) throw error;
    });
  }

  /** The node runs before it is added, since the new majority may need it. */
  async function add(node: NodeId, _learner: boolean, on?: NodeId): Promise<Json> {
    const own = nodes.get(node);
    // The node may have exited because a late removal has taken effect.
    own.leaving ||= own.mayLeave === true && own.member.state === "dead";
    if (own.leaving && !own.vacant) await completeRemoval(node);
    if (own.vacant) {
      await own.member.kill();
      if (canJoinEmpty(nodes, node)) {
        await nodes.wipe(node);
        // A disk that is full or failing stays so.
        own.disk.renew();
        own.spec = { ...own.spec, founding: false };
      }
      own.vacant = own.leaving = false;
      own.learning = true;
    }
    await nodes.start(node);
    // It may find its own removal on its disk, and exit.
    if (own.spec.founding && own.learning) nodes.excuse(node);
    await nodes.sleep(PROBE_PAUSE);
    await send("add", node, on);
    const added = unanswered.added(node);
    const hasJoined = own.learning === true;
    own.leaving = own.learning = false;
    own.mayLeave = added.mayLeave === true;
    if (own.mayLeave) nodes.excuse(node);
    own.addedAt = nodes.now();
    return { ...added, hasJoined };
  }

  return {
    ...(admin.add && { add }),
    ...(admin.remove && { remove }),
    transferLeader: (to, on) => send("transfer", to, on),
  };
}

/** Whether its program tells a joining node from a founder. An empty founder would vote as if it had never run. */
function canJoinEmpty(nodes: ManagedService, node: NodeId): boolean {
  const { system, plan, backend, service } = nodes;
  const [founder, joiner] = [true, false].map((founding) =>
    JSON.stringify(
      service.definition.program?.(nodeContext(system, plan, backend, { ...nodes.get(node).spec, founding })),
    ),
  );
  return founder !== joiner;
}
