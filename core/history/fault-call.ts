/**
 * A call of the nemesis as fields. Histories and scripts store it as one word, `start-partition` or `heal-partition`,
 * as Jepsen's do; only this file takes that apart.
 */
export interface FaultCall {
  /** "start", "heal", or a verb of the fault's own. */
  readonly verb: string;
  /** The fault's name; of a heal also "core" or "all". Empty if the call names none. */
  readonly fault: string;
}

export function faultCall(f: string): FaultCall {
  const dash = f.indexOf("-");
  return dash < 0 ? { verb: f, fault: "" } : { verb: f.slice(0, dash), fault: f.slice(dash + 1) };
}
