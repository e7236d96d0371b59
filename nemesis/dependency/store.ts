/**
 * The forms that `compact` and `restore` take in a system of services. There the store is trusted, and the question is
 * whether its callers notice what it has dropped.
 */
import { abilityOf } from "../../core/cluster/abilities.ts";
import type { Cluster } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import { type Fields, fields } from "../../core/history/fault-spans.ts";
import type { ServiceNodes } from "../../core/plan/services.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { compact, compactionEvidence, restore } from "../consensus/admin.ts";
import { refuse } from "../network/connection.ts";
import { spanFault } from "../spans.ts";

/** The age of a backup if a script gives none. */
const AGE_MS = 2_000;
/** No other fault starts or heals while a backup ages. */
const OLDEST_MS = 15_000;

/** The service that a view of the cluster shows. */
function serviceOf({ services = [], nodes }: Cluster<unknown>): ServiceNodes {
  return services.find((each) => each.nodes.includes(nodes[0] as string)) as ServiceNodes;
}

/** A watcher that stays connected loses nothing, so mostly one caller is cut off until the compaction is done. */
const compactBehind = spanFault({
  ...compact,
  stretch: 0.5,
  draw: (random, { leastSpan }) => (random.chance(0.75) || leastSpan !== undefined ? { cutOff: true } : {}),
  leastLength: ({ cutOff }) => (cutOff === true ? 2 * SECOND : 0),
  async begin(cluster, value, random) {
    const compacted = async (keep: number, isShared = false): Promise<Fields> => {
      const effect = await abilityOf(cluster, "admin").compact(keep, isShared);
      return { effect, ...compactionEvidence(effect) };
    };
    const { name } = serviceOf(cluster);
    const callers = cluster.services?.flatMap(({ nodes, dependsOn }) =>
      dependsOn.includes(name) ? nodes : [],
    );
    const mayCut = value.cutOff === true && cluster.can.connections && callers?.length;
    const from = value.from ?? (mayCut ? random.pick(callers) : undefined);
    if (from === undefined) {
      const evidence = { ...(await compacted(random.pick([0, 0, 1, 10]))), instant: true };
      return { evidence, heal: async () => ({ evidence: {}, hits: 1 }) };
    }
    const everyone = cluster.services?.flatMap(({ nodes }) => nodes) ?? [];
    const outage = await refuse({ ...cluster, nodes: everyone }, { target: name, from }, random);
    return {
      evidence: outage.evidence,
      async heal() {
        // The store may be down by another fault, and the caller must get its connection back all the same.
        // With its only caller cut off, only another tenant can write what is compacted.
        const done = await compacted(0, callers?.length === 1).catch(
          (error: Error): Fields => ({ refused: error.message }),
        );
        await outage.heal();
        return { evidence: done, hits: "effect" in done ? 1 : 0 };
      },
    };
  },
});

/** The checkers read `ageMs` and `unaffected` of its evidence: see checkers/properties/rollbacks.ts. */
const restoreOlder = spanFault({
  ...restore,
  leastNodes: 1,
  stretch: 0.05,
  // Writes after the restore raise the revision again, so the backup has to be old to leave a lasting gap.
  draw(random, { load }) {
    const longest = Math.min(OLDEST_MS, load ? (load.until - load.from) / 2 / MILLISECOND : AGE_MS);
    return { ageMs: Math.round(random.between(0.2, 1) * longest) };
  },
  async begin(cluster, { ageMs = AGE_MS }) {
    const backups = abilityOf(cluster, "backups");
    if (backups.rollBack === undefined) throw new Error("this backend cannot keep a backup");
    const effect = await backups.rollBack(Math.round(Number(ageMs) * MILLISECOND));
    const hits = "source" in fields(effect) ? 1 : 0;
    return {
      evidence: {
        ageMs,
        nodes: [...cluster.nodes],
        effect,
        instant: true,
        unaffected: unaffectedBy(cluster),
      },
      hits: () => hits,
      heal: async () => ({ evidence: {}, hits }),
    };
  },
});

/** The services that do not use the restored one, directly or not. What they hold does not go back with it. */
function unaffectedBy(cluster: Cluster<unknown>): string[] {
  const { services = [] } = cluster;
  const affected = new Set([serviceOf(cluster).name]);
  for (const used of affected)
    for (const { name, dependsOn } of services) if (dependsOn.includes(used)) affected.add(name);
  return services.flatMap(({ name }) => (affected.has(name) ? [] : [name]));
}

const FORMS: ReadonlyMap<Fault, Fault> = new Map([
  [compact, compactBehind],
  [restore, restoreOlder],
]);

export const serviceForms: readonly Fault[] = [...FORMS.values()];

export function formForServices(fault: Fault): Fault {
  return FORMS.get(fault) ?? fault;
}
