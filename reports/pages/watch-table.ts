/** Shows the events that a watch received beside the log of changes, around the places where they differ. */
import { describe, matches, type ObservedEvent, type WatchRequest } from "../../checkers/watch/signature.ts";
import type { Anomaly, Verdict } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import {
  type Change,
  changesOf,
  firstRevision,
  heardBy,
  isWatch,
  type WatchRecord,
} from "../certificate/revisions.ts";
import { type Heard, responsesTo } from "../explain/watches.ts";
import { at } from "../html/format.ts";
import { type Html, html, shortened } from "../html/html.ts";

/** How many correct rows are kept on each side of a wrong one. */
const AROUND = 2;
const MOST = 20;

interface Logged extends Change {
  /** The writer or watch that saw the change. */
  readonly by: string;
}

interface Row {
  readonly revision: number;
  readonly change: Logged;
  readonly received: string;
  readonly isRight: boolean;
}

/** Undefined if the anomaly is not about a watch, or if the watch received the right events, even if in a wrong way. */
export function watchTable(
  { client }: Pick<History, "client">,
  { checker }: Pick<Verdict, "checker">,
  { witness }: Pick<Anomaly, "witness">,
): Html | undefined {
  if (checker !== "watch") return undefined;
  const records = client as unknown as readonly WatchRecord[];
  const watch = records.filter(isWatch).findLast(({ completeIndex }) => witness.includes(completeIndex));
  if (watch === undefined) return undefined;
  const log = logOf(records);
  const heard = heardBy(records, watch);
  for (const [i, request] of watch.input.watches.entries()) {
    const rows = rowsOf(request, responsesTo(i, heard), log);
    if (rows.some(({ isRight }) => !isRight)) return table(rows);
  }
  return undefined;
}

/** Every change that was acknowledged to its writer or delivered to any watch, by revision and key. */
function logOf(records: readonly WatchRecord[]): ReadonlyMap<string, Logged> {
  const log = new Map<string, Logged>();
  const isWriter = (record: WatchRecord): boolean => record.f !== "watch";
  for (const record of [...records.filter(isWriter), ...records.filter(isWatch)])
    for (const change of changesOf(record)) {
      const by = `client ${record.process}, who ${isWriter(record) ? "wrote" : "watched"} it`;
      if (!log.has(nameOf(change))) log.set(nameOf(change), { ...change, by });
    }
  return new Map([...log].sort(([, a], [, b]) => a.revision - b.revision));
}

function nameOf({ revision, key }: Pick<Change, "revision" | "key">): string {
  return `${revision} ${key}`;
}

function rowsOf(
  { start, filters, ...range }: WatchRequest,
  heard: readonly Heard[],
  log: ReadonlyMap<string, Logged>,
): readonly Row[] {
  const responses = heard.map(({ response, time }) => ({ ...response, time }));
  const first = firstRevision(start, responses);
  const received = new Map<
    string,
    { readonly event: ObservedEvent; readonly words: string[]; isRight: boolean }
  >();
  let last = 0;
  for (const { events, time } of responses)
    for (const event of events) {
      const before = received.get(nameOf(event));
      const isLate = event.revision < last;
      const words = isLate ? `at ${at(time)}, after revision ${last}` : `at ${at(time)}`;
      if (before === undefined) received.set(nameOf(event), { event, words: [words], isRight: !isLate });
      else {
        before.words.push(words);
        before.isRight = false;
      }
      last = Math.max(last, event.revision);
    }
  // The last event or progress notification vouches for all earlier ones. The rest of an unfinished revision may have
  // followed.
  const end = responses.reduce((most, { kind, revision, events, fragment }) => {
    if (kind === "progress") return Math.max(most, revision);
    return Math.max(most, (events.at(-1)?.revision ?? 0) - (fragment ? 1 : 0));
  }, 0);
  const isWanted = ({ revision, key, type }: Change): boolean =>
    revision >= first && matches(range, key) && !filters.includes(`no-${type}`);
  return [...log.values()].flatMap((change): Row[] => {
    const { revision } = change;
    const found = received.get(nameOf(change));
    const wanted = isWanted(change);
    if (found === undefined)
      return wanted && revision <= end ? [{ revision, change, received: "never", isRight: false }] : [];
    const { event, words, isRight } = found;
    const same = describe(event) === describe(change);
    return [
      {
        revision,
        change,
        received: `${same ? "" : `${describe(event)}, `}${words.join("; again ")}${wanted ? "" : `, though ${revision < first ? "that is before its start" : "its request excludes that"}`}`,
        isRight: isRight && wanted && same,
      },
    ];
  });
}

function table(rows: readonly Row[]): Html {
  const isNear = (i: number): boolean =>
    rows.slice(Math.max(0, i - AROUND), i + AROUND + 1).some(({ isRight }) => !isRight);
  const parts: Html[] = [];
  let passed = 0;
  const pass = (rest = ""): void => {
    if (passed > 0)
      parts.push(html`<tr><td></td><td colspan="3" class="muted">${passed} more${rest}</td></tr>`);
    passed = 0;
  };
  for (const [i, { revision, change, received, isRight }] of rows.entries()) {
    if (parts.length >= MOST || !isNear(i)) {
      passed++;
      continue;
    }
    pass(" as they should be");
    parts.push(
      html`<tr><td class="num">${revision}</td><td class="value mono">${shortened(describe(change), 120)}</td><td>${change.by}</td><td class="value">${isRight ? received : html`<span class="toned invalid">${shortened(received, 200)}</span>`}</td></tr>`,
    );
  }
  pass(parts.length >= MOST ? "" : " as they should be");
  return html`<div class="scroll"><table><thead><tr><th class="num">Revision</th><th>The log</th><th>Known from</th><th>Delivered to the watch</th></tr></thead><tbody>${parts}</tbody></table></div>`;
}
