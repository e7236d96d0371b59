import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { transfer } from "./transfer.ts";

/** The store accepts every transfer from n1 to n2. Each row says who leads so many seconds after that. */
it.each<[string, (seconds: number) => string[], string, number]>([
  ["hands over after a second", (seconds) => [seconds < 1 ? "n1" : "n2"], "running", 1],
  ["hands over and back", (seconds) => [seconds > 0.5 && seconds < 1 ? "n2" : "n1"], "running", 1],
  ["chooses another successor", (seconds) => (seconds < 1 ? [] : ["n3"]), "running", 1],
  ["ignores the request", () => ["n1"], "running", 0],
  ["ignores it, and its leader is killed", (seconds) => (seconds < 1 ? [] : ["n3"]), "dead", 0],
  ["ignores it, and has no leader afterwards", () => [], "running", 0],
])("counts the transfers of a store that %s", async (_, leadersAt, state, hits) => {
  let [now, isAsked] = [0, false];
  const transferLeader = async () => {
    isAsked = true;
  };
  const cluster = {
    nodes: ["n1", "n2", "n3"],
    can: { transfers: { transferLeader }, processes: { state: () => state } },
    leaders: async () => (isAsked ? leadersAt(now / 1e9) : ["n1"]),
  };
  const timer = (delay: number, fire: () => void) =>
    setImmediate(() => {
      now += delay;
      fire();
    });
  const runtime = { random: seededRandom(1), clock: { monotonic: () => now }, timer, trace() {} };
  const injector = transfer.open(cluster as never, runtime as never);
  await injector.invoke("start-transfer", { target: "n2" });
  await injector.heal();
  expect(injector.bites()).toBe(hits);
});
