/** A summary as the lines of a terminal. The command line escapes and colours them. */

import type { Scope } from "../../../core/scope.ts";
import { MARKS } from "../../../reports/account/text.ts";
import { amount } from "../../../reports/html/format.ts";
import { abridged, wordsWithin } from "../../../reports/html/remedy.ts";
import { withoutStated } from "../../../reports/scope/words.ts";
import { NO_CONDITIONS } from "../../findings/finding.ts";
import { backendsOf, changesOf, commitsOf, conditionsInWords, labelOf } from "../../findings/words.ts";
import { commandsOf, factsOf, NEEDS_STORE, signatureLine, toneOfFinding } from "./finding.ts";
import {
  accountBlocks,
  type Block,
  fitted,
  HALF_SCREEN,
  pointerTo,
  ranked,
  rowsOf,
  scriptBlocks,
} from "./half-screen.ts";
import { scopeText } from "./scope.ts";
import {
  type Section,
  type Shown,
  type Summary,
  sectionsOf,
  span,
  spansOf,
  type Text,
  toneOf,
} from "./summary.ts";
import { plain, tableLines } from "./table.ts";

interface Reader {
  readonly isVerbose: boolean;
  /** Whether the lines go to the log of a CI job. */
  readonly isRemote: boolean;
  /** Where all of the scope is. */
  readonly rest: string;
}

/** The most characters of a sentence, and of a value in a table. The page and `--verbose` have all. */
const LONGEST = { sentence: 400, value: 60 };
/** What gets room, in this order. The steps of the first finding have ranks from 0 to 1. */
const RANKS = {
  name: -1,
  settings: 0.5,
  errors: 1,
  headlines: 2,
  remarks: 3,
  facts: 4,
  otherFindings: 5,
  notes: 6,
};
/** So many failing findings always have their headlines shown, and so has the first that is undecided. */
const FEW_FINDINGS = 3;

/** A search for findings takes half a screen, besides its tables. */
export function terminalLines(summary: Summary, { isVerbose, isRemote, rest }: Reader): Text[] {
  const { verdict, label = verdict, headline, facts, findings = [], scope = {} } = summary;
  const failing = findings.find(({ fails }) => fails);
  const first = failing ?? findings.find(({ isUndecided }) => isUndecided) ?? findings[0];
  const named = [
    ...findings.filter(({ fails }) => fails).slice(0, FEW_FINDINGS),
    ...findings.filter(({ isUndecided }) => isUndecided).slice(0, 1),
  ];
  const sections = isVerbose ? sectionsOf(summary, "terminal", "markdown") : sectionsOf(summary, "terminal");
  const stated = spansOf([headline, ...facts]).map(({ text }) => text);
  const unstated: Partial<Scope> = isVerbose ? scope : { ...scope, ...withoutStated(scope, stated.join("")) };
  const alterations = {
    notTried: unstated.notTried?.filter(({ remark }) => remark !== undefined) ?? [],
  };
  const blocks: Block[] = [
    { lines: summary.question === undefined ? [] : [summary.question] },
    {
      lines: [
        label === ""
          ? span("strong", headline)
          : [span(toneOf(verdict), label.toUpperCase()), "  ", headline],
      ],
    },
    // The first fact says how much has run, and the last one how to go on.
    ...indented(facts).map((line, i) => ({
      lines: [line],
      rank: i === 0 || i >= facts.length - (summary.vitalFacts ?? 1) ? undefined : RANKS.facts,
    })),
    // A campaign that fails has mostly ended at its first finding, so only what its runs have altered matters.
    {
      lines: indented(
        failing && !isVerbose
          ? scopeText(alterations, { isVerbose, rest, isTight: true })
          : scopeText(unstated, { isVerbose, rest }),
      ),
    },
    ...findings.flatMap((each) => findingBlocks(each, named.includes(each), each === first, isVerbose)),
    { lines: indented(failing && isRemote ? [NEEDS_STORE] : []) },
    ...sections.flatMap((each) => sectionBlocks(isVerbose ? each : withShortValues(each))),
  ];
  const isWhole = isVerbose || summary.findings === undefined;
  // Two rows are left for the path of the page, and for the command that packs it.
  const besides = [
    ...sections.filter(isNeverShortened).map(withShortValues).flatMap(sectionLines),
    ...indented(indented(findings.slice(0, FEW_FINDINGS).flatMap(backendLines))),
  ];
  const rows = HALF_SCREEN.rows - 2 + rowsOf(besides);
  return fitted(
    blocks,
    ["  ", span("muted", `This summary is shortened. ${pointerTo(rest)}`)],
    isWhole ? Infinity : rows,
  );
}

/** A line of an account, in the colour of its mark. */
export function marked(line: string): Text {
  return span(
    line.startsWith(MARKS.wrong) ? "invalid" : line.startsWith(MARKS.fault) ? "unknown" : undefined,
    line,
  );
}

