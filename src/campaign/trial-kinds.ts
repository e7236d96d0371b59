/** Every kind of trial that threads and workers can run. */

import type { TrialKind } from "./executor/executor.ts";
import { huntTrial } from "./hunt/trial.ts";
import { realSuiteTrial, suiteTrial } from "./suite/trial-kind.ts";
import { sweepTrial } from "./sweep/trial.ts";

export const trialKinds: readonly TrialKind[] = [sweepTrial, suiteTrial, realSuiteTrial, huntTrial];
