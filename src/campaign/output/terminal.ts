/** A summary as the answer of a terminal. The command line escapes, colours and wraps its lines. */

import { capital, counted } from "../../../reports/html/format.ts";
import { wordsWithin } from "../../../reports/html/remedy.ts";
import { withoutStated } from "../../../reports/scope/words.ts";
import { NEEDS_STORE } from "./finding.ts";
import { findingsLines } from "./finding-lines.ts";
import { answerLines, type Field, fieldsOf, indented, paragraphs, verdictLine } from "./layout.ts";
import { scopeFields } from "./scope.ts";
import { type Section, type Summary, sectionsOf, span, type Text, toneOf } from "./summary.ts";
import { plain, tableLines } from "./table.ts";

interface Reader {
  readonly isVerbose: boolean;
  /** Whether the lines go to the log of a CI job. */
  readonly isRemote?: boolean;
  /** The path of the page. */
  readonly page?: string | undefined;
}

/** The most characters of a value in a table, and the most entries of a list. The page and `--verbose` have all. */
const MOST = { characters: 60, notes: 3 };

export function terminalLines(summary: Summary, { isVerbose, isRemote, page }: Reader): Text[] {
  const { verdict, label = verdict, question, facts, findings = [], scope = {} } = summary;
  const {
    headline = summary.headline,
    fields = fieldsOf("Note", facts),
    namesGuarantees = true,
  } = summary.brief ?? {};
  const fails = findings.some((each) => each.fails);
  const sections = isVerbose
    ? sectionsOf(summary, "terminal", "markdown")
    : sectionsOf(summary, "terminal").map(shortened);
  const stated = plain([headline, ...fields.map(([, text]) => text)]);
  const unstated = { ...(namesGuarantees && scope), ...withoutStated(scope, stated) };
  // A campaign that fails has mostly ended at its first finding, so only what its runs have altered matters.
  const alterations = { notTried: unstated.notTried?.filter(({ remark }) => remark !== undefined) ?? [] };
  const ending: Field[] = [
    ...scopeFields(isVerbose ? scope : fails ? alterations : unstated, { isVerbose, isTight: fails }),
    ["Note", fails && isRemote ? NEEDS_STORE : undefined],
    ["Report", page],
  ];
  // The reason for an unknown verdict may begin with a name, such as that of a function.
  const sentence = verdict === "valid" || verdict === "invalid" ? capital(headline) : headline;
  // The question is the title of the first table.
  const titled = sections.map((each, i) => (i === 0 && question ? { ...each, title: question } : each));
  return answerLines({
    details: paragraphs([
      sections.length === 0 ? [question ?? []].flat() : [],
      ...titled.map(sectionLines),
      ...findingsLines(findings, isVerbose),
      isVerbose ? facts : [],
    ]),
    verdict: label === "" ? span("strong", headline) : verdictLine(toneOf(verdict), sentence, label),
    fields: [...(isVerbose && summary.brief === undefined ? [] : fields), ...ending],
  });
}

function sectionLines(section: Section): Text[] {
  return [span("strong", section.title), ...tableLines(section), ...indented(section.notes ?? [])];
}

function shortened({ notes = [], rows = [], ...section }: Section): Section {
  const cut = (cell: Text, i: number, row: readonly Text[]): Text =>
    i > 0 && i < row.length - 1 && plain(cell).length > MOST.characters
      ? `${wordsWithin(plain(cell), MOST.characters - 1)}…`
      : cell;
  const rest = section.isWhole ? 0 : notes.length - MOST.notes;
  const more = span("muted", `and ${counted(rest, "more line")}, which --verbose prints`);
  return {
    ...section,
    rows: rows.map((row) => row.map(cut)),
    notes: rest > 1 ? [...notes.slice(0, MOST.notes), more] : notes,
  };
}
