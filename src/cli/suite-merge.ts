/** The shards of a suite become one suite directory, as if it had run in one piece. */

import { UsageError } from "../../core/usage-error.ts";
import { cellsOf } from "../campaign/suite/suite.ts";
import { canonical } from "../campaign/suite/summary.ts";
import type { Trial } from "../campaign/suite/trial.ts";
import type { Shards } from "../store/shards.ts";
import { SuiteDirectory } from "../store/suite-directory.ts";
import { openSuite } from "./campaign.ts";
import { complete } from "./plan-options.ts";
import { withRunsIn } from "./shard-runs.ts";
import { concludeSuite } from "./suite-conclusion.ts";

export async function mergeSuite(shards: Shards, { store }: { readonly store: string }): Promise<void> {
  const parts = shards.map((shard) => ({ shard, directory: SuiteDirectory.open(shard.path) }));
  const { suite } = openSuite(shards[0].path);
  const origins = new Map(
    parts.flatMap(({ shard, directory }) =>
      directory.trials().map((trial) => [keyOf(trial), { trial, shard }] as const),
    ),
  );
  const recorded = [...origins.values()].map(({ trial }) => trial);
  const tried = new Set(recorded.map(({ cell }) => cell));
  // What could be run is for the shards' machines to say, not for this one.
  const leftOut = new Map(
    parts.flatMap(({ shard, directory }) => {
      const summary = directory.summary();
      if (summary === undefined)
        throw new UsageError(
          `${shard.path} has no summary.json; write it again with npx faultline suite --resume ${shard.path}`,
        );
      if (summary.done !== directory.trials().length)
        throw new UsageError(
          `${shard.path}: trials.jsonl lacks trials of summary.json; complete it with npx faultline suite --resume ${shard.path}`,
        );
      return summary.cells.flatMap(({ id, impossible }) =>
        impossible === undefined || tried.has(id) ? [] : [[id, { impossible }] as const],
      );
    }),
  );
  const cells = cellsOf(suite, () => {}, complete).map((cell) => ({ ...cell, ...leftOut.get(cell.id) }));
  const trials: Trial[] = [];
  for (const trial of canonical(cells, recorded)) {
    const paths = new Set(
      [trial.run, ...(trial.failures ?? []).map(({ run }) => run)].flatMap((path) => path ?? []),
    );
    const runs = [...paths].map((path) => ({ path, repeat: trial.repeat ?? "" }));
    trials.push(await withRunsIn(store, origins.get(keyOf(trial))?.shard ?? shards[0], trial, runs));
  }
  const started = new Date(Math.min(...shards.map(({ campaign }) => Date.parse(campaign.started))));
  const merged = SuiteDirectory.create(store, suite, started);
  for (const trial of trials) merged.append(trial);
  concludeSuite(merged, cells, trials, {});
}

const keyOf = ({ cell, seed }: Trial): string => `${cell} ${seed}`;
