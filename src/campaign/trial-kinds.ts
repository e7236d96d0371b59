/** The kinds of trial that may come from a queue. */

import type { TrialKind } from "./executor/executor.ts";
import { scriptTrial } from "./explore/scripts/trial.ts";
import { caseTrial } from "./explore/trial.ts";
import { huntTrial } from "./hunt/trial.ts";
import { realScenarioTrial, scenarioTrial } from "./suite/scenario-trial.ts";
import { drawnSuiteTrial, keptSuiteTrial, realSuiteTrial, suiteTrial } from "./suite/trial-kind.ts";
import { sweepTrial } from "./sweep/trial.ts";
import { tuneTrial } from "./tune/trial.ts";

export const trialKinds: readonly TrialKind[] = [
  sweepTrial,
  suiteTrial,
  keptSuiteTrial,
  drawnSuiteTrial,
  realSuiteTrial,
  scenarioTrial,
  realScenarioTrial,
  huntTrial,
  caseTrial,
  scriptTrial,
  tuneTrial,
];
