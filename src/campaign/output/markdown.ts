/** A summary in GitHub's Markdown, for the page of a CI job. */
import { withoutSecrets } from "../../../core/secrets/declared.ts";
import { capital } from "../../../reports/html/format.ts";
import { escapeHtml, visible } from "../../../reports/html/html.ts";
import { fullLines } from "../../../reports/scope/words.ts";
import { labelOf } from "../../findings/words.ts";
import { commandsOf, factsOf, NEEDS_STORE, PASTE } from "./finding.ts";
import {
  type Section,
  type Shown,
  type Summary,
  sectionsOf,
  span,
  spansOf,
  type Text,
  titleOf,
} from "./summary.ts";

/** A job's summary has a limit on its size, so the page has the rest of a long line. */
const LONGEST = 2_000;
const MOST_ROWS = 500;

export function renderMarkdown(summary: Summary): string {
  const { title, verdict, label = verdict, headline, facts, findings = [], scope = {} } = summary;
  // A job's page shows no colour, so a campaign that does not pass always names its verdict.
  const word = label || (summary.exitCode === 0 ? "" : verdict);
  const omissions = fullLines(scope, LONGEST).map(({ label, text }) => [
    span("strong", `${label}:`),
    ` ${text}`,
  ]);
  const blocks = [
    `## ${inline(`${word && `${word.toUpperCase()} · `}${capital(title)}: ${headline}`)}`,
    list(summary.question === undefined ? facts : [`Question: ${summary.question}`, ...facts]),
    table(["State", "Id", "Finding", "To repeat or accept it"], findings.map(findingRow)),
    findings.flatMap(commandsOf).length === 0 ? "" : `${capital(NEEDS_STORE)}.`,
    ...findings.flatMap(scriptBlocks),
    ...sectionsOf(summary, "terminal").flatMap(sectionBlocks),
    ...sectionsOf(summary, "markdown").flatMap((each) => (each.isProminent ? sectionBlocks(each) : [])),
    "<details><summary>What was checked, and what was not</summary>",
    ...sectionsOf(summary, "markdown").flatMap((each) => (each.isProminent ? [] : sectionBlocks(each))),
    list(omissions),
    "</details>",
  ];
  return `${blocks.filter((block) => block !== "").join("\n\n")}\n`;
}

function findingRow(finding: Shown): string[] {
  return [
    labelOf(finding),
    inline(span("code", finding.id)),
    `${inline(span("strong", finding.headline))}<br>${inline(factsOf(finding).filter(Boolean).join("; "))}`,
    commandsOf(finding)
      .map(([, line]) => inline(span("code", line)))
      .join("<br>"),
  ];
}

function scriptBlocks({ id, fails, script }: Shown): string[] {
  if (script === undefined || !fails) return [];
  const text = withoutSecrets(script.map(visible).join("\n"));
  // No line of the script may end its block.
  const fence = "`".repeat(Math.max(2, ...(text.match(/`+/g) ?? []).map(({ length }) => length)) + 1);
  return [`${inline(span("code", id))} ${PASTE}:`, `${fence}yaml\n${text}\n${fence}`];
}

function sectionBlocks({ title, columns = [], rows = [], notes = [] }: Section): string[] {
  // A column of pictures is left to the page.
  const hasText = (_: unknown, i: number): boolean =>
    !rows.some((row) => spansOf(row[i]).some(({ figure }) => figure));
  const cells = rows.slice(0, MOST_ROWS).map((row) => row.filter(hasText).map(inline));
  const rest = rows.length > MOST_ROWS ? [`The page has all ${rows.length} rows.`] : [];
  const titles = columns.filter(hasText).map(titleOf).map(inline);
  return [`### ${inline(title)}`, table(titles, cells), list([...rest, ...notes])];
}

function table(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return rows.length === 0
    ? ""
    : [line(titles), `|${"---|".repeat(titles.length)}`, ...rows.map(line)].join("\n");
}

function list(items: readonly Text[]): string {
  return items.map((item) => `* ${inline(item).trim()}`).join("\n");
}

/** Text that stays in its line and its cell, and is no markup. */
function inline(text: Text): string {
  const parts = spansOf(text).map(({ text: given, look, isBreak }) => {
    const raw = withoutSecrets(`${given}`);
    if (isBreak) return `<br>${inline({ text: raw, look })}`;
    if (look === "code")
      return `<code>${escapeHtml(raw).replace(/[\\*_~[\]|]/g, (character) => `&#${character.charCodeAt(0)};`)}</code>`;
    const escaped = visible(raw).replace(/[\\`*_{}[\]<>#|&~]/g, (character) => `\\${character}`);
    return look === "strong" ? `<b>${escaped}</b>` : escaped;
  });
  return parts.join("").replaceAll("\n", " ");
}
