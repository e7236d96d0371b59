import { z } from "zod";

/** An outage as a run's result stores it. Times are in nanoseconds. */
export const OutageSummary = z
  .object({
    /**
     * With "probes", it is a gap between two successful probes. With "writes", the run had no probes, and it is only a time
     * without a successful write. With "estimate", an earlier release has inferred it from the workload's requests.
     */
    source: z.enum(["probes", "writes", "estimate"]),
    from: z.number(),
    length: z.number(),
    /** How much of the length is certainly the system's. It is 0 for "writes", since the clients may have sent none. */
    least: z.number(),
    /** The most that the true length can be. It is missing if the run did not show the end of every outage. */
    most: z.number().exactOptional(),
    /** For how much of its length the faults left no majority. */
    unavoidable: z.number(),
    /** Set if a node without peers, such as a single server, was down or cut off in that time. */
    isOfLoneNode: z.boolean().exactOptional(),
    /** The kind of probe that was not served, if the other kind was. */
    f: z.string().exactOptional(),
    /** The error that the clients got most often. */
    error: z.string().exactOptional(),
  })
  .readonly();
export type OutageSummary = z.infer<typeof OutageSummary>;
