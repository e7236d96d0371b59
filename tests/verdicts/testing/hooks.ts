/** The functions that a definition can have, from the catalogue that the compiler keeps complete. */
import { type Group, OF_SERVICE, OF_SYSTEM } from "../../../systems/hooks/catalogue.ts";

function hooksIn(group: Group, prefix: string): [path: string, role: string][] {
  return Object.entries(group).flatMap(([field, entry]): [string, string][] => {
    const path = prefix + (field === "*" ? "own" : field);
    if (entry === "data" || field === "services") return [];
    return typeof entry === "string" ? [[path, entry]] : hooksIn(entry, `${path}.`);
  });
}

/** `own` stands for a name that the user chooses. A service adds only the functions that a system lacks. */
export const HOOKS: readonly [path: string, role: string][] = [
  ...hooksIn(OF_SYSTEM, ""),
  ...hooksIn(OF_SERVICE, "services.db.").filter(([path]) => !((path.split(".")[2] ?? "") in OF_SYSTEM)),
];
