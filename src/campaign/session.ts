/** A session says how a campaign is run, as opposed to what it runs, and receives its events. */

import type { PlanInput } from "../../core/plan.ts";
import type { ReviewSession, ShrinkEvent } from "../findings/session.ts";
import type { Shard } from "../settings/shard.ts";
import type { Progress } from "./progress.ts";

/** `Own` are the events that only one kind of campaign has. */
export interface Session<Own = never> extends ReviewSession {
  /** A file that also gets the page. */
  readonly page?: string | undefined;
  readonly shard?: Shard | undefined;
  /** The directory of the campaign to continue. */
  readonly resume?: string | undefined;
  /** Awaited before the first trial; rejects to refuse the campaign. */
  confirm?(plans: readonly PlanInput[]): Promise<void>;
  notify(event: CampaignEvent | Own): void;
}

/** What every campaign reports. */
export type CampaignEvent =
  | { readonly kind: "warning"; readonly message: string }
  /** Trials begin. `resume` is the command that continues them, if they are recorded. */
  | { readonly kind: "started"; readonly resume: string | undefined; readonly endsAtFinding?: boolean }
  | ({ readonly kind: "progress" } & Progress)
  /**
   * A trial shows violations that are new, each as "checker: anomaly". They are confirmed once a stored run has them,
   * and `report` is that run's. An unconfirmed one is dismissed if further runs explain it.
   */
  | {
      readonly kind: "sighted";
      readonly signatures: readonly string[];
      readonly state: "unconfirmed" | "confirmed" | "dismissed";
      readonly report: string | undefined;
      readonly seconds: number;
    }
  /** No more trials run. The findings are reviewed next. */
  | { readonly kind: "stopped" }
  | ShrinkEvent
  /** `merge` is the command that gives the verdict of all shards. */
  | { readonly kind: "shard-finished"; readonly shard: Shard; readonly path: string; readonly merge: string };
