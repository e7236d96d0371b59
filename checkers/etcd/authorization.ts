/**
 * Permissions on ranges of keys: a request is served exactly if a permission covers it.
 *
 * The keys are numbered, and permissions are given for spans of them. What an administrator has set at a time is known
 * only within bounds, since operations overlap and responses get lost: each setting is a register, and an act may
 * meet any value that a read of a regular register could return (Lamport, On Interprocess Communication, 1986).
 * An act was wrongly permitted if no combination of these values covers it, and wrongly refused if every one does.
 * O(acts x settings of their user).
 */
import type { Checker } from "../../core/checker.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import { Findings, who } from "../findings.ts";

export type Access = "read" | "write" | "readwrite";
/** Keys from number `from` up to, not including, number `to`. */
export type Span = { readonly from: number; readonly to: number };
/** Reads and writes, each in the ways in which one can be put: `both` reads what it replaces. */
export type AccessRequest = Span & { readonly access: "read" | "write" | "both"; readonly how: string };

export type PermissionsSignature = {
  /** Makes the administrator, and switches authentication on. */
  setup: { in: null; out: null };
  /** Brings in a user with a role of its own that permits nothing. Every name is used once. */
  enrol: { in: { readonly user: string }; out: { readonly user: string } };
  /** Replaces what the user was permitted for the very same span. */
  grant: { in: Span & { readonly user: string; readonly access: Access }; out: null };
  revoke: { in: Span & { readonly user: string }; out: null };
  /** Takes the role from its user, and gives it back. */
  suspend: { in: { readonly user: string }; out: null };
  reinstate: { in: { readonly user: string }; out: null };
  act: { in: AccessRequest & { readonly user: string }; out: { readonly allowed: boolean } };
};

type Setting = OperationOf<PermissionsSignature, "enrol" | "grant" | "revoke" | "suspend" | "reinstate">;
type Act = OperationOf<PermissionsSignature, "act"> & { readonly type: "ok" };

/** What can be set apart from the rest: the permissions on one span, or the possession of the role. */
interface Register {
  readonly span: Span | undefined;
  readonly writes: Setting[];
}

/** Ways of doing something whose names do not speak for themselves. */
const IN_WORDS: { readonly [how: string]: string } = {
  "txn range": "range inside a transaction",
  "nested range": "range inside a nested transaction",
  compare: "transaction with nothing but a condition",
  "nested put": "put inside a nested transaction",
  "put with previous": "put that returns the previous value",
  "delete with previous": "delete that returns what it deletes",
};

export const authorizationChecker: Checker<PermissionsSignature> = {
  name: "authorization",
  check: (history) => checkPermissions(history),
};

function checkPermissions(history: History<PermissionsSignature>) {
  const findings = new Findings();
  const registers = registersByUser(history);
  // Until authentication is enabled, every request is permitted.
  const isOnFrom = history
    .byFunction("setup")
    .reduce(
      (first, { type, completeIndex }) => (type === "ok" ? Math.min(first, completeIndex) : first),
      Infinity,
    );
  let checked = 0;
  for (const act of history.byFunction("act")) {
    if (act.type !== "ok" || act.invokeIndex < isOnFrom) continue;
    const own = registers.get(act.input.user);
    if (own === undefined) continue;
    checked++;
    const { allowed } = act.output;
    const met = own.map((register) => ({ register, values: possible(register, act) }));
    const held = (sure: boolean) =>
      met.every(({ register, values }) => register.span !== undefined || agrees(values, sure, isOn));
    const covers = (cell: number, access: "read" | "write", sure: boolean) =>
      met.some(
        ({ register: { span }, values }) =>
          span !== undefined &&
          span.from <= cell &&
          cell < span.to &&
          agrees(values, sure, (value) => permits(value, access)),
      );
    const lacking = (sure: boolean) =>
      needs(act.input).filter(
        (access) => !held(sure) || !cells(act.input).every((cell) => covers(cell, access, sure)),
      );
    const { user, how, from, to } = act.input;
    const isOne = to === from + 1;
    const attempt = () =>
      `${who(act)} tried a ${IN_WORDS[how] ?? how} on ${named(cells(act.input))} as ${user}`;
    const witness = [act.invokeIndex, act.completeIndex, ...settings(met.flatMap(({ values }) => values))];
    const missing = lacking(false);
    if (allowed && missing.length > 0) {
      const barred = cells(act.input).filter((cell) =>
        missing.some((access) => !covers(cell, access, false)),
      );
      const lapsed = barred[0] === undefined ? undefined : lapsedPermission(own, act, barred[0], missing);
      const proof = [...new Set([...witness, ...settings([lapsed?.given, lapsed?.taken])])];
      findings.add(
        "forbidden act",
        "authorization: only what is permitted",
        proof,
        () => {
          if (!held(false)) {
            const isTaken = met.some(({ values }) => values.some((setting) => setting?.f === "suspend"));
            const why = isTaken ? `its role had been taken from ${user}` : `${user} did not exist yet`;
            return `${attempt()} and was allowed to, though ${why}.`;
          }
          const lack = `had no permission to ${missing.join(" and ")} ${named(barred)}`;
          return `${attempt()} and was allowed to, though ${user} ${lack} at any time meanwhile.${lapsed === undefined ? "" : ` ${describeLapse(lapsed)}`}`;
        },
        {
          user,
          request: how,
          permissions: missing,
          keys: barred,
          culprit: act.completeIndex,
          against: undefined,
        },
      );
    } else if (!allowed && lacking(true).length === 0)
      findings.add(
        "refused right",
        "authorization: whatever is permitted",
        witness,
        () => {
          return `${attempt()} and was refused, though ${user} had been granted permission to ${needs(act.input).join(" and ")} ${isOne ? "it" : "all of them"} before, and it was not revoked meanwhile.`;
        },
        { user, request: how, culprit: act.completeIndex, against: undefined },
      );
  }
  return findings.verdict("authorization", checked, "acts");
}

