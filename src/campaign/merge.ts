/** Merges the shards of a campaign of any kind into its verdict. */
import { UsageError } from "../../core/usage-error.ts";
import { fingerprintOf } from "../store/fingerprint.ts";
import { findShards } from "../store/shards.ts";
import { UNSHARDED } from "./explore/campaign.ts";
import { hunts } from "./hunt/campaign.ts";
import type { HuntEvent, HuntOutcome } from "./hunt/conclusion.ts";
import { merge } from "./lifecycle.ts";
import type { Session } from "./session.ts";
import { suiteShards } from "./suite/campaign.ts";
import type { SuiteOutcome } from "./suite/conclusion.ts";
import type { SuiteEvent, SuiteSession } from "./suite/session.ts";
import { sweeps } from "./sweep/campaign.ts";
import type { SweepEvent, SweepSummary } from "./sweep/conclusion.ts";
import { tunings } from "./tune/campaign.ts";
import type { Conclusion } from "./tune/conclusion.ts";
import { type ZooEvent, zoos } from "./zoo/campaign.ts";
import type { Zoo } from "./zoo/matrix.ts";

/** What only one kind of campaign reports. */
export type OwnEvent = HuntEvent | SuiteEvent | SweepEvent | ZooEvent;

/** The result of {@link merge}: the kind of the campaign, and its outcome. */
export type Merged =
  | { readonly command: "hunt"; readonly outcome: HuntOutcome }
  | { readonly command: "sweep"; readonly outcome: SweepSummary }
  | { readonly command: "suite"; readonly outcome: SuiteOutcome }
  | { readonly command: "tune"; readonly outcome: Conclusion }
  | { readonly command: "zoo"; readonly outcome: Zoo };

/** Merges the shards at or below `paths`. Rejects with UsageError. */
export async function mergeShards(
  paths: readonly string[],
  session: Session<OwnEvent> & SuiteSession,
): Promise<Merged> {
  const shards = findShards(paths, fingerprintOf(session.project));
  const { command } = shards[0].campaign;
  switch (command) {
    case "explore":
      throw new UsageError(UNSHARDED);
    case "hunt":
      return { command, outcome: await merge(hunts, shards, session) };
    case "sweep":
      return { command, outcome: await merge(sweeps, shards, session) };
    case "suite":
      return { command, outcome: await merge(suiteShards, shards, session) };
    case "tune":
      return { command, outcome: await merge(tunings, shards, session) };
    case "zoo":
      return { command, outcome: await merge(zoos, shards, session) };
  }
}
