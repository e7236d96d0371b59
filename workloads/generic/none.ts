/** No clients: whatever goes wrong is the doing of the cluster and the faults alone. */
import { z } from "zod";
import { sleep } from "../../core/generator/timing.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { parseOptions } from "../options.ts";

/** Longer than any plan. */
const FOR_EVER = 1_000_001 * SECOND;

/** It needs no client, and closes one if it is given one. */
export const none: WorkloadFactory<{ close(): void } | undefined> = {
  name: "none",
  summary: "no clients: only the cluster and its faults",
  swarm: { weight: 0 },
  create({ options }) {
    parseOptions("none", z.strictObject({}), options);
    return {
      name: "none",
      functions: () => ({}),
      generator: sleep(FOR_EVER),
      checkers: [],
      open: (api) => ({ invoke: {}, close: () => api?.close() }),
    };
  },
};
