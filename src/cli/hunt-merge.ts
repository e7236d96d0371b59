/** The shards of a hunt become one: their findings, their coverage and their corpus. */
import { stdout } from "node:process";
import { UsageError } from "../../core/usage-error.ts";
import { Hunter } from "../campaign/hunt/hunter.ts";
import type { Space } from "../campaign/hunt/space.ts";
import { summarize } from "../campaign/hunt/summary.ts";
import type { HuntResult } from "../campaign/hunt/trial.ts";
import { isDeterministic, lookUp, systemOf } from "../registry.ts";
import { CorpusDirectory } from "../store/corpus-directory.ts";
import type { Shards } from "../store/shards.ts";
import { concludeHunt, type OutputFlags, remember } from "./hunt-blind.ts";
import { HuntJournal, type HuntSettings, huntSettings } from "./hunt-journal.ts";
import { summaryText } from "./hunt-output.ts";
import { project } from "./project.ts";
import { withRunsIn } from "./shard-runs.ts";

export async function mergeHunt(shards: Shards, flags: OutputFlags): Promise<void> {
  const settings = huntSettings(shards[0]);
  const journals = shards.map((shard) => new HuntJournal(shard));
  const space = spaceOfAll(settings, journals);
  const hunter = new Hunter(space, settings.seed ?? new HuntJournal(shards[0]).seed);
  for (const journal of journals) {
    for (const [task, result] of journal.replay())
      hunter.absorb(task, await adopted(result, journal, hunter, flags.store));
    if (journal.open.length > 0) throw incomplete(journal);
  }
  if (settings.corpus) remember(new CorpusDirectory(flags.store, space.system.name, space.place), hunter);
  const summary = summarize(hunter);
  const cpuSeconds = journals.reduce((sum, { spent }) => sum + spent.cpuSeconds, 0);
  stdout.write(summaryText(summary, cpuSeconds, project()));
  await concludeHunt(summary, flags);
}

/** Only the first run of a finding is shown, so only that one is copied. */
async function adopted(
  result: HuntResult,
  { directory }: HuntJournal,
  { ledger }: Hunter,
  store: string,
): Promise<HuntResult> {
  if (result.validity === "broken" || result.stored === undefined) return result;
  if (result.violations.every(({ signature }) => ledger.signatures.includes(signature))) return result;
  return withRunsIn(store, directory, result, [
    { path: result.stored.directory, repeat: result.stored.repeat },
  ]);
}

/** What any shard could draw. */
function spaceOfAll({ input }: HuntSettings, journals: readonly HuntJournal[]): Space {
  const spaces = journals.map((journal) => {
    const { space } = journal;
    if (space === undefined) throw incomplete(journal);
    return space;
  });
  const once = <T extends { readonly name: string }>(items: readonly T[]): T[] => [
    ...new Map(items.map((item) => [item.name, item])).values(),
  ];
  const workloads = once(spaces.flatMap((space) => space.workloads));
  const faults = once(
    spaces.flatMap((space) => space.faults.map((name) => lookUp("fault", name, project().faults))),
  );
  const { place: named = "", leftOut = [] } = spaces[0] ?? {};
  // It names a folder of the corpus.
  const place = lookUp("backend", named, project().backends).name;
  return {
    registry: project(),
    system: systemOf(input, project()),
    place,
    deterministic: isDeterministic({ place }),
    fixed: input,
    workloads,
    faults,
    namedFaults: input.faults !== undefined,
    nodes: [],
    leftOut: leftOut.filter(
      ({ kind, name }) => !(kind === "fault" ? faults : workloads).some((each) => each.name === name),
    ),
  };
}

function incomplete({ directory: { path } }: HuntJournal): UsageError {
  return new UsageError(
    `${path}: trials.jsonl lacks trials; complete it with npx faultline hunt --resume ${path}`,
  );
}
