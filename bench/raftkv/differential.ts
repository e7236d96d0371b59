/**
 * Sequences of random requests and watches, put to a member of this server and to etcd 3.4, and to three of each: what
 * their answers differ in. The system tests do the same with a few long ones.
 *
 *   npm run bench -- differential [--sequences 1000] [--steps 50] [--seed 1000]
 *
 * So many of each kind: of the store, by users with permissions, and of three members. Each goes on from where the last one
 * of its kind left the store. Exit code 1 if anything differed.
 */
import { parseArgs } from "node:util";
import { Differential } from "../../systems/raftkv/api/testing/differential.ts";
import { isInstalled } from "../../systems/raftkv/api/testing/real-etcd.ts";

const { values: options } = parseArgs({
  options: {
    sequences: { type: "string", default: "1000" },
    steps: { type: "string", default: "50" },
    seed: { type: "string", default: "1000" },
  },
});
if (!isInstalled()) throw new Error("there is no etcd here to compare with: install etcd and etcdctl 3.4");

const steps = Number(options.steps);
const first = Number(options.seed);
const end = first + Number(options.sequences);

/** Differences met. After one, the stores may differ for good: new ones are founded. */
async function compare(
  what: string,
  size: number,
  ask: (clusters: Differential, seed: number) => Promise<void>,
): Promise<number> {
  let differences = 0;
  for (let seed = first; seed < end; seed++) {
    const clusters = new Differential();
    try {
      await clusters.start(size);
      for (; seed < end; seed++) await ask(clusters, seed);
    } catch (error) {
      differences++;
      console.log(`seed ${seed}, ${what}: ${(error as Error).message}`);
    } finally {
      await clusters.end();
    }
  }
  return differences;
}

const differences = await Promise.all([
  compare("of the store", 1, (clusters, seed) => clusters.store(seed, steps)),
  compare("by users", 1, (clusters, seed) => clusters.guarded(seed, steps)),
  compare("of three members", 3, (clusters, seed) => clusters.store(seed, steps)),
]);
const sequences = differences.length * (end - first);
console.log(`${sequences} sequences of ${steps} requests: ${differences.join(" + ")} differences`);
process.exit(differences.every((count) => count === 0) ? 0 : 1);
