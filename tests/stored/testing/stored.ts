/** The names of what releases stored in testdata/. */

/** In the store of 0.1.0. */
export const VALID = "register/2025-01-31-040000-seed7";
export const INVALID = "kv/2025-01-31-020001-seed0";
export const NIGHT = "suites/nightly/2025-01-31-020000";
/** What the failing runs of both releases 0.1.0 show. */
export const ANOMALY = "revision without a write";

/** In the store of `0.3.0/tuned`. */
export const TUNING = "tunings/ticks/2026-12-29-034543";

/** What each release left of exploring `projects/till`. The ids are those of the race and of the retry. */
export const EXPLORED = [
  {
    release: "0.3.0",
    run: "store/payments/2026-12-29-034530-seed0",
    summary: "store/explorations/till/2026-12-29-034524/summary.json",
    ids: ["F-855f81", "F-99fe20"],
  },
  {
    release: "0.4.0",
    run: "store/payments/2026-12-30-104006-seed0",
    summary: "store/explorations/till/2026-12-30-103955/summary.json",
    ids: ["F-6b7009", "F-b4c5fd"],
  },
] as const;

/** In `projects/kiosk` of 0.4.0: the finding that has regressed, the accepted one, and the last night of the main series. */
export const KIOSK = {
  label: "F-b6475f",
  debt: "F-64e116",
  night: "suites/nightly/2026-12-30-103938",
} as const;

/** In `projects/kv` of 0.5.0. */
export const KV = {
  finding: "F-9391bf",
  run: "store/register/2026-12-31-124224-seed119200201",
  exploration: "explorations/kv/2026-12-31-124214",
  night: "suites/regressions/2026-12-31-124229",
} as const;

/** In `projects/kv` of 0.6.0: a hunt whose second drawn script failed. */
export const DRAWN = {
  finding: "F-4a8f9c",
  run: "store/register/2027-01-01-140616-seed567493834",
  hunt: "hunts/kv/2027-01-01-140601",
} as const;

/** In `projects/scripts` of 0.6.0: the runs of two scripts with expected results. */
export const EXPECTED = {
  met: "store/register/2027-01-01-140632-seed1",
  unmet: "store/register/2027-01-01-140635-seed2",
} as const;

/** In `projects/dense` of 0.8.0: a hunt whose first dense run failed. */
export const DENSE = {
  finding: "F-25b3b0",
  run: "store/register/2027-01-03-094246-seed364915858",
  hunt: "hunts/diary/2027-01-03-094244",
} as const;

/** In `projects/large` of 0.8.0: a run with large values, initial data and limited resources. */
export const LARGE = "store/register/2027-01-03-094320-seed1";

/** In `projects/real` of 0.8.0: a failure on processes, its shrunk run in the simulator, and the real run that confirmed it. */
export const CROSS_CHECKED = {
  original: "counter/2027-01-03-094323-seed1",
  simulated: "counter/2027-01-03-094341-seed1",
  confirmed: "counter/2027-01-03-094344-seed3",
} as const;
