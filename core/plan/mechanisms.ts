/**
 * The mechanism through which a system's option takes effect, as snapshots do for the interval between snapshots. An
 * option declares its mechanism, so that a study can tell whether its runs have tested the option at all.
 */
import { z } from "zod";

export const MECHANISM_NAMES = [
  "timers",
  "elections",
  "campaigns",
  "snapshots",
  "snapshot transfers",
  "log segments",
  "compactions",
  "automatic compactions",
  "quota",
  "refused proposals",
  "full watch responses",
  "progress notifications",
  "slow watchers",
  "inherited leases",
  "periodic work",
  "unknown",
] as const;
export type MechanismName = (typeof MECHANISM_NAMES)[number];

/** An option such as a list of flags has other mechanisms with each value. */
type Declared = MechanismName | ((value: never) => readonly MechanismName[]);

const declared = z.registry<{ readonly mechanism: Declared }>();

/** Marks an option that has no effect unless this mechanism runs. */
export function through<S extends z.ZodType>(
  mechanism: MechanismName | ((value: z.output<S>) => readonly MechanismName[]),
  option: S,
): S {
  declared.add(option as z.ZodType, { mechanism });
  return option;
}

export interface OptionMechanism {
  readonly option: string;
  readonly value: unknown;
  readonly mechanism: MechanismName;
}

/** The mechanisms that the options of a system declare, for these parsed `values`. */
export function mechanismsOf(options: z.ZodType | undefined, values: unknown): OptionMechanism[] {
  return Object.entries(options instanceof z.ZodObject ? options.shape : {}).flatMap(([option, schema]) => {
    const [own, value] = [
      declared.get(schema as z.ZodType)?.mechanism as Declared | undefined,
      Object(values)[option],
    ];
    const names = typeof own === "function" ? own(value as never) : own === undefined ? [] : [own];
    return names.map((mechanism) => ({ option, value, mechanism }));
  });
}
