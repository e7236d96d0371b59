/** Where a system is defined. That identifies a system of the project when it has got another name. */
import { relative } from "node:path";
import { slashed } from "../../../cluster/files.ts";
import type { Project } from "../../project/config.ts";
import { builtins } from "../../registry.ts";
import type { FindingRecord } from "../records.ts";

/** The file that defines the system, relative to the working directory. Undefined for a built-in system. */
export function definitionOf(system: string, { systemFiles, configFile }: Project): string | undefined {
  const file = systemFiles?.[system] ?? configFile;
  const isBuiltIn = builtins.systems.some(({ name }) => name === system);
  return file === undefined || isBuiltIn ? undefined : slashed(relative(".", file));
}

/**
 * If the project no longer has the record's system, the record goes to the `heir`, or else to the only system that the same
 * file defines now.
 */
export function underPresentName(record: FindingRecord, project: Project, heir?: string): FindingRecord {
  const { system: former, definedIn } = record;
  if (project.systems.some(({ name }) => name === former)) return record;
  const beside = project.systems.filter(({ name }) => definedIn && definitionOf(name, project) === definedIn);
  const system = heir ?? (beside.length === 1 ? beside[0]?.name : undefined);
  if (system === undefined) return record;
  const renamed = (setting: string): string =>
    setting.startsWith(`${former}.`) ? system + setting.slice(former.length) : setting;
  const patterns = record.patterns.map((each) => ({ ...each, settings: each.settings.map(renamed) }));
  return { ...record, system, patterns };
}
