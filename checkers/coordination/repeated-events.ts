/** The anomaly of a recipe's watch that delivers an event twice. */
import { type Findings, who } from "../findings.ts";
import type { Act } from "./lease-lifetime.ts";

/** A client that follows changes has received one that it already had. */
export function reportRepeated(follow: Act, revision: number, findings: Findings): void {
  findings.add(
    "duplicate event",
    "watch: unique",
    [follow.completeIndex],
    () =>
      `${who(follow)} had followed the changes to revision ${revision}, and then received that revision again.`,
    { revision },
  );
}
