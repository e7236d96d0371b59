import { z } from "zod";

/** The nodes that a fault hits. */
export const Target = z.string(
  'write one target, such as n1, leaders or majority, or the sides of a partition, such as "n1,n2|n3"; to hit several named nodes, schedule one fault for each of them',
);
