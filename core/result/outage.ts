import { z } from "zod";

/** An outage as a run's result stores it. Times are in nanoseconds. */
export const OutageSummary = z
  .object({
    from: z.number(),
    /** How long the clients were seen to go without service. */
    length: z.number(),
    /** The bounds on its true length. `most` is missing if the load ended before the outage did. */
    least: z.number(),
    most: z.number().exactOptional(),
    /** For how much of its length the faults left no majority. */
    unavoidable: z.number(),
    /** Set if a node without peers, such as a single server, was down or cut off in that time. */
    isOfLoneNode: z.boolean().exactOptional(),
    /** The kind of operation that was not served, if other kinds were. */
    f: z.string().exactOptional(),
    /** The error that the clients got most often. */
    error: z.string().exactOptional(),
    /** The beginning and the upper bound of another outage, if that one may have been longer. */
    rival: z.object({ from: z.number(), most: z.number() }).readonly().exactOptional(),
  })
  .readonly();
export type OutageSummary = z.infer<typeof OutageSummary>;
