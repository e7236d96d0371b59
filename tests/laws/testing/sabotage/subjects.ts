/** Every workload that the law of sabotage tests. Each file in `oracles` holds the subjects of one family. */
import { registers } from "./oracles/registers.ts";
import type { Subject } from "./subject.ts";

export const SUBJECTS: readonly Subject[] = [...registers];
