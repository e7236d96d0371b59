/** The schemas of the two files from which a run's latencies and outages are computed. */
import { z } from "zod";
import type { ProbeRecord } from "../history/probe-records.ts";

/** One line of probes.jsonl. */
export const ProbeRecordSchema: z.ZodType<ProbeRecord> = z.object({
  kind: z.string(),
  node: z.string(),
  due: z.number(),
  sent: z.number(),
  end: z.number(),
  ok: z.boolean(),
  refused: z.literal(true).exactOptional(),
  index: z.number().exactOptional(),
});

/** One request of the workload, and one line of requests.jsonl. Its times are seconds on the clock of the history. */
export const RequestRecord = z
  .object({
    f: z.string(),
    due: z.number(),
    /** When its first attempt was sent, and when its deciding attempt ended. An unsent request has neither. */
    sent: z.number().exactOptional(),
    end: z.number().exactOptional(),
    /**
     * A "conflicted" request has lost a race with another client, and a "rejected" request was refused for what it asked.
     * A "lost" request has failed or timed out. An "unsent" request has timed out before any client was free.
     */
    outcome: z.enum(["served", "conflicted", "rejected", "lost", "unsent"]),
    /** The index of the invocation of its deciding attempt. */
    index: z.number().exactOptional(),
    /** Set if it was attempted again at another node. */
    isRetried: z.literal(true).exactOptional(),
    /** Set if all clients of its node were busy when it was due. */
    isQueued: z.literal(true).exactOptional(),
  })
  .readonly();
export type RequestRecord = z.infer<typeof RequestRecord>;