/** Of users that were enrolled for certain; the possession of the role comes first. */
function registersByUser(history: History<PermissionsSignature>): ReadonlyMap<string, readonly Register[]> {
  const registers = new Map<string, Register[]>();
  for (const enrolment of history.byFunction("enrol"))
    if (enrolment.type === "ok")
      registers.set(enrolment.input.user, [{ span: undefined, writes: [enrolment] }]);
  const all = (["grant", "revoke", "suspend", "reinstate"] as const).flatMap((f): readonly Setting[] =>
    history.byFunction(f),
  );
  for (const setting of all.sort((a, b) => a.invokeIndex - b.invokeIndex)) {
    const own = registers.get(setting.input.user);
    if (own === undefined || setting.type === "fail") continue;
    const span = "from" in setting.input ? setting.input : undefined;
    let register = own.find((other) => other.span?.from === span?.from && other.span?.to === span?.to);
    if (register === undefined) {
      register = { span, writes: [] };
      own.push(register);
    }
    register.writes.push(setting);
  }
  return registers;
}

/** What an act may have met: settings that it overlaps or follows, but for those replaced before it. */
function possible({ writes }: Register, act: Act): readonly (Setting | undefined)[] {
  const before = writes.filter(({ type, completeIndex }) => type === "ok" && completeIndex < act.invokeIndex);
  const latest = before.reduce((newest, { invokeIndex }) => Math.max(newest, invokeIndex), -1);
  const met: (Setting | undefined)[] = writes.filter(
    ({ type, invokeIndex, completeIndex }) =>
      invokeIndex < act.completeIndex && (type !== "ok" || completeIndex > latest),
  );
  return before.length === 0 ? [undefined, ...met] : met;
}

/** Whether all of the values, or at least one, satisfy a condition. */
function agrees(
  values: readonly (Setting | undefined)[],
  all: boolean,
  condition: (value: Setting | undefined) => boolean,
): boolean {
  return all ? values.every(condition) : values.some(condition);
}

function permits(setting: Setting | undefined, access: "read" | "write"): boolean {
  return setting?.f === "grant" && (setting.input.access === access || setting.input.access === "readwrite");
}

/** A user has its role from its enrolment on. */
function isOn(setting: Setting | undefined): boolean {
  return setting !== undefined && setting.f !== "suspend";
}

function needs({ access }: AccessRequest): readonly ("read" | "write")[] {
  return access === "both" ? ["read", "write"] : [access];
}

function cells({ from, to }: Span): readonly number[] {
  return Array.from({ length: to - from }, (_, i) => from + i);
}

/** A permission that a user once had, and the change that revoked it. */
interface Lapse {
  readonly given: Setting;
  readonly taken: Setting;
}

/** The last that ended before the act. */
function lapsedPermission(
  registers: readonly Register[],
  act: Act,
  key: number,
  accesses: readonly ("read" | "write")[],
): Lapse | undefined {
  let latest: Lapse | undefined;
  for (const { span, writes } of registers) {
    if (span === undefined || key < span.from || key >= span.to) continue;
    const done = writes.filter(({ type, completeIndex }) => type === "ok" && completeIndex < act.invokeIndex);
    const last = done.findLastIndex((setting) => accesses.every((access) => permits(setting, access)));
    const [given, taken] = [done[last], done[last + 1]];
    if (given !== undefined && taken !== undefined && taken.invokeIndex > (latest?.taken.invokeIndex ?? -1))
      latest = { given, taken };
  }
  return latest;
}

function describeLapse({ given, taken }: Lapse): string {
  const by = (setting: Setting) => `the ${setting.f} by ${who(setting)} (event ${setting.invokeIndex})`;
  return `It had had that permission from ${by(given)}, until ${by(taken)} ${taken.f === "grant" ? "replaced it" : "revoked it"}.`;
}

/** "key 3", "keys 3 and 4", "keys 3 to 7". */
function named(keys: readonly number[]): string {
  const [first, last] = [keys[0], keys.at(-1)];
  if (keys.length === 1) return `key ${first}`;
  return `keys ${keys.length === 2 ? keys.join(" and ") : `${first} to ${last}`}`;
}

function settings(values: readonly (Setting | undefined)[]): readonly number[] {
  return values.flatMap((value) => (value === undefined ? [] : [value.invokeIndex, value.completeIndex]));
}
