/** Every workload that the law of sabotage tests. Each file in `oracles` holds the subjects of one family. */
import { collections } from "./oracles/collections.ts";
import { delivered } from "./oracles/effects.ts";
import { queues } from "./oracles/queues.ts";
import { registers } from "./oracles/registers.ts";
import { transactional } from "./oracles/transactions.ts";
import { watchSubjects } from "./oracles/watches.ts";
import type { Subject } from "./subject.ts";

export const SUBJECTS: readonly Subject[] = [
  ...registers,
  ...collections,
  ...queues,
  ...transactional,
  ...delivered,
  ...watchSubjects,
];
