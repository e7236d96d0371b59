/**
 * Provokes stale reads from a former leader. A paused leader learns of its successor when it resumes, and a partitioned
 * one has time to notice. This one resumes in a partition, with its clients' reads waiting, just after its successor
 * has begun to commit.
 */
import { abilityOf, linksOf } from "../../core/cluster/abilities.ts";
import type { Fault } from "../../core/fault.ts";
import { MILLISECOND, type Timer } from "../../core/runtime/runtime.ts";
import { FIRST_COMMIT, listen, sourcesOf } from "../aimed/events.ts";
import { cutBetween, written } from "../network/partition.ts";
import { spanFault, total } from "../spans.ts";

export const depose: Fault = spanFault({
  name: "depose",
  summary:
    "pauses and isolates the leader, and lets clients read from it again after a new leader has committed",
  needs: ["events", "links", "processes"],
  awaits: sourcesOf([FIRST_COMMIT]),
  leastNodes: 3,
  colour: "#4a235a",
  stretch: 1.5,
  draw: (random) => ({ lagMs: random.between(0, 500) }),
  async begin(cluster, value, _random, runtime, calls) {
    const [events, processes] = [abilityOf(cluster, "events"), abilityOf(cluster, "processes")];
    const leader = (await cluster.leaders()).find((node) => processes.state(node) === "running");
    if (leader === undefined) throw new Error("there is no leader");
    const pairs = cutBetween([leader], cluster.nodes);
    const cut = await linksOf(cluster).inject(pairs, { cut: true });
    await processes.pause(leader);
    let timer: Timer | undefined;
    let thawed: Promise<unknown> | undefined;
    const thaw = () => (thawed ??= processes.resume(leader));
    const unsubscribe = listen(events, calls, [FIRST_COMMIT], () => {
      timer ??= runtime.timer(Number(value.lagMs) * MILLISECOND, thaw);
    });
    return {
      evidence: { leader, cut: written(pairs) },
      async heal() {
        unsubscribe();
        timer?.cancel();
        const hits = total(await cut.heal());
        await thaw();
        return { evidence: { wasSucceeded: timer !== undefined }, hits };
      },
    };
  },
});
