/** A check gathers facts from the cluster, and evaluates them without it. */
import type { Scratch } from "./cluster/scratch.ts";
import type { Cluster } from "./cluster/survey.ts";
import type { Timeouts } from "./cluster/timeouts.ts";
import type { Finding } from "./finding.ts";
import type { PreflightOptions } from "./options.ts";
import type { Sandbox } from "./restore/sandbox.ts";

export interface Context {
  readonly options: PreflightOptions;
  readonly cluster: Cluster;
  /** The only way to write to the cluster. */
  readonly scratch: Scratch;
  /** The only way to write to this machine. */
  readonly sandbox: Sandbox;
  /** Gathered once. */
  timeouts(): Promise<Timeouts>;
}

export interface Check<Facts extends object> {
  readonly title: string;
  /** Facts are JSON and part of the result: no secrets, and none of the user's keys or values. */
  gather(context: Context): Promise<Facts>;
  /** Pure. */
  evaluate(facts: Facts): Finding[];
}
