/** What an operator does to a simulated cluster of the store, through the same port as clients. */

import type { Simulation } from "../../../cluster/simulator/definition.ts";
import type { Abilities, Lag } from "../../../core/cluster.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { extraRoundTrip } from "../../../core/plan/regions.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import { isAlarm } from "../../etcd/errors.ts";
import { type Connected, type ConnectOptions, connect } from "../node/client.ts";
import { ErrMemberNotLearner, type Member } from "../node/membership.ts";
import type { MemberRequest, MemberResponse } from "../node/protocol.ts";
import type { RaftKvOptions } from "../options.ts";
import type { MemberId } from "../raft/message.ts";
import type { Roster } from "./roster.ts";

/** How long the cluster's own requests (probes, changes of membership) wait for an answer. */
const OPERATOR: ConnectOptions = { timeout: 2 * SECOND, bug: "", caller: "member" };
/** Round trips of a slow network on top of that timeout. */
const ROUND_TRIPS = 6;
/** Election timeouts that a removed member is left running. */
const FAREWELL = 3;
/** How often a learner is tried before its promotion is given up. */
const PROMOTIONS = 10;

export class Operator {
  readonly #simulation: Simulation<RaftKvOptions>;
  readonly #roster: Roster;
  #nextMember: MemberId;

  constructor(simulation: Simulation<RaftKvOptions>, roster: Roster) {
    this.#simulation = simulation;
    this.#roster = roster;
    this.#nextMember = simulation.nodes.length + 1;
  }

  abilities(): Pick<Abilities, "members" | "admin" | "snapshots" | "logs"> {
    return {
      members: {
        list: async () => {
          const members = await this.#list(this.#byRank());
          const named = (learner: boolean) =>
            members.filter((member) => member.learner === learner).map(({ node }) => node);
          return { voters: named(false), learners: named(true) };
        },
        add: async (node, learner, on) => this.#add(node, learner, on),
        remove: async (node, on) => this.#remove(node, on),
        transferLeader: async (to, on) => {
          await this.#ask(
            { kind: "transfer-leader", to: this.#roster.machine(to).member },
            on ? [on] : this.#byRank(),
          );
          return { to };
        },
      },
      admin: {
        compact: async (keep) => this.#compact(keep),
      },
      snapshots: {
        take: async (node) => {
          const server = this.#roster.machine(node).node;
          if (this.#simulation.state(node) !== "running" || server === undefined) return "not running";
          server.snapshotNow();
          return { applied: server.applied };
        },
      },
      logs: {
        lag: async (node) => this.#lag(node),
      },
    };
  }

  /** A write that leaves no trace in the store: a lease, granted and revoked. Tries until it succeeds. */
  async probe(node: NodeId): Promise<void> {
    const { runtime, plan } = this.#simulation;
    for (const began = runtime.clock.monotonic(); ;) {
      // The node may only be slow, so later attempts wait longer, and in the end as long as a client does.
      const waited = runtime.clock.monotonic() - began;
      const api = this.#connect(node, Math.round(Math.min(waited / 4, plan.timeout * SECOND)));
      try {
        const { id } = await api.request({ kind: "lease-grant", id: "0", ttl: 60 });
        await api.request({ kind: "lease-revoke", id });
        return;
      } catch (error) {
        if (isAlarm(error)) return;
        await wait(runtime, 100 * MILLISECOND);
      } finally {
        api.close();
      }
    }
  }

  #connect(node: NodeId, least: Nanos = 0): Connected {
    const { network, runtime, plan } = this.#simulation;
    const timeout = Math.max(least, OPERATOR.timeout + ROUND_TRIPS * extraRoundTrip(plan));
    return connect(network, runtime, node, { ...OPERATOR, timeout });
  }

