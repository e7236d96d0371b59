/**
 * The summary of a campaign. Each kind of campaign maps its outcome to one, and the terminal, Markdown, JUnit and the
 * page are rendered from it. Its text is raw: each renderer escapes it.
 */
import type { Html } from "../../../reports/html/html.ts";
import type { SummaryPage, Verdict } from "../../../reports/summary/page.ts";
import { hasContent, type Section } from "../../../reports/summary/section.ts";
import { span, type Text } from "../../../reports/summary/text.ts";
import type { TrackedFinding } from "../../findings/finding.ts";
import type { Field } from "./layout.ts";

export { toneOf, type Verdict } from "../../../reports/summary/page.ts";
export { numeric, type Section, titleOf } from "../../../reports/summary/section.ts";
export { type Span, span, spansOf, type Text } from "../../../reports/summary/text.ts";

export interface Summary extends SummaryPage {
  /** The system, suite or study, by which its directories and its tests are named. */
  readonly subject: string;
  /** The flags that changed what its subject usually tests. */
  readonly overrides?: readonly string[];
  /** What begins the title of the browser's tab. By default, that is the tally of the findings or the verdict. */
  readonly result?: string;
  /** By default that of the verdict. */
  readonly exitCode?: number;
  readonly findings?: readonly Shown[];
  /** The test cases for build servers, by their group. One for the verdict is added if there are none, or if they hide that it fails. */
  readonly tests?: Iterable<readonly [group: string, cases: readonly TestCase[]]>;
  /** What a terminal says in place of the headline and the facts. By default, each fact is a note. */
  readonly brief?: {
    readonly headline?: string;
    readonly fields: readonly Field[];
    /** False if the answer is about something else, as that of a study is. */
    readonly namesGuarantees?: boolean;
  };
}

export interface Shown extends TrackedFinding {
  readonly picture?: Html | undefined;
  /** What only this kind of campaign knows of it. */
  readonly notes?: readonly string[];
  /** Whether its runs were on a real cluster, and so may not repeat. */
  readonly isReal?: boolean;
}

export interface TestCase {
  readonly name: string;
  /** The time that its own runs took. */
  readonly seconds?: number | undefined;
  /** None if it passed. Servers show a skipped test as a pass, so what is undecided is an error. */
  readonly element?: "failure" | "error" | "skipped" | undefined;
  /** What that element says. */
  readonly results?: readonly { readonly type?: string; readonly message: string; readonly text?: string }[];
  /** Lines that a server shows with the test, whether or not it has passed. */
  readonly output?: readonly string[];
  /** The findings that it fails for. Any other finding is a test case of its own. */
  readonly findings?: readonly TrackedFinding[];
}

export function withPictures(findings: readonly Shown[] = [], pictures?: ReadonlyMap<string, Html>): Shown[] {
  return findings.map((each) => ({ ...each, picture: pictures?.get(each.id) }));
}

/** The sections that have content, and that first appear in one of these outputs. */
export function sectionsOf({ sections = [] }: Summary, ...outputs: Section["from"][]): readonly Section[] {
  return sections.filter((section) => outputs.includes(section.from) && hasContent(section));
}

/** The trials that could not be run, each with the reason. */
export function errorSection(errors: readonly Text[]): Section {
  const notes = errors.map((error) => [span("invalid", "broken"), " ", error]);
  return { title: "Runs that say nothing about the system", from: "terminal", notes };
}

/** It is a usage error if such errors alone have broken trials. */
export function exitCodeOf(verdict: Verdict, broken: readonly { readonly refused?: boolean }[] = []): number {
  const isUsage = broken.length > 0 && broken.every(({ refused }) => refused);
  return { valid: 0, invalid: 1, unknown: 2, broken: isUsage ? 254 : 255 }[verdict];
}
