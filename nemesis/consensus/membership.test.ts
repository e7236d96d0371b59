import { expect, it } from "vitest";
import type { MemberChanges } from "../../core/cluster.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { membership } from "./membership.ts";

const accept = async (): Promise<null> => null;
const refuse = (): Promise<null> => Promise.reject(new Error("refused"));

/** A store accepts the addition of a node that is a member already, and the removal of one that is not. */
it.each<[string, MemberChanges, string[], number]>([
  ["removes and adds", { remove: accept, add: accept }, ["add"], 1],
  ["only adds", { add: accept }, ["add"], 0],
  ["refuses the removal before an addition", { remove: refuse, add: accept }, ["add"], 0],
  ["refuses the removal before the heal", { remove: refuse, add: accept }, ["remove"], 0],
  ["completes a removal as it adds", { remove: refuse, add: async () => ({ hasJoined: true }) }, ["add"], 1],
  ["removes one node twice", { remove: accept }, ["remove", "remove"], 1],
])("counts only real changes of a store that %s", async (_, memberChanges, changes, hits) => {
  const cluster = { nodes: ["n1", "n2", "n3"], can: { memberChanges }, leaders: async () => ["n1"] };
  const runtime = { random: seededRandom(1), clock: { monotonic: () => 0 }, timer() {}, trace() {} };
  const injector = membership.open(cluster as never, runtime as never);
  for (const change of changes) await injector.invoke("start-membership", { change, target: "n2", on: "n1" });
  await injector.heal();
  expect(injector.hits()).toBe(hits);
});
