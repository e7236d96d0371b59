/** The mistakes of testdata/missed, each of which takes a particular fault, date or timing. */
import { FIXED, type Mistake } from "./mistake.ts";

interface Hunted extends Mistake {
  readonly seed: number;
  /** A short hunt for false alarms in the fixed form. */
  readonly cleanSearch: string;
}

const LOST = "nothing is lost: wrong final state";
const WRONG = "the reply is right: invariant violation";
const STUCK = "liveness: no recovery";
const after = (f: string): Partial<Hunted> => ({ prelude: { f, value: { id: "first" } } });
const SHORT = "-d 2s --rate 5";

function hunted(
  system: string,
  anomaly: string,
  flags: string,
  { seed = 1, clean = `${flags} --trials 2`, ...more }: Partial<Hunted> & { clean?: string } = {},
): [string, Hunted] {
  const hunt = `hunt --seed ${seed}`;
  return [
    system,
    {
      system,
      fixed: FIXED,
      anomaly,
      ...more,
      seed,
      search: `${hunt} ${flags} --trials 60`,
      cleanSearch: `${hunt} ${clean}`,
    },
  ];
}

/** Their services use neither Redis nor PostgreSQL. */
export const WITHOUT_SERVERS: { readonly [name: string]: Hunted } = Object.fromEntries([
  hunted("quiet-errors", "errors: server error", "-d 2s"),
  hunted("new-address", STUCK, `--faults new-address ${SHORT}`, after("add")),
  hunted("http-error", LOST, `--faults error-reply ${SHORT}`, after("add")),
  hunted("calendar", WRONG, SHORT, { clean: `${SHORT} --trials 3`, prints: ["dropped: "] }),
  hunted("zone", WRONG, SHORT, { prints: ["booked for 2024-05-09"] }),
  hunted("two-readings", WRONG, SHORT, { clean: `${SHORT} --trials 3`, prints: ["refused: a ticket"] }),
  hunted("split", WRONG, `--faults split-reply ${SHORT}`, { seed: 2 }),
  hunted("half-reply", WRONG, `--faults cut-reply ${SHORT}`, after("echo")),
]);

export const WITH_SERVERS: { readonly [name: string]: Hunted } = Object.fromEntries([
  // The fixed worker is never idle for long enough.
  hunted("idle-drop", LOST, "--faults idle-drop", { clean: `${SHORT} --trials 4`, isFaultAvoided: true }),
  hunted("read-only", STUCK, `--faults demote ${SHORT}`, after("add")),
  hunted("redis-error", LOST, `--faults error-reply ${SHORT}`, after("add")),
  hunted("sql-error", LOST, `--faults error-reply ${SHORT}`, after("add")),
  hunted("long-pause", LOST, "--faults long-pause", { clean: "--faults long-pause --trials 1" }),
]);
