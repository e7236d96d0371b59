/** Whether a server has granted longer leases than a study's configuration asked for. */
import type { History } from "../../../../core/history/history.ts";
import type { Plan } from "../../../../core/plan.ts";
import { GRANTING } from "../../../metrics/leases.ts";

/** The TTL in seconds that the server granted instead of a shorter one. It is left out if the plan chooses no TTL. */
export function raisedTtlIn({ client }: History, { workloadOptions }: Plan): { readonly raisedTtl?: number } {
  const { ttl, minTtl, maxTtl } = workloadOptions;
  if ((ttl ?? minTtl ?? maxTtl) === undefined) return {};
  const raised = client.find(
    ({ f, input, output }) => GRANTING.includes(f) && Object(output).ttl > (Object(input).ttl ?? ttl),
  );
  return raised === undefined ? {} : { raisedTtl: Object(raised.output).ttl };
}
