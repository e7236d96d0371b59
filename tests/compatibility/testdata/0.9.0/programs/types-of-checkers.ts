/** Every type that the entry point gained: one that is missing fails the type check. */
export type { Excused, FaultEffect, NondeterministicModel } from "faultline/checkers";