  #ask(request: MemberRequest, nodes: readonly NodeId[]): Promise<MemberResponse> {
    return this.#inTurn(nodes, (api) => api.member(request));
  }

  /** Asks the nodes in turn until one answers. Rejects with the last refusal. */
  async #inTurn<T>(nodes: readonly NodeId[], ask: (api: Connected) => Promise<T>): Promise<T> {
    let refusal: unknown = new Error("no node is running");
    for (const node of nodes) {
      if (this.#simulation.state(node) !== "running") continue;
      const api = this.#connect(node);
      try {
        return await ask(api);
      } catch (error) {
        refusal = error;
      } finally {
        api.close();
      }
    }
    throw refusal;
  }

  /** Leaders first: they know best. */
  #byRank(): NodeId[] {
    const leading = this.#roster.leaders().map((machine) => machine.name);
    return [...leading, ...this.#simulation.nodes.filter((node) => !leading.includes(node))];
  }

  #lag(node: NodeId): Lag {
    const [leader] = this.#roster.leaders();
    const [theirs, own] = [leader?.node?.log, this.#roster.machine(node).node?.log];
    if (leader?.node === undefined || theirs === undefined || own === undefined)
      throw new Error(`there is no leader, or ${node} is down`);
    return {
      // A leader without a quorum appends forever, and never drops anything.
      entries: Math.max(0, leader.node.applied - own.lastIndex),
      dropped: Math.max(0, theirs.firstIndex - 1 - own.lastIndex),
    };
  }

  #compact(keep: number): Promise<Json> {
    return this.#inTurn<Json>(this.#byRank(), async (api) => {
      const { header } = await api.request({ kind: "range", key: "\0", countOnly: true });
      // A store with fewer revisions keeps none, or else the compaction would have no effect.
      const revision = header.revision > keep ? header.revision - keep : header.revision;
      await api.request({ kind: "compact", revision });
      return { revision };
    });
  }

  async #remove(node: NodeId, on?: NodeId): Promise<Json> {
    const machine = this.#roster.machine(node);
    const { member } = machine;
    machine.leaving = true;
    machine.joining = false;
    await this.#ask(
      { kind: "member-remove", id: member },
      on ? [on] : this.#byRank().filter((other) => other !== node),
    );
    // A leader that has seen its own removal through ends itself; others do not know, and disturb for a while.
    const { tickMs, electionTicks } = this.#simulation.options;
    this.#simulation.runtime.timer(FAREWELL * electionTicks * tickMs * MILLISECOND, () => {
      if (machine.member !== member) return;
      this.#roster.wipe(node);
      machine.vacant = true;
    });
    return { member };
  }

  async #list(nodes: readonly NodeId[]): Promise<readonly Member[]> {
    const answer = await this.#ask({ kind: "member-list" }, nodes);
    return answer.kind === "members" ? answer.members : [];
  }

  /**
   * An earlier attempt may have gone through without an answer: the cluster's list decides. A removal that was asked
   * for may even come later, so it is brought to its end first; the new identity is beyond its reach.
   */
  async #add(node: NodeId, learner: boolean, on?: NodeId): Promise<Json> {
    const machine = this.#roster.machine(node);
    const others = this.#byRank().filter((other) => other !== node);
    machine.joining = true;
    let known = (await this.#list(others)).find((member) => member.node === node);
    if (known !== undefined && known.id === machine.member && machine.leaving) {
      await this.#remove(node);
      known = undefined;
    }
    if (known === undefined) {
      const id = this.#nextMember++;
      await this.#ask({ kind: "member-add", id, node, learner }, on ? [on] : others);
      known = { id, node, learner };
    }
    const hasJoined = known.id !== machine.member || known.learner;
    if (known.id !== machine.member) {
      this.#roster.wipe(node);
      machine.member = known.id;
      machine.join = true;
      machine.leaving = false;
      machine.vacant = false;
    }
    this.#simulation.resume(node);
    this.#simulation.start(node);
    if (known.learner) await this.#promote(known.id);
    return { member: known.id, hasJoined };
  }

  /** A learner has to catch up first. */
  async #promote(member: MemberId): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#ask({ kind: "member-promote", id: member }, this.#byRank());
        return;
      } catch (error) {
        // An earlier request has gone through without an answer.
        if (error instanceof Error && error.message === ErrMemberNotLearner.message) return;
        if (attempt === PROMOTIONS) throw error;
        await wait(this.#simulation.runtime, 500 * MILLISECOND);
      }
    }
  }
}
