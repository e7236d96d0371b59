export type { EtcdOptions, RaftKvOptions } from "faultline/fast-check";
