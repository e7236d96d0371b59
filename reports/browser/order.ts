/** The order of the values in a column. */

const SECONDS: { readonly [unit: string]: number } = { µs: 1e-6, ms: 1e-3, s: 1, min: 60, h: 3600 };
/** A number at the start of a text, as in "1,200", "-0.5", "12%", "3 of 20" and "850 ms". A date or a hash is none. */
const FIGURE = /^([+-]?\d[\d,]*(?:\.\d+)?(?:e[+-]\d+)?) ?(µs|ms|s|min|h)?(?:$|[\s%×/])/;

/** Returns the indexes of the sorted values. In both directions, figures come before texts, and missing values come last. */
export function orderOf(values: readonly string[], isDescending: boolean): number[] {
  const keys = values.map((value, index) => {
    const text = value.trim().replace(/^−/, "-");
    const [, digits, unit = "s"] = FIGURE.exec(text) ?? [];
    const figure = Number(digits?.replaceAll(",", "") ?? 0) * (SECONDS[unit] as number);
    // With padded numbers, n2 comes before n10.
    const name = text.toLowerCase().replace(/\d+/g, (number) => number.padStart(20, "0"));
    return { index, name, figure, rank: digits ? 0 : /^[-–]?$/.test(text) ? 2 : 1 };
  });
  const sign = isDescending ? -1 : 1;
  keys.sort(
    (a, b) =>
      a.rank - b.rank || sign * (a.figure - b.figure || Number(a.name > b.name) - Number(a.name < b.name)),
  );
  return keys.map(({ index }) => index);
}
