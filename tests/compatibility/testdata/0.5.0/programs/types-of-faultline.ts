/** Every type that the entry point gained: one that is missing fails the type check. */
export type { RaftField, RaftProtocol, RaftReader, ScenarioOptions, WatchClient, WatchEvent, WatchOptions } from "faultline";
