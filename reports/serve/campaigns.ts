/** The lists of a store's nights, studies, comparisons and hunts. */
import { card, command, heading } from "../html/frame.ts";
import { html } from "../html/html.ts";
import { foldOf, type Section, sectionOf } from "../summary/section.ts";
import type { LinkTo } from "../summary/text.ts";
import { caveatBox, type StoreFindings, seriesCard } from "./findings.ts";
import { LISTS, linked, messagePage, type ServedPage } from "./layout.ts";

/** What each list is for, and the command that makes its first entry. */
const FIRST_STEPS = {
  suites: ["A night is one run of a suite of tests. It says what broke, and since when.", "suite smoke"],
  tunings: ["A study compares configurations under the same seeds.", "tune elections"],
  comparisons: [
    "A comparison runs a suite on two commits, and says what became worse.",
    "suite smoke --against main",
  ],
  hunts: ["A hunt searches for any violation, and says which findings are new.", "hunt"],
  runs: ["Make a run, and load this page again.", "run --workload register --faults partition,kill"],
} as const;
type List = keyof typeof FIRST_STEPS;

/** `store` is the store's path as a word of a command. */
export function emptyPage(list: List, store: string): ServedPage {
  const [purpose, words] = FIRST_STEPS[list];
  const line = command(`npx faultline ${words} --store ${store}`);
  return { ...messagePage(`No ${LISTS[list].toLowerCase()} yet`, purpose, line), list };
}

/** The campaigns of one suite, study or system. A suite also has the address of its findings. */
export type Subject = Section & { readonly findings?: string | undefined };

export function campaignsPage(list: List, subjects: readonly Subject[], linkTo: LinkTo): ServedPage {
  const cards = subjects.map((each) =>
    card(foldOf(each, linkTo).content, {
      title: each.title,
      aside: each.findings && linked({ text: "What fails on which night", href: each.findings }),
    }),
  );
  return { title: LISTS[list], list, body: html`${heading({ headline: LISTS[list] })}${cards}` };
}

interface Suite extends Omit<StoreFindings, "others"> {
  readonly name: string;
  readonly nights: Section;
}

export function suitePage({ name, series, caveats, nights }: Suite, linkTo: LinkTo): ServedPage {
  const title = `Suite ${name}`;
  const body = html`${heading({ headline: title })}${caveatBox(caveats)}${series.map(seriesCard)}${sectionOf(nights, linkTo)}`;
  return { title, list: "suites", body };
}
