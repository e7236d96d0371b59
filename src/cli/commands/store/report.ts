/** `faultline report`: one HTML file to send, of a run, a history of any origin, a campaign or a finding. */

import { existsSync, realpathSync } from "node:fs";
import { join, relative } from "node:path";
import { stderr, stdout } from "node:process";
import { Command } from "commander";
import { unlessThrown } from "../../../../core/attempt.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { describeContents, describeLeftOut } from "../../../../reports/pages/pack.ts";
import { PAGE } from "../../../campaign/output/files.ts";
import { writePage } from "../../../check/page-file.ts";
import { type ReportFlags, writeReport } from "../../../check/report.ts";
import { megabytes, pack, SIZE_LIMIT } from "../../../pack/pack.ts";
import { campaignAt, findingIn, type Subject } from "../../../pack/subject.ts";
import { quote } from "../../../run/repeat-line.ts";
import { campaignName } from "../../../store/campaign-names.ts";
import { requireReplaceable } from "../../../store/outputs/replaceable.ts";
import { RunDirectory } from "../../../store/run-directory.ts";
import { guardingHeap } from "../../heap-guard.ts";
import { requestOf, withCheckFlags } from "../../options/history-flags.ts";
import { givenOptions, storeOption, warnIfGiven } from "../../options/options.ts";
import { addPageOptions, notePage } from "../../output/page.ts";
import { printable, warn } from "../../output/terminal.ts";
import { context, project } from "../../project.ts";
import { isFindingId } from "../run/repro-finding.ts";

interface Flags extends ReportFlags {
  readonly store: string;
  readonly maxSize?: string;
}

/** The options that apply to a campaign or a finding. */
const OF_PACK = ["page", "open", "store", "maxSize", "system"];
/** The terminal names so many of the pages that were left out for one reason. The file names all. */
const NAMED = 3;

const EXAMPLES = `
The command prints the path of the file, which opens in a browser without Faultline.

Examples:
  npx faultline report                         the newest run
  npx faultline report store/suites/nightly    that suite's newest results, with its runs' reports
  npx faultline report store/tunings/timeouts  the newest results of that study
  npx faultline report F-3fa9c1                a bug that was found, reduced and as it first failed`;

export function reportCommand(): Command {
  const command = addPageOptions(new Command("report"), { checksFile: true })
    .argument(
      "[run]",
      "the folder of a run, suite, study, hunt or comparison; a finding's id; or a history file, such as one from Jepsen",
      "store/latest",
    )
    .option(
      "--around <time>",
      "if a run is too long for one page, show the operations around this time, such as 95s",
    )
    .option(
      "--max-size <megabytes>",
      `the largest size of the file; reports of passing runs are left out first (default: ${SIZE_LIMIT})`,
    )
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES);
  return withCheckFlags(command).action(async (given: string, flags: Flags) => {
    const path = command.args.length === 0 ? join(flags.store, "latest") : given;
    if (command.args.length === 0 && !existsSync(flags.store))
      throw new UsageError(
        `${path}: no such file, because no test has run in this folder yet; run a test first, as with npx faultline run, or name a run's folder or a history file`,
      );
    const isFinding = isFindingId(path) && !existsSync(path);
    const subject = isFinding ? findingIn(flags.store, path) : campaignAt(path);
    if (subject !== undefined) return announce(await writePack(subject, command));
    await guardingHeap(async () => {
      warnIfGiven({ "--max-size": flags.maxSize }, "the report of a run includes no other page");
      const page = await writeReport(
        path,
        requestOf(flags, async () => context()),
      );
      if (command.args.length === 0) nameNewest(path, flags.store);
      announce(page);
    })(path, flags, command);
  });
}

/** Says which run the link `latest` stands for, and offers the campaign that the run is part of. */
function nameNewest(latest: string, store: string): void {
  const validity = unlessThrown(() => RunDirectory.open(latest).result()?.validity);
  const verdict = validity === undefined ? "" : `, which was ${validity.toUpperCase()}`;
  const folder = relative(".", realpathSync(latest));
  stderr.write(`${printable(`This is the report of the run ${folder}${verdict}.`)}\n`);
  const { campaign } = RunDirectory.find(latest)?.context() ?? {};
  if (campaign === undefined || !existsSync(join(store, campaign, PAGE))) return;
  const offer = `npx faultline report ${quote(join(store, campaign))}`;
  stderr.write(
    `${printable(`The run is part of the ${campaignName(campaign)}. To send all its results: ${offer}`)}\n`,
  );
}

/** Standard output has only the path, so that a script can use it. */
function announce(page: string): void {
  notePage(page);
  stdout.write(`${printable(page)}\n`);
}

/** Resolves to the path of the file. Rejects with UsageError. */
async function writePack(subject: Subject, command: Command): Promise<string> {
  const { page, maxSize } = command.opts<Flags>();
  const limit = Number(maxSize ?? SIZE_LIMIT);
  if (!(limit > 0 && limit <= 400))
    throw new UsageError(
      `--max-size: expected a number of megabytes up to 400, such as 5, and not ${maxSize}`,
    );
  for (const option of givenOptions(command))
    if (!OF_PACK.includes(option.attributeName()))
      warn(`${option.long} has no effect: the pages of ${printable(subject.name)} show the stored results`);
  const output = page ?? subject.output;
  requireReplaceable("--page", output, "page");
  const { text, files, leftOut } = await pack({ ...subject, output }, project(), limit);
  if (existsSync(output) && files.includes(realpathSync(output)))
    throw new UsageError(`--page: ${output} is one of the stored pages; name another file`);
  writePage(output, text, page === undefined ? undefined : "--page", subject.page);
  const allowed = leftOut.length > 0 ? `; --max-size allows ${limit} MB` : "";
  const lines = [
    `Packed ${describeContents(subject.name, files.length - 1)} into one file of ${megabytes(Buffer.byteLength(text))} that you can send${allowed}.`,
    ...leftOut.flatMap((each) => [
      `${describeLeftOut(each)}:`,
      ...each.pages.slice(0, NAMED).map((name) => `  ${name}`),
      ...(each.pages.length > NAMED ? [`  and ${each.pages.length - NAMED} more, which the file lists`] : []),
    ]),
  ];
  stderr.write(lines.map((line) => `${printable(line)}\n`).join(""));
  return output;
}
