/** `faultline report`: one HTML file to send, of a run, a history of any origin, a campaign or a finding. */

import { existsSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { stderr, stdout } from "node:process";
import { Command } from "commander";
import { UsageError } from "../../../../core/usage-error.ts";
import { describeContents, describeLeftOut } from "../../../../reports/pages/pack.ts";
import { writePage } from "../../../check/page.ts";
import { type ReportFlags, writeReport } from "../../../check/report.ts";
import { megabytes, pack, SIZE_LIMIT } from "../../../pack/pack.ts";
import { campaignAt, findingIn, type Subject } from "../../../pack/subject.ts";
import { guardingHeap } from "../../heap-guard.ts";
import { requestOf, withCheckFlags } from "../../options/history-flags.ts";
import { givenOptions, olderSpelling, storeOption, warnIfGiven } from "../../options/options.ts";
import { addPageOptions, notePage } from "../../output/page.ts";
import { printable, warn } from "../../output/terminal.ts";
import { project } from "../../project.ts";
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
Examples:
  npx faultline report                        the newest run
  npx faultline report store/suites/nightly   the newest night of that suite, with its reports
  npx faultline report F-3fa9c1               a finding's shrunk run and its original`;

export function reportCommand(): Command {
  const command = addPageOptions(new Command("report"), { checksFile: true })
    .description("write one HTML file to send: of a run, a history, a night, a study, a hunt or a finding")
    .argument(
      "[run]",
      "a run's directory, any history that check reads, the directory of a suite, study or hunt, or a finding's id",
      "store/latest",
    )
    .addOption(olderSpelling("-o, --output <file>", "--page"))
    .option("--around <time>", "for a run too long for one page, show the operations around this time: 95s")
    .option(
      "--max-size <megabytes>",
      `leave out linked reports beyond this size, failures last (default: ${SIZE_LIMIT})`,
    )
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES);
  return withCheckFlags(command).action(async (given: string, flags: Flags) => {
    const path = command.args.length === 0 ? join(flags.store, "latest") : given;
    const isFinding = isFindingId(path) && !existsSync(path);
    const subject = isFinding ? await findingIn(flags.store, path, project()) : campaignAt(path);
    if (subject !== undefined) return announce(writePack(subject, command));
    await guardingHeap(async () => {
      warnIfGiven({ "--max-size": flags.maxSize }, "the report of a run includes no other page");
      announce(await writeReport(path, requestOf(flags)));
    })(path, flags, command);
  });
}

/** Standard output has only the path, so that a script can use it. */
function announce(page: string): void {
  notePage(page);
  stdout.write(`${printable(page)}\n`);
}

/** Returns the path of the file. Throws UsageError. */
function writePack(subject: Subject, command: Command): string {
  const { page, maxSize } = command.opts<Flags>();
  const limit = Number(maxSize ?? SIZE_LIMIT);
  if (!(limit > 0 && limit <= 400))
    throw new UsageError(
      `--max-size: expected a number of megabytes up to 400, such as 5, and not ${maxSize}`,
    );
  for (const option of givenOptions(command))
    if (!OF_PACK.includes(option.attributeName()))
      warn(
        `${option.long} has no effect: the stored pages of ${printable(subject.name)} are packed as they are`,
      );
  const { text, files, leftOut } = pack(subject, limit);
  const output = page ?? subject.output;
  if (existsSync(output) && files.includes(realpathSync(output)))
    throw new UsageError(`--page: ${output} is one of the stored pages; name another file`);
  writePage(output, text, page === undefined ? undefined : "--page", subject.page);
  const lines = [
    `Packed ${describeContents(subject.name, files.length - 1)} into ${megabytes(Buffer.byteLength(text))}; the limit is ${limit} MB.`,
    ...leftOut.flatMap((each) => [
      `${describeLeftOut(each)}:`,
      ...each.pages.slice(0, NAMED).map((name) => `  ${name}`),
      ...(each.pages.length > NAMED ? [`  and ${each.pages.length - NAMED} more, which the file lists`] : []),
    ]),
  ];
  stderr.write(lines.map((line) => `${printable(line)}\n`).join(""));
  return output;
}
