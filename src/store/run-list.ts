/**
 * Lists the runs of a store, newest first. A store holds tens of thousands, and a result may be long, so only the first
 * lines of a run's plan and result are read, and only on demand.
 */

import { join } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import type { Json } from "../../core/history/op.ts";
import { textOf } from "../../reports/html/html.ts";
import { foldersIn, readPart } from "./run-files.ts";

/** vacuous: valid, but a fault never took effect. unfinished: under way, or its tester died. */
export const STATES = ["valid", "invalid", "unknown", "vacuous", "unfinished"] as const;
type RunState = (typeof STATES)[number];

/** What is known of a run from the first lines of its files. Its strings are not validated. */
export interface ListedRun {
  /** The two parts of its path in the store. */
  readonly workload: string;
  readonly name: string;
  readonly state: RunState;
  /** The verdict in one sentence; "" if there is none. */
  readonly summary: string;
  /** The headline of its report if the run is invalid, else the summary. */
  readonly headline: string;
  /** The path in the store of the run that it was shrunk from. */
  readonly original: string | undefined;
  readonly seed: number | undefined;
  readonly system: string;
  readonly place: string;
  /** The planted bug, or "". */
  readonly bug: string;
  readonly faults: readonly string[];
}

/** Matches the names that RunDirectory gives to runs. */
const NAME = /^(\d{4}-\d\d-\d\d-\d{6})-seed/;
/** How many bytes of a file are read: enough for the listed fields, and far less than a long result. */
const HEAD = 4_096;
/** A report's headline follows its style sheet. */
const REPORT_HEAD = 65_536;

export class RunList {
  readonly store: string;
  /** A cache of finished runs, which do not change. */
  readonly #known = new Map<string, ListedRun>();

  constructor(store: string) {
    this.store = store;
  }

  /** The folders that hold runs, by name. */
  workloads(): readonly string[] {
    return foldersIn(this.store)
      .filter((folder) => foldersIn(join(this.store, folder)).some((name) => NAME.test(name)))
      .sort();
  }

  /** Yields the runs newest first, and reads each one lazily. */
  *newest(workload?: string): Generator<ListedRun> {
    const names = foldersIn(this.store)
      .filter((folder) => workload === undefined || folder === workload)
      .flatMap((folder) => foldersIn(join(this.store, folder)).map((name) => ({ folder, name })))
      .filter(({ name }) => NAME.test(name))
      .sort((a, b) => (a.name < b.name ? 1 : a.name > b.name ? -1 : 0));
    for (const { folder, name } of names) {
      const run = this.#read(folder, name);
      if (run !== undefined) yield run;
    }
  }

  /** The run of these names; undefined if there is none. */
  find(workload: string, name: string): ListedRun | undefined {
    // Only listed names are accepted, so none can escape the store.
    const isThere =
      foldersIn(this.store).includes(workload) && foldersIn(join(this.store, workload)).includes(name);
    return isThere && NAME.test(name) ? this.#read(workload, name) : undefined;
  }

  /** The same, for a path such as "register/2030-01-31-120059-seed1". */
  at(path: string | undefined): ListedRun | undefined {
    const [workload, name] = path?.split("/") ?? [];
    return workload === undefined || name === undefined ? undefined : this.find(workload, name);
  }

  #read(workload: string, name: string): ListedRun | undefined {
    const path = join(this.store, workload, name);
    const known = this.#known.get(path);
    if (known !== undefined) return known;
    const plan = headOf(join(path, "plan.json"));
    if (plan === undefined) return undefined;
    const result = headOf(join(path, "result.json"));
    const text = (value: Json | undefined): string => (typeof value === "string" ? value : "");
    const isInvalid = result?.validity === "invalid";
    const headline = isInvalid ? headlineIn(join(path, "report.html")) : undefined;
    const run: ListedRun = {
      workload,
      name,
      state: result === undefined ? "unfinished" : stateOf(result),
      summary: text(result?.summary),
      headline: headline ?? text(result?.summary),
      original: (isInvalid && text(headOf(join(path, "related.json"))?.original)) || undefined,
      seed: typeof plan.seed === "number" ? plan.seed : undefined,
      system: text(plan.system),
      place: text(plan.place),
      bug: text(plan.bug),
      faults: Array.isArray(plan.faults) ? plan.faults.map(text) : [],
    };
    // The report is written last.
    if (isInvalid ? headline !== undefined : result !== undefined) this.#known.set(path, run);
    return run;
  }
}

/** When a run began, by its name, UTC: "2030-01-31 12:00:59". */
export function begun(name: string): string {
  const [, year, hour, minute, second] = /^(\d{4}-\d\d-\d\d)-(\d\d)(\d\d)(\d\d)/.exec(name) ?? [];
  return year === undefined ? "" : `${year} ${hour}:${minute}:${second}`;
}

function stateOf({ validity, vacuous }: Head): RunState {
  if (validity === "valid") return vacuous === true ? "vacuous" : "valid";
  return validity === "invalid" ? "invalid" : "unknown";
}

function headlineIn(report: string): string | undefined {
  const markup = /<h1>(.{1,2000}?)<\/h1>/s.exec(
    readPart(report, 0, REPORT_HEAD)?.toString("utf8") ?? "",
  )?.[1];
  return markup === undefined ? undefined : textOf(markup);
}

type Head = { readonly [field: string]: Json };

/** The top-level fields in the first lines of a file that Faultline wrote, which has one field per line. */
function headOf(file: string): Head | undefined {
  const text = readPart(file, 0, HEAD)?.toString("utf8");
  if (text === undefined) return undefined;
  const whole = text.slice(0, text.lastIndexOf("\n") + 1);
  const fields = whole.matchAll(/^ {2}"(\w+)": ("(?:[^"\\]|\\.)*"|-?\d+|true|false|\[[^\]]*\]),?$/gm);
  // An escape sequence may be invalid.
  return Object.fromEntries(
    [...fields].map(([, name, value = ""]) => [name, unlessThrown(() => JSON.parse(value)) ?? null]),
  );
}
