/** What a reader calls the kinds of script with which a store is explored. The keys are stored, so they never change. */
export const SCRIPT_WORDS = {
  "no fault": ["run without faults", "runs without faults"],
  failover: ["failover test", "failover tests"],
  "one round": ["simple outage", "simple outages"],
  request: ["admin request", "admin requests"],
  election: ["fault during an election", "faults during elections"],
  "crash point": ["crash point", "crash points"],
  "stall point": ["thread pause", "thread pauses"],
  long: ["long series of writes", "long series of writes"],
  recovery: ["node recovery", "node recoveries"],
  drawn: ["random fault sequence", "random fault sequences"],
  aimed: ["fault at a rare moment", "faults at rare moments"],
} as const;

const WORDS = new Map<string, readonly [one: string, several: string]>(Object.entries(SCRIPT_WORDS));

/** The name of a kind of case, for so many of them. The cases of a service, such as "race", keep their names. */
export function nameOfCases(kind: string, count: number): string {
  return WORDS.get(kind)?.[count === 1 ? 0 : 1] ?? kind;
}
