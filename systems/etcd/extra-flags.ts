/** What the arguments in the option `flags` mean. They come last on etcd's command line, so they prevail. */
import { UNSYNCED_WRITES, type Weakening } from "../../core/plan/option-marks.ts";
import type { Settings } from "./exclusive.ts";
import { flagsOf, GRADUATED } from "./flags.ts";
import type { EtcdServiceOptions } from "./options.ts";

/** The last value of each flag and feature gate, by its name without dashes and `experimental-`. */
function settingsIn(
  words: readonly string[],
): Map<string, { readonly value: string; readonly text: string }> {
  const entries = words.flatMap((word, i) => {
    const [, name, attached] = /^--?(?:experimental-)?([a-z][\w-]*)(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined) return [];
    const detached =
      attached === undefined && /^(?!--?[a-z])/.test(words[i + 1] ?? "-x") ? words[i + 1] : undefined;
    const value = attached ?? detached ?? "true";
    const text = detached === undefined ? word : `${word} ${detached}`;
    const pairs =
      name === "feature-gates" ? value.split(",").map((gate) => gate.split("=")) : [[name, value]];
    return pairs.map(([name = "", value = ""]) => [name, { value, text }] as const);
  });
  return new Map(entries);
}

export function settingsOfFlags(flags: readonly string[]): Settings {
  return Object.fromEntries([...settingsIn(flags)].map(([name, { value }]) => [name, value]));
}

/** Go has several spellings of a boolean. */
function isOn(flags: readonly string[], name: string): boolean | undefined {
  const value = settingsIn(flags).get(name)?.value;
  return value === undefined ? undefined : /^(1|t|true)$/i.test(value);
}

export function weakeningsOfFlags(flags: readonly string[]): Weakening[] {
  const lostQuorum = { guarantee: "liveness", risk: "a change of members may leave no quorum" };
  return [
    ...(isOn(flags, "unsafe-no-fsync") ? [UNSYNCED_WRITES] : []),
    ...(isOn(flags, "strict-reconfig-check") === false ? [lostQuorum] : []),
  ];
}

export function checkpointsLeases(option: boolean | undefined, flags: readonly string[]): boolean {
  return isOn(flags, "enable-lease-checkpoint") ?? isOn(flags, "LeaseCheckpoint") ?? option === true;
}

/** The argument that gives another value to a flag for which `option` stands, in any version of etcd. */
export function overridingFlag(
  flags: readonly string[],
  option: string,
  options: unknown,
): string | undefined {
  const alone = { [option]: Object(options)[option] } as EtcdServiceOptions;
  const own = settingsIn([...flagsOf(alone, undefined), ...flagsOf(alone, GRADUATED)]);
  const [, flag] =
    [...settingsIn(flags)].find(([name, { value }]) => (own.get(name)?.value ?? value) !== value) ?? [];
  return flag?.text;
}
