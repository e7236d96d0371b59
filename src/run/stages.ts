/** Chooses the stages that the runner plays between the boot and the check. */
import type { Test } from "../../core/runner/run.ts";
import type { StageFactory } from "../../core/runner/stage.ts";
import { dependencyMinority } from "../../core/runner/stages/dependency-minority.ts";
import { exploredCase } from "../../core/runner/stages/explored-case.ts";
import { finalReads } from "../../core/runner/stages/final-reads.ts";
import { minorityBeforeFinalReads, minorityRounds } from "../../core/runner/stages/minority-rounds.ts";
import { probes } from "../../core/runner/stages/probes.ts";
import { randomLoad } from "../../core/runner/stages/random-load.ts";
import { recovery } from "../../core/runner/stages/recovery.ts";
import { rounds } from "../../core/runner/stages/rounds.ts";
import { script } from "../../core/runner/stages/script.ts";
import { setup } from "../../core/runner/stages/setup.ts";
import { storeLoad } from "../../core/runner/stages/store-load.ts";
import { storeMinority } from "../../core/runner/stages/store-minority.ts";
import { storeReads } from "../../core/runner/stages/store-reads.ts";
import { playOf } from "../../core/script/play.ts";

type Stages = { readonly [play in "load" | "script" | "case"]: readonly StageFactory[] };

/** For a user's replicated store, of which only trying shows which nodes serve. */
const OF_STORES: Stages = {
  load: [setup, rounds([storeLoad, recovery, storeReads]), storeMinority, probes],
  script: [setup, script, recovery, storeReads, storeMinority, probes],
  case: [setup, exploredCase, recovery, storeReads],
};

/** For services, single servers and the built-in systems. */
const OF_OTHERS: Stages = {
  load: [setup, rounds([randomLoad, minorityBeforeFinalReads, recovery, finalReads]), minorityRounds, probes],
  script: [setup, script, dependencyMinority, recovery, finalReads, probes],
  case: [setup, exploredCase, recovery, finalReads],
};

export function stagesOf({ plan, store }: Pick<Test<unknown>, "plan" | "store">): readonly StageFactory[] {
  const { kind } = playOf(plan);
  return (store ? OF_STORES : OF_OTHERS)[kind === "calls" || kind === "steps" ? "script" : kind];
}
