/** The arguments that the library gained. */
import { type Attachment, markOption, parsePlan, powerSet, type SuiteInput, z } from "faultline";

export const plan = parsePlan({ network: { steady: true }, disk: { steady: true } });

export const attachment: Attachment = {
  kubernetes: {
    statefulSet: "etcd",
    port: 2379,
    namespace: "test",
    context: "staging",
    container: "etcd",
    agent: { image: "faultline-agent", namespace: "agents" },
  },
};

export const nightly: SuiteInput = {
  name: "from-code",
  maxSlowdown: { latency: 20 },
  reference: "v1.0.0",
  matrices: [{ name: "load", reference: "reference.json" }],
};

const loss = { guarantee: "durability", risk: "a power failure may lose acknowledged writes" };
export const options = z.object({
  fsync: markOption({ givesUp: (isOn) => !isOn && loss }, z.boolean().default(true)),
});

export const lossy = powerSet<number, { f: string; value: number }, number>({
  name: "lossy-register",
  summary: "a register that may drop a write",
  init: [0],
  key: (state) => state,
  steps: (state, { f, value }, output) =>
    f === "write" ? [state, value] : output === undefined || output === state ? [state] : [],
});
