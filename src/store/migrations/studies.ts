/** The result of a study. It keeps the ratings that its own release gave. */
import { type Fields, within } from "./fields.ts";
import { FIRST_METHODS } from "./methods.ts";
import { faultCountFrom1, withScope } from "./scopes.ts";

/** The margin that a simulated study gets if it names none, in percent. */
const DEFAULT_MARGIN = 10;

export function studyFrom1(stored: Fields): Fields {
  const { margin, limits = {} } = stored.study ?? {};
  // Release 0.8 began to store `keepsLimits`, and `times` with it.
  const lacksKeepsLimits = !("times" in stored || "methods" in stored) && Object.keys(limits).length > 0;
  const rated = (each: Fields): Fields => ({
    ...(lacksKeepsLimits && limitsByStanding(each)),
    ...within(each, { readings: readingFrom1 }),
    // Release 0.1.0 had no margin, and gave this standing to whatever it could not tell from the best.
    ...(margin === undefined && each.standing === "as good" && { standing: "undecided" }),
  });
  return within(withScope({ methods: { ...FIRST_METHODS, failover: 2, outage: 2 }, ...stored }), {
    study: (study) => ({ margin: DEFAULT_MARGIN, ...study }),
    rated,
    confirmation: (confirmation) => within(confirmation, { rated }),
  });
}

function readingFrom1(reading: Fields): Fields {
  const samples = (all: Fields): Fields => mapValues(all, sampleFrom1);
  const duringFaults = (parts: Fields): Fields => mapValues(parts, (part) => within(part, { samples }));
  return within(reading, { faults: faultCountFrom1, samples, duringFaults });
}

function mapValues(all: Fields, change: (value: Fields) => Fields): Fields {
  return Object.fromEntries(Object.entries(all).map(([name, value]) => [name, change(value)]));
}

/** A run's value could be a range. Its lower end stays, and the configuration's `upperBounds` keep the other end. */
function sampleFrom1({ value, exposure, isLowerBound }: Fields): Fields {
  return { value, ...(exposure !== undefined && { exposure }), ...(isLowerBound && { isUnfinished: true }) };
}

/** A configuration was "bad" if it exceeded a limit or had an invalid run, and "doubtful" if that was open. */
function limitsByStanding({ standing, readings = [] }: Fields): Fields {
  const isValid = readings.every(({ validity }: Fields) => validity === "valid");
  return standing === "doubtful" || !isValid ? {} : { keepsLimits: standing !== "bad" };
}
