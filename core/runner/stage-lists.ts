/** The stages of each kind of run, between the boot and the check. `assemble` gives a test its list. */

import { playOf } from "../script/play.ts";
import type { Test } from "./interfaces.ts";
import type { StageFactory } from "./stage.ts";
import { dependencyMinority } from "./stages/dependency-minority.ts";
import { exploredCase } from "./stages/explored-case.ts";
import { finalReads } from "./stages/final-reads.ts";
import { lastProbes } from "./stages/last-probes.ts";
import { minorityBeforeFinalReads, minorityRounds } from "./stages/minority-rounds.ts";
import { probes } from "./stages/probes.ts";
import { randomLoad } from "./stages/random-load.ts";
import { recovery } from "./stages/recovery.ts";
import { release } from "./stages/release.ts";
import { rounds } from "./stages/rounds.ts";
import { script } from "./stages/script.ts";
import { setup } from "./stages/setup.ts";
import { storeLoad } from "./stages/store-load.ts";
import { storeMinority } from "./stages/store-minority.ts";
import { storeReads } from "./stages/store-reads.ts";

type Stages = { readonly [play in "load" | "script" | "case"]: readonly StageFactory[] };

/** For a user's replicated store, of which only trying shows which nodes serve. */
const OF_STORES: Stages = {
  load: [setup, rounds([storeLoad, lastProbes, release, recovery, storeReads]), storeMinority, probes],
  script: [setup, script, release, recovery, storeReads, storeMinority, probes],
  case: [setup, exploredCase, lastProbes, release, recovery, storeReads],
};

/** For services, single servers and the built-in systems. */
const OF_OTHERS: Stages = {
  load: [
    setup,
    rounds([randomLoad, lastProbes, release, minorityBeforeFinalReads, recovery, finalReads]),
    minorityRounds,
    probes,
  ],
  script: [setup, script, release, dependencyMinority, recovery, finalReads, probes],
  case: [setup, exploredCase, lastProbes, release, recovery, finalReads],
};

export function stagesOf({ plan, store }: Pick<Test<unknown>, "plan" | "store">): readonly StageFactory[] {
  const { kind } = playOf(plan);
  return (store ? OF_STORES : OF_OTHERS)[kind === "calls" || kind === "steps" ? "script" : kind];
}
