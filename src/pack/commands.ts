/**
 * A stored page repeats a run by a path in the sender's store, or by the id of a finding in that store. The recipient has
 * only the packed file, so that file gets the run's plan, and the command names the plan there, as `night.html:run-3fa9c1d2`.
 */
import { basename, dirname, join } from "node:path";
import { split } from "shlex";
import { unlessThrown } from "../../core/attempt.ts";
import type { Html } from "../../reports/html/html.ts";
import { quote } from "../../reports/html/shell-word.ts";
import { commandsIn, withCommands } from "../../reports/pages/pack.ts";
import { openCampaign } from "../reopen/campaigns.ts";
import { locate } from "../reopen/pages.ts";
import { namesOfRun, REPORT } from "../store/night-reports.ts";
import { packedRecord } from "../store/report-file.ts";
import type { ReadPage } from "./linked-pages.ts";

const WORD = String.raw`(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+`;
/** Its groups are the run or finding, and the flags other than the sender's store. */
const REPEATING = new RegExp(
  `^npx faultline (?:repro|replay|run --plan|run --config) (${WORD})(?: --store ${WORD})?(.*)$`,
  "s",
);

export interface Sendable {
  readonly page: string;
  /** The elements that its commands need in the packed file, by their ids. */
  readonly records: ReadonlyMap<string, Html>;
}

/** `page` is the text of the file `from`, and `output` is the packed file. A command whose run is gone stays as it is. */
export async function sendable(
  from: string,
  page: string,
  output: string,
  read: ReadPage,
): Promise<Sendable> {
  const [records, lines] = [new Map<string, Html>(), new Map<string, string>()];
  for (const line of commandsIn(page)) {
    const [, word = "", flags] = REPEATING.exec(line) ?? [];
    const report = reportNamed(unlessThrown(() => split(word)[0]) ?? "", from);
    const record = report && packedRecord((await read(report)) ?? "");
    if (!record) continue;
    records.set(record.id, record.element);
    const name = basename(output).replace(/^-/, "./-");
    lines.set(line, `npx faultline repro ${quote(`${name}:${record.id}`)}${flags}`);
  }
  return { page: withCommands(page, lines), records };
}

function reportNamed(name: string, from: string): string | undefined {
  const directory = dirname(from);
  if (name === REPORT) return from;
  if ([REPORT, "plan.json"].includes(basename(name))) {
    const report = join(name, "..", REPORT);
    return namesOfRun(report).join("/") === namesOfRun(from).join("/") ? from : locate(directory, report);
  }
  const campaign = name.startsWith("F-") ? openCampaign(directory) : undefined;
  const { shrunk, stored } = campaign?.kind.findings(campaign.outcome).find(({ id }) => id === name) ?? {};
  return [shrunk, stored].flatMap((run) => (run && locate(directory, run.report)) ?? [])[0];
}
