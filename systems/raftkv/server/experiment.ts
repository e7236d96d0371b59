/**
 * What a tester changes in a member that no user of it should: planted bugs, and settings of the plan that the server
 * has no flag for. Given in the environment, so that no help text offers it.
 */
import { z } from "zod";
import { parse } from "../../../core/plan.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { JOURNAL_VARIABLE } from "../../../protocols/raft/journal/file.ts";
import { mutants } from "../bugs/catalogue.ts";
import { PROGRESS_TICKS } from "../node/server.ts";
import { RaftKvOptions } from "../options.ts";
import type { Configuration } from "./configuration.ts";

/** The variable's name; its value is JSON. */
export const EXPERIMENT = "FAULTLINE_EXPERIMENT";

const schema = z.strictObject({
  /** Name of a planted bug, or "". */
  bug: z
    .string()
    .refine((bug) => bug === "" || mutants.some(({ name }) => name === bug), "there is no such bug"),
  raftkv: RaftKvOptions.omit({ peerTransport: true }),
  /** Whether this founder stands for the first election at once. */
  standsFirst: z.boolean().optional(),
});
export type Experiment = z.infer<typeof schema>;

/** The configuration as the experiment, if there is one, wants it, with a journal in `file`. Throws UsageError. */
export function withExperiment(
  configuration: Configuration,
  text: string | undefined,
  file = process.env[JOURNAL_VARIABLE],
): Configuration {
  if (text === undefined) return configuration;
  const { bug, raftkv, standsFirst } = parse(schema, parseJson(text), EXPERIMENT);
  const { tickMs, requestTimeoutMs, leaseCheckpointMs, ...settings } = raftkv;
  const tuning = {
    ...configuration.member.tuning,
    ...settings,
    tick: tickMs * MILLISECOND,
    requestTimeout: requestTimeoutMs * MILLISECOND,
    leaseCheckpointInterval: leaseCheckpointMs * MILLISECOND,
    // As in the simulator: a run is over long before the default interval is.
    progressTicks: PROGRESS_TICKS,
    // Workloads expect what the newest etcd does.
    strictPermissions: true,
    bug,
  };
  return {
    ...configuration,
    member: {
      ...configuration.member,
      tuning,
      ...(standsFirst && { standsFirst }),
      ...(file && { journal: { file, options: { ...raftkv, peerTransport: "stream" } } }),
    },
  };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new UsageError(`${EXPERIMENT}: ${(error as Error).message}`);
  }
}
