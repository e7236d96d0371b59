/**
 * A hot standby, imitated on one session of a primary. The session is made read-only, so the server itself decides what
 * is a write. What remains is here: what only a standby refuses, and the answers by which it is known.
 */
import { codeOf, frameOf, queryOf, typeOf } from "./postgres-frames.ts";

export type Refusal = readonly [code: string, message: string];

const MODES = /^(begin|start transaction|set (local |session )?transaction)\b/.source;
const SETS = /^set (local |session )?/.source;
export const SERIALIZABLE: Refusal = ["0A000", "cannot use serializable mode in a hot standby"];
const READ_WRITE: Refusal = ["0A000", "cannot set transaction read-write mode during recovery"];
const during = (what: string): Refusal => ["25006", `cannot execute ${what} during recovery`];

const REFUSALS: readonly (readonly [RegExp, Refusal])[] = [
  [new RegExp(`${MODES}(?!.*read write.*serializable).*\\bserializable\\b`), SERIALIZABLE],
  [new RegExp(`${SETS}transaction_isolation\\b.*\\bserializable\\b`), SERIALIZABLE],
  [new RegExp(`${MODES}.*\\bread write\\b`), READ_WRITE],
  [new RegExp(`${SETS}transaction_read_only ?(=|to) ?'?(off|false|no|0)\\b`), READ_WRITE],
  [/\bset_config ?\( ?'transaction_read_only', ?'(off|false)'/, READ_WRITE],
  [/^listen\b/, during("LISTEN")],
  [/^notify\b|^select\b.*\bpg_notify ?\(/, during("NOTIFY")],
  [/^lock\b(?!.*\bin (access share|row share|row exclusive) mode)/, during("LOCK TABLE")],
  [/^vacuum\b/, during("VACUUM")],
  [/^analy[sz]e\b/, during("ANALYZE")],
  [/^select\b.*\b(txid_current|pg_current_xact_id) ?\(/, during("pg_current_xact_id()")],
  [/^select\b(?!.*pg_is_in_recovery).*\bpg_current_wal_\w*lsn ?\(/, ["55000", "recovery is in progress"]],
];

/** How a standby refuses a statement that a read-only session of a primary would run. */
export function refusalOf(code: string): Refusal | undefined {
  return REFUSALS.find(([pattern]) => pattern.test(code))?.[1];
}

const DEFAULT = "default_transaction_read_only";
const SETTINGS = `(in_hot_standby|${DEFAULT})`;
/** The words that may follow a table and are not its alias. */
const CLAUSE =
  /(?:where|order|group|having|limit|offset|fetch|for|window|union|intersect|except|join|inner|left|right|full|cross|natural|on|using)\b/
    .source;
const QUESTIONS = new RegExp(
  [
    `\\bshow\\s+${SETTINGS}\\b`,
    `\\b(?:pg_catalog\\.)?current_setting\\s*\\(\\s*'${SETTINGS}'[^()]*\\)`,
    /\b(from\s+)?(?:pg_catalog\.)?pg_is_in_recovery\s*\(\s*\)(?=(\s*(?:;|$))|)/.source,
    `(?<=\\b(?:from|join)\\s+)((?:pg_catalog\\.)?pg_settings)\\b(?=(\\s+(?!${CLAUSE})[a-z_"])|)`,
  ].join("|"),
  "g",
);
/** A call of a routine that is not built in. Its body runs in the server, which knows that it is a primary. */
const BUILT_IN =
  /(?:pg_\w+|current_\w+|set_config|version|now|count|sum|min|max|avg|coalesce|exists|cast|nextval|\w+_agg|not|distinct|from|in|any|and|or|as)\b/
    .source;
const CALLS_ROUTINE = new RegExp(
  `^(call|do)\\b|^select (?:not |.*\\bfrom |(?!.*\\bfrom ).*[ (])?(?!${BUILT_IN})[a-z_"][\\w."]* ?\\(`,
);
/** After these, the session may no longer be read-only. */
const LIFTS = /^(reset|discard)\b|read.(only|write)/;

export class Standby {
  loophole: string | undefined;
  #state: "primary" | "due" | "standby" = "primary";
  /** What the caller has set `default_transaction_read_only` to. */
  #default = "off";
  /** The Parse frames of prepared statements that ask what the server is, by name. */
  readonly #questions = new Map<string, Buffer>();

  get isDemoted(): boolean {
    return this.#state !== "primary";
  }

  demote(): void {
    this.#state = "due";
  }

  /** To be called with the code of every statement. */
  follow(code: string): void {
    if (this.isDemoted && CALLS_ROUTINE.test(code)) this.loophole = "a stored function";
    if (!LIFTS.test(code)) return;
    if (this.isDemoted && !/^(begin|start|show)\b/.test(code)) this.#state = "due";
    if (/^(reset|discard) (all|default_transaction_read_only)/.test(code)) this.#default = "off";
    else if (/^(set|connect)\b.*(default_transaction_read_only|session characteristics)/.test(code))
      this.#default = /read only|read_only ?(=|to) ?'?(on|true|yes|1)\b/.test(code) ? "on" : "off";
  }

  /** The requests that make the session read-only, if they are due. The session has to be outside of a transaction. */
  takeDue(): Buffer[] {
    if (this.#state !== "due") return [];
    this.#state = "standby";
    const prepared = [...this.#questions].flatMap(([name, frame]) => [
      frameOf("C", `S${name}\0`),
      this.rewrite(frame) ?? frame,
      frameOf("S"),
    ]);
    this.#questions.clear();
    return [...prepared, queryOf(`set ${DEFAULT} = on`)];
  }

  /** What the caller gets of a reply to those requests. */
  report(frame: Buffer): Buffer | undefined {
    return frame.includes(`${DEFAULT}\0on`) ? frameOf("S", "in_hot_standby\0on\0") : undefined;
  }

  /** To be called with every frame of the caller. Returns it with the answers of a standby in place of its questions. */
  rewrite(frame: Buffer): Buffer | undefined {
    const type = typeOf(frame);
    if (type === "C" && frame[5] === "S".charCodeAt(0))
      this.#questions.delete(frame.toString("latin1", 6, frame.length - 1));
    if (type !== "Q" && type !== "P") return undefined;
    const start = type === "Q" ? 5 : frame.indexOf(0, 5) + 1;
    const end = frame.indexOf(0, start);
    const sql = frame.toString("latin1", start, end);
    const answered = /recovery|standby|read_only|pg_settings/i.test(sql) ? this.#answered(sql) : sql;
    if (answered === sql) return undefined;
    if (!this.isDemoted) {
      if (start > 6) this.#questions.set(frame.toString("latin1", 5, start - 1), frame);
      return undefined;
    }
    const changed = Buffer.concat([
      frame.subarray(0, start),
      Buffer.from(answered, "latin1"),
      frame.subarray(end),
    ]);
    changed.writeInt32BE(changed.length - 1, 1);
    return changed;
  }

  /** The rows of `pg_settings` on a standby. */
  #settings(): string {
    const setting = `case name when 'in_hot_standby' then 'on' when '${DEFAULT}' then '${this.#default}' else setting end`;
    return `(select r.* from pg_catalog.pg_settings s, jsonb_populate_record(s, jsonb_build_object('setting', ${setting})) r)`;
  }

  /** Each answer keeps the name and the type of its column. */
  #answered(sql: string): string {
    const literal = (setting: string): string => `text '${setting === DEFAULT ? this.#default : "on"}'`;
    let answered = sql;
    for (const match of [...codeOf(sql).matchAll(QUESTIONS)].reverse()) {
      const [question, shown, read, from, last, view, alias] = match;
      let answer = "(select true as pg_is_in_recovery)";
      if (shown !== undefined) answer = `select ${literal(shown)} as ${shown}`;
      else if (read !== undefined) answer = `(select ${literal(read)} as current_setting)`;
      else if (view !== undefined) answer = `${this.#settings()}${alias === undefined ? " pg_settings" : ""}`;
      else if (from !== undefined)
        answer = `from bool(true)${last === undefined ? "" : " pg_is_in_recovery"}`;
      answered = answered.slice(0, match.index) + answer + answered.slice(match.index + question.length);
    }
    return answered;
  }
}