/** What failed, its script, its report and one next command. The page has the other commands. */
function findingBlocks(finding: Shown, isNamed: boolean, isFirst: boolean, isVerbose: boolean): Block[] {
  const { id, headline, fails, stored, shrunk: run = stored } = finding;
  const brief = (sentence: string): string => (isVerbose ? sentence : abridged(sentence, LONGEST.sentence));
  // An explanation says itself what the finding needs. One that fails nothing is left to the page.
  const [explanation, script] = fails ? [finding.explanation, finding.script] : [];
  const steps = explanation ?? (fails ? finding.steps : undefined);
  const needed = explanation ? "" : conditionsInWords(finding);
  const unconditional = {
    ...finding,
    conditions: NO_CONDITIONS,
    isFaultless: false,
    otherSettings: "",
  };
  const [named, ...remarks] = factsOf({ ...unconditional, notes: [] });
  const commands = commandsOf(finding);
  const next = commands.find(([, line]) => line === finding.repro) ?? commands[0];
  const under = (lines: readonly Text[]): Text[] => indented(indented(lines));
  // These stay beside the headline even if the summary is shortened.
  const changes = [...changesOf(finding), ...backendLines(finding), ...[finding.caveat ?? []].flat()];
  const title = indented([
    [span(toneOfFinding(finding), `${id} ${labelOf(finding)}`), ": ", span("strong", brief(headline))],
    ...indented(changes),
  ]);
  // The commit that has brought the finding leads to the cause, so it counts as much as what the finding needs.
  const commits = finding.bisection && commitsOf(finding);
  const offered = commands.filter((each) => isVerbose || (isFirst && each === next));
  const body: Block[] = [
    // It gives way to the steps of an account, and to what the finding needs.
    {
      lines: under([brief(named), isVerbose ? signatureLine(finding) : ""].filter(Boolean)),
      rank: steps ? RANKS.headlines : needed ? RANKS.settings : RANKS.name,
    },
    ...scriptBlocks(labelled(script ?? [], finding), "      "),
    ...(steps ? accountBlocks(under(steps.map(marked)), finding.lesserSteps) : []),
    ...ranked(RANKS.name, under(needed ? [needed] : [])),
    ...ranked(RANKS.settings, under(finding.otherSettings ? [finding.otherSettings] : [])),
    ...remarks
      .filter((each) => !changes.includes(each))
      .flatMap((each) => ranked(each === commits ? RANKS.name : RANKS.remarks, under([each]))),
    ...ranked(RANKS.notes, under(finding.notes ?? [])),
    { lines: under([...(run ? [`report: ${run.report}`] : []), ...offered.map((each) => each.join(": "))]) },
  ];
  if (isFirst) return [{ lines: title }, ...body];
  const needs = {
    lines: title,
    rank: isNamed ? undefined : RANKS.headlines,
  };
  return [needs, { lines: body.flatMap(({ lines }) => lines), rank: RANKS.otherFindings, needs }];
}

/** Where a failure was found, and whether it was confirmed. These lines take no room from the rest. */
function backendLines(finding: Shown): string[] {
  return finding.fails ? backendsOf(finding).slice(0, 2) : [];
}

/** The label is a comment, so it takes no row from the steps, and the YAML can still be pasted. */
function labelled(script: readonly string[], { id, repro, shrunk }: Shown): string[] {
  const label = `the same failure, ${shrunk ? "reduced to" : "shown by"} these steps${repro ? `; "faultline repro ${id}" runs them` : ""}`;
  return script.map((line) => (line === "script:" ? `${line}  # ${label}` : line));
}

function isNeverShortened({ rows = [], isWhole = false }: Section): boolean {
  return isWhole || rows.length > 0;
}

/** A list always has its title and its first entry. */
function sectionBlocks(section: Section): Block[] {
  if (isNeverShortened(section)) return [{ lines: sectionLines(section) }];
  const { notes = [] } = section;
  return [
    { lines: sectionLines({ ...section, notes: notes.slice(0, 1) }) },
    ...ranked(RANKS.errors, indented(notes.slice(1))),
  ];
}

function sectionLines(section: Section): Text[] {
  return ["", span("strong", section.title), ...tableLines(section), ...indented(section.notes ?? [])];
}

function withShortValues(section: Section): Section {
  const cut = (cell: Text, i: number, row: readonly Text[]): Text =>
    i > 0 && i < row.length - 1 && plain(cell).length > LONGEST.value
      ? `${wordsWithin(plain(cell), LONGEST.value - 1)}…`
      : cell;
  return { ...section, rows: (section.rows ?? []).map((row) => row.map(cut)) };
}

/** A row of titles, and under each title its figure. A figure that is undefined is left out. */
export function figureLines(figures: { readonly [title: string]: string | number | undefined }): Text[] {
  const columns = Object.entries(figures).flatMap(([title, figure]) => {
    if (figure === undefined) return [];
    const value = typeof figure === "number" ? amount(figure) : figure;
    return [[title.padEnd(value.length), value.padEnd(title.length)]];
  });
  const row = (i: number): string =>
    columns
      .map((column) => column[i])
      .join("  ")
      .trimEnd();
  return [span("muted", row(0)), row(1)];
}

function indented(lines: readonly Text[]): Text[] {
  return lines.map((line) => ["  ", line]);
}
