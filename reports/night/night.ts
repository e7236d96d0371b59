/** What the page of a night shows. A night is one run of a suite. */
import type { Validity } from "../../core/checker.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { Omissions, Scope } from "../../core/scope.ts";
import type { Tile } from "../html/frame.ts";
import type { Section } from "../summary/section.ts";
import type { Text } from "../summary/text.ts";

export interface Night {
  readonly tone: Validity;
  readonly verdict: string;
  readonly headline: string;
  /** The commit, the time taken and the previous night. */
  readonly origin: readonly Text[];
  /** The command that runs what is left of an unfinished night. */
  readonly resume?: string | undefined;
  readonly totals: readonly Tile[];
  /** What could change the reader's decision, besides the scope. */
  readonly caveats: readonly Text[];
  /** The omissions of the scope whose reasons those caveats have not given. */
  readonly unstated: Omissions;
  readonly slowdowns: Slowdowns | undefined;
  /** The last nights, oldest first and ending with this one. Every history on the page has an entry for each. */
  readonly nights: readonly PastNight[];
  readonly tests: readonly NightTest[];
  /** A section comes before the tests, unless it is folded. */
  readonly sections: readonly Section[];
  readonly scope: Scope | undefined;
}

export interface PastNight {
  /** In UTC, to the minute. */
  readonly time: string;
  readonly commit?: string | undefined;
}

export type TestResult =
  "failed" | "error" | "inconclusive" | "not run" | "known bug" | "too short" | "passed" | "skipped";

export interface NightTest {
  readonly name: string;
  readonly result: TestResult;
  /** The path of the report of one of its runs. */
  readonly report?: string | undefined;
  /** The kinds of fault that took effect. */
  readonly faults: readonly string[];
  readonly runs: number;
  readonly latency?: Nanos | undefined;
  readonly failover?: Nanos | undefined;
  /** Which of these two medians are only lower bounds. */
  readonly lowerBounds?: readonly string[] | undefined;
  readonly longestOutage?: Nanos | undefined;
  readonly isOutageLowerBound?: boolean | undefined;
  /** The first figure is the one whose trend the test's line shows. */
  readonly figures: readonly FigureHistory[];
  /** Undefined for a night that did not have the test. */
  readonly history: readonly (TestResult | undefined)[];
  readonly findings: readonly { readonly id: string; readonly headline: string }[];
  readonly details: readonly (readonly [title: string, text: Text])[];
  /** What the filter matches besides the test's line. */
  readonly keywords: readonly string[];
}

export interface FigureHistory {
  readonly name: string;
  readonly shortName: string;
  /** Undefined for a night that has not measured the figure on the same backend and by the same method. */
  readonly values: readonly (Nanos | undefined)[];
  /** By how much the figure has become worse, such as "+31%". */
  readonly slowdown?: string | undefined;
}

/** All figures that have become worse. */
export interface Slowdowns {
  readonly headline: string;
  readonly when: string;
  readonly fails: boolean;
  /** If the figures did not all change at once, a sentence for each range of commits. */
  readonly ranges: readonly string[];
  /** The worst comes first. */
  readonly figures: readonly {
    readonly test: string;
    readonly figure: FigureHistory;
    /** The positions of the nights before and after the change, or -1 for a night that is older than the history. */
    readonly between: readonly number[];
  }[];
  /** The command that the closed card shows. */
  readonly command: string | undefined;
  readonly commands: readonly (readonly [name: string, line: string])[];
}
