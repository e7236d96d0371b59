// A store of one node whose runs cost milliseconds. What it does is written in the file code.yaml of its project, so
// that a branch, a revert or a checkout of another commit changes the store. `Code` in nightly-project.ts has the fields.
import { readFileSync } from "node:fs";

const NEVER_WRITTEN = 1_000_000;

/**
 * What a partial fix leaves of a bug needs a share of reads that only a hunt draws. The whole bug also shows with every
 * seed but the lucky ones, or if it is rare, with the unlucky seeds alone. The option `isCareful` hides all bugs.
 */
function isWrong({ system, bugs, isRare, seeds }, plan) {
  const { workload, workloadOptions, seed, [system]: options } = plan;
  // The measuring run of each night has the seed 0, whereas a story chooses whether a night is lucky.
  if (seed === 0 && plan.arrivalProcess === "steady") return false;
  const [from, to] = seeds ?? [7_000, 8_000];
  const isLucky = isRare ? seed < from || seed >= to : seed >= 10_000 && seed < 90_000;
  const leastLevel = [0.2, 0.3, 0.7].includes(workloadOptions.reads) ? 1 : isLucky ? Infinity : 2;
  return bugs[workload] >= leastLevel && !options?.isCareful;
}

/** A checker of the project's own, which gives every run this verdict. */
function checkerOf(validity) {
  const anomaly = { name: "rude", guarantee: "manners", explanation: "the store was rude", witness: [] };
  const verdict = { checker: "manners", validity, reason: validity, anomalies: validity === "invalid" ? [anomaly] : [] };
  return { name: "manners", check: ({ client }) => ({ ...verdict, checked: client.length }) };
}

export function configOf({ defineSystem, request, serve, simulatedBackend, wait, z }, file) {
  const readCode = () => JSON.parse(readFileSync(file, "utf8"));
  const systemOf = (code) => {
    const system = defineSystem({
      name: code.system,
      defaults: { nodes: 1, workload: "counter", faults: [], duration: 1, rate: 10, concurrency: 2 },
      options: z.object({ isCareful: z.boolean().default(false) }),
      node(runtime, { plan }) {
        const numbers = isWrong(code, plan) ? [NEVER_WRITTEN] : [];
        const work = () => wait(runtime, code.ms * 1e6);
        serve(runtime, {
          add: (number) => work().then(() => void numbers.push(number)),
          elements: () => work().then(() => numbers),
          sum: () => work().then(() => numbers.reduce((sum, each) => sum + each, 0)),
        });
      },
      clients: {
        counter: (node) => ({ add: (n) => request(node, "add", n), read: () => request(node, "sum") }),
        ...(!code.hasNoSet && {
          set: (node) => ({ add: (n) => request(node, "add", n), read: () => request(node, "elements") }),
        }),
      },
      // This backend is simulated too, but campaigns treat its runs as those of a real cluster.
      places: { processes: (connect) => simulatedBackend.place(system, connect) },
    });
    return code.isOnlyReal ? { ...system, node: undefined } : system;
  };
  // Node evaluates a config once, and a test runs many commands in one process.
  return {
    get systems() {
      return [systemOf(readCode())];
    },
    get checkers() {
      const { checkerSays } = readCode();
      return checkerSays ? [checkerOf(checkerSays)] : [];
    },
  };
}
