/** The fencing tokens of a lock and the terms of an election must grow from one tenure to the next. */
import { type Findings, who } from "../findings.ts";
import { visitPrecedents } from "../precedence.ts";
import { byCompletion, isCertain, type Tenure } from "./lease-lifetime.ts";

/** How a checker names tokens that do not grow, and what they are tokens of. */
interface TokenNames {
  readonly name: string;
  readonly guarantee: string;
  readonly resource: string;
}

export const FENCES: TokenNames = {
  name: "fencing token went back",
  guarantee: "fencing tokens grow",
  resource: "lock",
};
export const TERMS: TokenNames = {
  name: "term went back",
  guarantee: "election: terms grow",
  resource: "leadership",
};

/** Tokens must grow from a tenure to any tenure that was requested after the first had been granted. */
export function checkTokens(tenures: readonly Tenure[], findings: Findings, names: TokenNames): void {
  visitPrecedents(
    tenures.map((tenure) => ({ ...tenure.begun, tenure })),
    ({ tenure }) => tenure.token,
    ({ tenure: later }, { tenure: earlier }) => {
      if (later.token <= earlier.token) reportToken(earlier, later, findings, names);
    },
  );
}

/**
 * Tokens must also grow for a client that has waited in line, and no token is given twice. A tenure that is sure to last
 * until its response arrives follows every tenure whose response arrived before, provided that no two tenures overlap.
 * So a checker calls this function only if it has found nothing else.
 */
export function checkSuccession(tenures: readonly Tenure[], findings: Findings, names: TokenNames): void {
  const byToken = new Map<number, Tenure>();
  let highest: Tenure | undefined;
  for (const tenure of tenures.toSorted(byCompletion)) {
    const { token } = tenure;
    const earlier = isCertain(tenure) ? highest : byToken.get(token);
    if (earlier !== undefined && token <= earlier.token) reportToken(earlier, tenure, findings, names);
    if (highest === undefined || token > highest.token) highest = tenure;
    byToken.set(token, tenure);
  }
}

function reportToken(earlier: Tenure, later: Tenure, findings: Findings, names: TokenNames): void {
  findings.add(
    names.name,
    names.guarantee,
    [earlier.begun.completeIndex, later.begun.invokeIndex, later.begun.completeIndex],
    () =>
      `${who(earlier.begun)} was given the ${names.resource} with token ${earlier.token}, then ${who(later.begun)} with token ${later.token}, which is not greater.`,
    { token: later.token, earlierToken: earlier.token },
  );
}
