/** Restarts a node once, right after it has sent a message or synced a file. */
import { abilityOf } from "../../core/cluster/abilities.ts";
import { LOG_LINE } from "../../core/cluster/activity.ts";
import type { Cluster, SystemCall } from "../../core/cluster.ts";
import { type Fields, fields } from "../../core/history/fault-spans.ts";
import type { NodeId } from "../../core/history/op.ts";
import { MILLISECOND, type Runtime } from "../../core/runtime/runtime.ts";
import { kindOf } from "../aimed/system-calls.ts";
import { type Damage, nthOf } from "../spans.ts";

/** How many kinds of call a span that never fired lists. */
const MOST_KINDS = 100;

/** The first of `victims` to make the call that `value` names is hit, until `downMs` or the heal. If none does, the heal says what they did. */
export function restartAtCall(
  cluster: Cluster<unknown>,
  victims: readonly NodeId[],
  value: Fields,
  runtime: Runtime,
): Damage {
  const { activity } = cluster.can;
  const processes = abilityOf(cluster, "processes");
  const power = value.power === true ? abilityOf(cluster, "power") : undefined;
  const { name: wanted, target: file } = fields(value.afterSystemCall ?? null);
  // A file may be named without its folder, which differs between nodes.
  const isWanted = (call: SystemCall): boolean =>
    kindOf(call) === kindOf({ name: String(wanted), target: String(file) }) ||
    (call.name === wanted && call.target.endsWith(`/${file}`));
  let matches = 0;
  const seen = new Map<string, { name: string; target: string; count: number }>();
  let hit: { readonly call: SystemCall; readonly restarted: Promise<unknown> } | undefined;
  let endOutage = (): void => {};
  const healed = new Promise<void>((resolve) => {
    endOutage = resolve;
  });
  const restart = async (node: NodeId): Promise<void> => {
    await (power ? power.off(node) : processes.kill(node));
    const timer = runtime.timer(Math.round(Number(value.downMs ?? 0) * MILLISECOND), endOutage);
    await healed;
    timer.cancel();
    await processes.start(node);
  };
  const unsubscribe = activity?.subscribe((call) => {
    const { node, name, target } = call;
    if (hit !== undefined || !victims.includes(node) || processes.state(node) !== "running") return;
    const kind = kindOf(call);
    const own = seen.get(kind) ?? { name, target, count: 0 };
    seen.set(kind, own);
    own.count++;
    if (isWanted(call) && nthOf(value).includes(++matches)) hit = { call, restarted: restart(node) };
  });
  return {
    evidence: { awaits: value.afterSystemCall ?? null, power: power !== undefined },
    hits: () => Number(hit !== undefined),
    async heal() {
      unsubscribe?.();
      const kinds = [...seen.values()].filter(({ name }) => name !== LOG_LINE).slice(0, MOST_KINDS);
      if (hit === undefined) return { evidence: { seen: kinds }, hits: 0, idle: true };
      endOutage();
      await hit.restarted;
      return { evidence: { struck: [hit.call.node], after: [{ ...hit.call }] }, hits: 1 };
    },
  };
}
