/** The configurations of a study that cannot run, such as a heartbeat that is longer than the election timeout. */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { UsageError } from "../../../core/usage-error.ts";
import { valuesOf } from "./effect.ts";
import type { Study } from "./study.ts";

export const Skipped = z.array(z.object({ setting: z.string(), reason: z.string() }));
export type Skipped = z.infer<typeof Skipped>;

/**
 * The configurations for which `require` throws UsageError. That error is thrown on if no configuration can run, or if it
 * may be due to a misspelling: the configuration has a setting or a word that no possible configuration has.
 */
export function impossibleIn(study: Study, require: (study: Study) => void): Skipped {
  const errors = new Map<string, UsageError>();
  for (const [setting, paths] of Object.entries(study.settings))
    try {
      require({ ...study, settings: { [setting]: paths } });
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      errors.set(setting, error);
    }
  const possible = Object.keys(study.settings)
    .filter((setting) => !errors.has(setting))
    .map((setting) => valuesOf(study, setting));
  const isKnown = ([path, value]: readonly [string, unknown]): boolean =>
    possible.some((values) =>
      ["number", "boolean"].includes(typeof value)
        ? typeof values.get(path) === typeof value
        : isDeepStrictEqual(values.get(path), value),
    );
  return [...errors].map(([setting, error]) => {
    if (possible.length === 0 || ![...valuesOf(study, setting)].every(isKnown)) throw error;
    return { setting, reason: error.message.replaceAll(`${study.name}, ${setting}: `, "") };
  });
}

export function withoutSkipped(study: Study, skipped: Skipped = []): Study {
  const kept = Object.entries(study.settings).filter(([name]) =>
    skipped.every(({ setting }) => setting !== name),
  );
  return { ...study, settings: Object.fromEntries(kept) };
}

/** Whether a study that was to compare configurations has only one left. Such a study recommends nothing. */
export function isAlone({ settings }: Study, skipped: Skipped = []): boolean {
  return skipped.length > 0 && Object.keys(settings).length === 1;
}
