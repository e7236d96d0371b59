/** `--page` and `--open`: where a command's page is written, and the browser that shows it. */
import { spawn } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { env, platform } from "node:process";
import { type Command, Option } from "commander";
import { split } from "shlex";
import { isFile } from "../../../cluster/files.ts";
import { fieldLines } from "../../campaign/output/layout.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { renderHeldReports } from "../../run/held-reports.ts";
import type { StoredRun } from "../../run/stored-run.ts";
import { requireWritable } from "../../store/file-errors.ts";
import { writeOutput } from "../../store/outputs/output-file.ts";
import { requireReplaceable } from "../../store/outputs/replaceable.ts";
import { deferSignals } from "../interrupt.ts";
import { warnIfGiven } from "../options/options.ts";
import { removingEarlier } from "./earlier-output.ts";
import { printLines } from "./lines.ts";
import { printable, warn } from "./terminal.ts";

interface PageFlags {
  readonly page?: string;
  readonly open?: boolean;
}

const OPENERS: { readonly [platform: string]: string } = { darwin: "open", win32: "explorer" };
/** A browser that is still running after this long has started. */
const STARTED_MS = 2_000;

let asked: PageFlags = {};
/** The page of the command's result, once it is written. */
let written: string | undefined;

export function openOption(): Option {
  return new Option("--open", "show the HTML report in a browser");
}

/**
 * Adds `--page` and `--open`. The work may take hours, so a file that is no page is refused before it begins. So is a
 * file that cannot be written, unless the command `checksFile` itself.
 */
export function addPageOptions(command: Command, { checksFile = false } = {}): Command {
  return removingEarlier(command, "page", "page")
    .option("--page <file>", "write the HTML report to this file")
    .addOption(openOption())
    .hook("preAction", () => {
      asked = command.opts();
      written = undefined;
      if (asked.page === undefined) return;
      if (!checksFile) requireWritable("--page", asked.page);
      requireReplaceable("--page", asked.page, "page");
    })
    .hook("postAction", async () => {
      await renderHeldReports();
      if (written === undefined) {
        if (!checksFile) warnIfGiven({ "--page": asked.page, "--open": asked.open }, "no page was written");
      } else if (asked.open) await openInBrowser(resolve(written));
    });
}

/** Says which page `--open` shows. */
export function notePage(path: string): void {
  written = path;
}

/** The file that the flags ask for besides the `stored` page. Without either file, `--open` gets a temporary one. */
export function pageFile(stored?: string): string | undefined {
  if (asked.page !== undefined) return asked.page === stored ? undefined : asked.page;
  if (!asked.open || stored !== undefined) return undefined;
  return join(mkdtempSync(join(tmpdir(), "faultline-page-")), "index.html");
}

/** Writes the page, if the flags ask for another than the `stored` one. */
export function printPage(render: (file: string) => string, stored?: string): void {
  written = stored;
  bestEffort("the page", () => {
    const file = pageFile(stored);
    if (file !== undefined) writePage(file, render(file));
  });
}

/** Like `printPage`, for the report of a run. It first renders the reports that are held. */
export async function printReport({ directory, report, repeat }: StoredRun): Promise<void> {
  written = report;
  deferSignals();
  await renderHeldReports();
  await bestEffort("the page", async () => {
    const file = pageFile(report);
    if (file === undefined) return;
    const [{ runReport }, { project }] = await Promise.all([
      import("../../run/run-report.ts"),
      import("../project.ts"),
    ]);
    writePage(file, await runReport(directory, project(), { file, command: repeat }));
  });
}

function writePage(file: string, page: string): void {
  writeOutput(file, page);
  written = file;
  printLines(fieldLines([["Saved as", file]]));
}

/** Starts `$BROWSER`, or else the desktop's opener, with an absolute path or a URL. A failure is only a warning. */
export async function openInBrowser(target: string): Promise<void> {
  const problem = await new Promise<string | undefined>((done) => {
    const { BROWSER = "" } = env;
    const [program = OPENERS[platform] ?? "xdg-open", ...words] = isFile(BROWSER)
      ? [BROWSER]
      : split(BROWSER);
    const browser = spawn(program, [...words, target], { stdio: "ignore", detached: true });
    browser.on("error", ({ code }: NodeJS.ErrnoException) => done(`${program} cannot be started (${code})`));
    // Explorer exits with 1 when it has succeeded, too.
    browser.on("exit", (code) =>
      done(code === 0 || program === OPENERS.win32 ? undefined : `${program} has failed`),
    );
    browser.unref();
    const timer = setTimeout(() => done(undefined), STARTED_MS);
    browser.on("close", () => clearTimeout(timer));
  }).catch(() => "BROWSER is not a command");
  if (problem !== undefined) warn(`--open: ${problem}; set BROWSER, or open ${printable(target)} yourself`);
}
