/** Every type that the entry point gained: one that is missing fails the type check. */
export type { Cpus, EtcdSettings } from "faultline";
