/** The settings of a plan that configure servers. Faultline does not start the servers of an attached cluster. */
import type { SystemDefinition } from "../../systems/define.ts";

/** Whether the setting at this path is a planted bug of a built-in system, or an option that its clients do not use. */
export function configuresServers(path: string, { name, tenancy }: SystemDefinition): boolean {
  const [field, option] = path.split(".");
  if (tenancy === undefined) return false;
  return (
    field === "bug" || (field === name && option !== undefined && !tenancy.clientOptions.includes(option))
  );
}
