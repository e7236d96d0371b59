/** The result of a study. It keeps the ratings that its own release gave. */
import { type Fields, renamed, within } from "./fields.ts";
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

/**
 * The figures of a run get the name that they have everywhere. A figure that a study no longer has becomes a remark, and
 * what only the former statistics used is dropped.
 */
export function studyFrom2(stored: Fields): Fields {
  const { goal, limits = {} } = stored.study ?? {};
  const load = ({ misdirected: _, ...each }: Fields): Fields => each;
  const rated = ({ pareto: _, missedShare: _1, upperBounds: _2, ...each }: Fields): Fields => ({
    ...within(each, {
      readings: (reading) =>
        within(renamed(reading, "samples", "figures"), { load, outages: ({ isShared: _, ...own }) => own }),
      comparison: ({ verdict }) => ({ verdict }),
      load,
      outages: outagesFrom2,
    }),
    ...(each.keepsLimits === undefined && openLimitsIn(each.figures ?? {}, limits)),
  });
  // The comparisons with a baseline were stored only as the words of the answer.
  const hadBaseline = goal === undefined && Object.keys(limits).length === 0 && stored.rated?.length > 1;
  const remarks = [
    ...(hadBaseline ? [`The stored answer is: ${stored.answer}`] : []),
    ...[stored.rated ?? []]
      .flat()
      .flatMap((each: Fields) => remarksOn(each, `With ${each.setting} on ${each.network}`)),
    ...[stored.confirmation?.rated ?? []]
      .flat()
      .flatMap((each: Fields) => remarksOn(each, `With ${each.setting} on real nodes`)),
  ];
  return {
    ...within(stored, { rated, confirmation: (confirmation) => within(confirmation, { rated }) }),
    ...(remarks.length > 0 && { remarks: [...(stored.remarks ?? []), ...remarks] }),
  };
}

/** An outage that no request showed, or that was listed under another fault, may have had any length. */
function outagesFrom2({ interruptions: _, unobserved, isShared, ...each }: Fields): Fields {
  return { ...each, ...((unobserved > 0 || isShared) && { isLowerBound: true, isTypicalLowerBound: true }) };
}

function remarksOn({ upperBounds = {}, load, outages = [] }: Fields, opening: string): string[] {
  const rounded = (value: number): number => Number(value.toPrecision(3));
  return [
    ...Object.keys(upperBounds).map((metric) => `${metric} was at most ${rounded(upperBounds[metric])}`),
    ...(load?.misdirected > 0
      ? [`${rounded(100 * load.misdirected)}% of the requests went to a node that was down`]
      : []),
    ...outages.flatMap(({ fault, injections, interruptions, unobserved }: Fields) =>
      interruptions < injections
        ? `${fault} showed an outage in ${interruptions} of ${injections} cases${unobserved > 0 ? `, and gave no data in ${unobserved}` : ""}`
        : [],
    ),
  ].map((clause) => `${opening}, ${clause}.`);
}

/** A limit was open if it lay within the figure's interval. A figure of 0 was rated "none seen" instead. JSON has null for no end. */
function openLimitsIn(figures: Fields, limits: Fields): Fields {
  const openLimits = Object.keys(limits).filter((metric) => {
    const { value = 0, low, high } = figures[metric] ?? {};
    return value !== 0 && (low ?? -Infinity) <= limits[metric] && limits[metric] < (high ?? Infinity);
  });
  return openLimits.length > 0 ? { openLimits } : {};
}

function readingFrom1(reading: Fields): Fields {
  const samples = (all: Fields): Fields => mapValues(all, sampleFrom1);
  const duringFaults = (parts: Fields): Fields => mapValues(parts, (part) => within(part, { samples }));
  return within(reading, { faults: faultCountFrom1, samples, duringFaults });
}

function mapValues(all: Fields, change: (value: Fields) => Fields): Fields {
  return Object.fromEntries(Object.entries(all).map(([name, value]) => [name, change(value)]));
}

/** A run's value could be a range. Its lower end stays, and a remark has the other end. */
function sampleFrom1({ value, exposure, isLowerBound }: Fields): Fields {
  return { value, ...(exposure !== undefined && { exposure }), ...(isLowerBound && { isUnfinished: true }) };
}

/** A configuration was "bad" if it exceeded a limit or had an invalid run, and "doubtful" if that was open. */
function limitsByStanding({ standing, readings = [] }: Fields): Fields {
  const isValid = readings.every(({ validity }: Fields) => validity === "valid");
  return standing === "doubtful" || !isValid ? {} : { keepsLimits: standing !== "bad" };
}
