/** Transfers of leadership. */

import { abilityOf, linksOf } from "../../core/cluster/abilities.ts";
import type { Cluster, Transfers } from "../../core/cluster.ts";
import type { Fault, Injector } from "../../core/fault.ts";
import { TRANSFER_HINDERED } from "../../core/runner/faults/hindered.ts";
import { rosterOf } from "../../core/runner/members.ts";
import { describeError } from "../../core/runner/worker.ts";
import { cutBetween, cutTowards, written } from "../network/partition.ts";
import { type Healed, spanFault, total } from "../spans.ts";
import { oneOfTarget } from "../targets.ts";
import { Handover, type Outcome } from "./handover.ts";
import { askedNode, attempt, briefly, candidatesOf } from "./requests.ts";

/** Why a transfer does not count. */
const REASONS: { readonly [outcome in Outcome]?: string } = {
  ignored: "the store accepted the request, but no handover was seen within 2 s",
  disturbed:
    "no handover followed at once, and another fault could explain a later one; keep the transfer 2 s apart from other faults, or use `on` in a script that is to race with them",
  leaderless:
    "no node was known to lead, so no handover could be seen; wait for a leader before the transfer",
};
/** The heal of a transfer of which only the end of the run says whether it counts. */
const PENDING: Healed = { evidence: { isPending: true }, hits: 1 };

function transfersOf(cluster: Cluster<unknown>): Transfers {
  return cluster.can.members ?? abilityOf(cluster, "transfers");
}

/** The transfers of one injector. The outcome of the latest may show only after its heal. */
class Handovers {
  /** Resolves once the latest transfer has its outcome. */
  latest: Promise<Outcome | undefined> | undefined;
  firstReason: string | undefined;
  readonly #outcomes: Outcome[] = [];

  /** If a store never names a leader, its accepted requests are all that can be known. The run's scope says so. */
  hits(cluster: Cluster<unknown>): number {
    return this.#outcomes.filter((outcome) => counts(outcome, cluster)).length;
  }

  /** A transfer gets no outcome once the next has begun, since that one may be what moves the leadership. */
  add(watched: Promise<Outcome>): Promise<Outcome | undefined> {
    const own: Promise<Outcome | undefined> = watched.then(
      (outcome) => {
        if (this.latest === own) this.#outcomes.push(outcome);
        this.firstReason ??= REASONS[outcome];
        return outcome;
      },
      (error: unknown) => {
        this.firstReason ??= describeError(error);
        return undefined;
      },
    );
    this.latest = own;
    return own;
  }
}

function counts(outcome: Outcome | undefined, { search }: Cluster<unknown>): boolean {
  return (
    outcome === "moved" || outcome === "hindered" || (outcome === "leaderless" && search?.isInVain === true)
  );
}

function transferWith(handovers: Handovers): Fault {
  return spanFault({
    name: "transfer",
    summary: "transfers leadership",
    needs: ["transfers"],
    leastNodes: 2,
    colour: "#1abc9c",
    stretch: 0.2,
    draw: () => ({}),
    async begin(cluster, value, random, runtime, calls) {
      handovers.latest = undefined;
      const named = (await candidatesOf(value, cluster, random)) ?? rosterOf(cluster).members;
      const on = askedNode(value);
      const began = runtime.clock.monotonic();
      const leaders = await cluster.leaders();
      const latency = runtime.clock.monotonic() - began;
      // A node that is cut off may still take itself for the leader.
      const from = leaders.find((node) => node === on) ?? leaders[0];
      const others = named.filter((node) => node !== from);
      const to = oneOfTarget(value, others.length > 0 ? others : named, random);
      const handover = new Handover(cluster, runtime, calls, { leaders, latency, from, to, on });
      const request = transfersOf(cluster).transferLeader(to, on);
      const effect = await (on === undefined ? request : briefly(request, runtime));
      const evidence = { to, effect, ...(on && { on }), instant: true };
      if (to === from) {
        const obstacle = "its target was the leader already";
        return {
          evidence: { ...evidence, obstacle },
          heal: async () => ({ evidence: { obstacle }, hits: 0 }),
        };
      }
      // The look begins at once, since the leadership may have come back by the time of the heal.
      const watched = handovers.add(handover.outcomeOf(effect === "pending" ? request : undefined));
      let isDecided = false;
      void watched.then((outcome) => {
        isDecided = true;
        if (outcome === "hindered") runtime.trace(TRANSFER_HINDERED, { to });
      });
      return {
        evidence,
        async heal(): Promise<Healed> {
          // A step with `on` must not delay the next fault, which is to meet the transfer.
          if (on !== undefined && !isDecided) return PENDING;
          const outcome = await watched;
          const why = outcome && REASONS[outcome];
          if (!counts(outcome, cluster)) return { evidence: why === undefined ? {} : { why }, hits: 0 };
          return outcome === "leaderless" ? PENDING : { evidence: {}, hits: 1 };
        },
      };
    },
  });
}

export const transfer: Fault = {
  ...transferWith(new Handovers()),
  open(cluster, runtime, calls): Injector {
    const handovers = new Handovers();
    const spans = transferWith(handovers).open(cluster, runtime, calls);
    return {
      invoke: (f, value) => spans.invoke(f, value),
      heal: () => spans.heal(),
      observed: () => handovers.latest,
      hits: () => handovers.hits(cluster),
      idle: () => 0,
      lateError: () => handovers.firstReason,
    };
  },
};

/**
 * A leadership transfer that is likely to fail: the leader must notice that, and continue. With `deaf`, the leader's
 * own messages still arrive. The transfer then succeeds without its knowledge, sooner than any election could, and it
 * must not rely on its lease.
 */
export const transferCut: Fault = spanFault({
  name: "transfer-cut",
  summary: "transfers leadership, and isolates the old or the new leader meanwhile",
  needs: ["transfers", "links"],
  leastNodes: 3,
  colour: "#117a65",
  stretch: 0.3,
  draw(random) {
    const whom = random.pick(["successor", "successor", "leader"]);
    return random.fork("deaf").chance(0.3) ? { whom: "leader", deaf: true } : { whom };
  },
  async begin(cluster, value, random) {
    const [leader] = await cluster.leaders();
    if (leader === undefined) throw new Error("there is no leader");
    const successor = random.pick(rosterOf(cluster).members.filter((node) => node !== leader));
    const victim = value.whom === "leader" ? leader : successor;
    const transferred = attempt(transfersOf(cluster).transferLeader(successor));
    const pairs =
      value.deaf === true ? cutTowards(cluster.nodes, [victim]) : cutBetween([victim], cluster.nodes);
    const cut = await linksOf(cluster).inject(pairs, { cut: true });
    return {
      evidence: { leader, successor, cut: written(pairs) },
      async heal() {
        const hits = total(await cut.heal());
        return { evidence: { effect: await transferred }, hits };
      },
    };
  },
});
