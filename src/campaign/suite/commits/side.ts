/**
 * Runs the rounds of one side with `faultline suite`, which every release has. Each round has a store of its own, so it
 * neither reads nor changes the nights, the findings and the corpus of the user's store.
 */
import { rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { UsageError } from "../../../../core/usage-error.ts";
import { ForeignCode } from "../../../checkout/changes.ts";
import { Untestable } from "../../../checkout/scratch.ts";
import { isReachable } from "../../../checkout/uncommitted.ts";
import type { WorkingCopy } from "../../../checkout/working-copy.ts";
import { CampaignFiles } from "../../../store/campaign-files.ts";
import { regularText } from "../../../store/stored-json.ts";
import { SUITES } from "../output.ts";
import type { Suite } from "../suite.ts";
import type { SuiteSummary } from "../summary.ts";
import { latest, Trial } from "../trial.ts";
import { type Batch, type SideName, suiteOfRound } from "./tests.ts";

/** Tells `faultline suite` that it is one side of a comparison. Earlier releases ignore a variable, but would refuse a flag. */
export const AS_SIDE = "FAULTLINE_SIDE";
/** Tells it to make measuring runs in place of the ordinary runs of its tests. */
export const AS_MEASURING = "FAULTLINE_MEASURING";

/** What one side has run in one round. Its trials and cells have the ids of their tests. */
export interface Round {
  readonly trials: readonly Trial[];
  /** Missing if the round was interrupted. */
  readonly summary?:
    | Pick<SuiteSummary, "cells" | "declarations" | "findings" | "methods" | "tracked">
    | undefined;
}

export interface Side {
  readonly name: SideName;
  /** Such as "the working tree". */
  readonly title: string;
  readonly copy: WorkingCopy;
  readonly suite: Suite;
}

interface Order {
  readonly batches: readonly Batch[];
  /** A folder of its own, which is kept only if a trial or a script has not passed. */
  readonly store: string;
  readonly flags: readonly string[];
  /** The user's suite file, if the findings are to take their settings from that file later. */
  readonly origin?: string | undefined;
}

/** Passes on what has run, even if it then rejects with UsageError, or with the reason of the scratch's signal. */
export async function runRound(side: Side, order: Order, record: (round: Round) => void): Promise<void> {
  const { name, copy } = side;
  const { batches, store, flags, origin } = order;
  const { suite, ids } = suiteOfRound(side.suite, name, batches);
  if (ids.size === 0) return record({ trials: [] });
  const own = origin && resolve(copy.cwd, origin);
  const file = own && isReachable(copy.top, own) ? own : copy.spareFile;
  rmSync(file, { force: true });
  writeFileSync(file, JSON.stringify(suite));
  const variables = { [AS_SIDE]: name, ...(batches[0]?.isMeasuring && { [AS_MEASURING]: "1" }) };
  const failure = await copy
    .faultline(["suite", file, `--store=${resolve(store)}`, ...flags], variables, resolve(store))
    .then(
      () => undefined,
      (error: unknown) => ({ error }),
    );
  if (failure?.error instanceof ForeignCode) {
    rmSync(store, { recursive: true, force: true });
    throw untestable(side, failure.error);
  }
  const round = roundIn(store, suite.name, ids);
  const hasFinding = round.summary?.tracked?.some(({ fails }) => fails);
  if (!hasFinding && round.trials.every(({ status }) => status === "valid" || status === "broken"))
    rmSync(store, { recursive: true, force: true });
  else rmSync(join(store, SUITES.folder), { recursive: true, force: true });
  record(round);
  if (failure && !(failure.error instanceof Untestable)) throw failure.error;
  // A broken trial fails the command, but leaves only its own test open.
  if (round.summary === undefined)
    throw untestable(
      side,
      failure?.error ?? new Untestable("it does not run: the suite ended without a result"),
    );
}

/** Turns the reason why a side cannot be tested into a UsageError. Any other error stays as it is. */
export function untestable({ name, title, copy }: Omit<Side, "suite">, error: unknown): unknown {
  if (!(error instanceof Untestable)) return error;
  const reason = error.message.replaceAll(join(copy.top, "/"), "").replace(/\.$/, "");
  const remedy =
    error.remedy ??
    `${name === "a" ? "Name another commit" : "Fix that first"}. If a file is missing that Git ignores, give the command that makes the file with --build`;
  return new UsageError(`--against: ${title} cannot be tested, because ${reason}. ${remedy}`);
}

function roundIn(store: string, suite: string, ids: ReadonlyMap<string, string>): Round {
  const [night] = CampaignFiles.below(store, SUITES.folder, suite);
  const idOf = (cell: string): string => ids.get(cell) ?? cell;
  const trials = latest([...(night?.trials(Trial) ?? [])]).map((trial) => ({
    ...trial,
    cell: idOf(trial.cell),
  }));
  if (!night?.has(SUITES.file)) return { trials };
  // The paths must also hold on another machine, to which the store is downloaded.
  const quoted = (path: string): string => JSON.stringify(path).slice(1, -1);
  const {
    cells,
    tracked = [],
    ...rest
  } = night.read(SUITES, (file) => regularText(file).replaceAll(quoted(resolve(store)), () => quoted(store)));
  return {
    trials,
    summary: {
      ...rest,
      cells: cells.map((cell) => ({ ...cell, id: idOf(cell.id) })),
      tracked: tracked.map((each) => ({ ...each, cells: each.cells?.map(idOf) ?? [] })),
    },
  };
}
