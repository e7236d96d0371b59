/** A fault of which Faultline knows only the user's command, and the one that heals it. */
import { abilityOf } from "../core/cluster/abilities.ts";
import type { Fault } from "../core/fault.ts";
import type { NodeId } from "../core/history/op.ts";
import { spanFault } from "./spans.ts";
import { drawTarget, resolveTarget } from "./targets.ts";
import { together } from "./together.ts";

/** The command runs for each victim if it `namesNode`. Otherwise it runs once, and the history names no victim. */
export function commandFault(name: string, namesNode: boolean, colour = "#566573"): Fault {
  return spanFault({
    name,
    summary: `runs the command ${name} on an attached cluster`,
    needs: ["commands"],
    colour,
    draw: (random, options) => (namesNode ? { target: drawTarget(random, options, ["one", "leaders"]) } : {}),
    async begin(cluster, { target = "one" }, random) {
      const commands = abilityOf(cluster, "commands");
      const nodes = namesNode ? await resolveTarget(String(target), cluster, random) : undefined;
      const hit: (NodeId | undefined)[] = [];
      const heal = async (): Promise<void> => {
        for (const node of hit) await commands.heal(name, node);
      };
      try {
        await together(nodes ?? [undefined], async (node) => {
          await commands.inject(name, node);
          hit.push(node);
        });
      } catch (error) {
        await heal();
        throw error;
      }
      return {
        evidence: { command: name, ...(nodes && { nodes }) },
        hits: () => hit.length,
        heal: () => heal().then(() => ({ evidence: {}, hits: hit.length })),
      };
    },
  });
}
