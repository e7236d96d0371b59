/** Linux programs repeat only with the same code, on the same model of processor. */
import { basename } from "node:path";
import type { Platform } from "../../core/result.ts";
import { RunResultFields } from "../../core/result.ts";

export const StoredPlatform = RunResultFields.shape.platform.unwrap();

const SHOWN = 3;

/** A sentence if a stored run had another platform than its replay. */
export function otherPlatformNote(stored: unknown, now: Platform | undefined): string | undefined {
  const was = StoredPlatform.safeParse(stored).data;
  if (was === undefined || now === undefined) return undefined;
  const changed = changedFiles(was, now);
  const more = changed.length > SHOWN ? ` and ${changed.length - SHOWN} more files` : "";
  const others = [
    ...(changed.length > 0 ? [`another version of ${changed.slice(0, SHOWN).join(", ")}${more}`] : []),
    ...(was.processor === now.processor
      ? []
      : [`another processor: ${was.processor}, and not ${now.processor}`]),
  ];
  return others.length === 0 ? undefined : `The stored run had ${others.join(", and ")}.`;
}

/** By name, since a project may have moved. A replay that diverges may start other programs, which is no change. */
function changedFiles(was: Platform, now: Platform): string[] {
  const named = ({ files }: Platform) =>
    Object.entries(files).map(([file, digest]) => ({
      file,
      name: basename(file).replace(/(?<=\.so)[\d.]+$/, ""),
      digest,
    }));
  const present = named(now);
  const changed = named(was).flatMap(({ file, name, digest }) => {
    const namesakes = present.filter((each) => each.name === name);
    const [other] = namesakes;
    if (other === undefined || namesakes.some((each) => each.digest === digest)) return [];
    const where = other.file === file ? "the file now has" : `this run has ${other.file} with`;
    return [[name, `${name} (${file} with the hash ${digest}; ${where} the hash ${other.digest})`] as const];
  });
  return [...new Map(changed).values()];
}
