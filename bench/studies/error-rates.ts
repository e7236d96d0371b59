/**
 * How often studies, nights and `suite --against` give a wrong answer on skewed figures, and how often they find a real
 * slowdown. Each rate comes from EXPERIMENTS synthetic experiments (default: 1,000). DECIDER selects one of the commands.
 *
 *   npm run bench -- error-rates [EXPERIMENTS [DECIDER]]
 */
import {
  DECIDERS,
  KINDS,
  questionsFor,
  REPEATED_LOOKS,
  shareOf,
} from "../../src/against/testing/error-rates.ts";

const [times = "1000", only] = process.argv.slice(2);
const line = (first: string, cells: readonly string[]): string =>
  `${first.padEnd(28)}${cells.map((cell, i) => cell.padStart((Object.keys(KINDS)[i]?.length ?? 0) + 2)).join("")}`;

for (const [name, decide] of Object.entries({ ...DECIDERS, ...REPEATED_LOOKS }).filter(
  ([name]) => name === (only ?? name),
)) {
  console.log(line(name, Object.keys(KINDS)));
  for (const [title, question] of questionsFor(name)) {
    const [least, most] = question.required;
    const cells: string[] = [];
    for (const kind of Object.values(KINDS)) {
      const share = await shareOf(decide, question, kind, Number(times));
      if (share < least || share > most) process.exitCode = 1;
      cells.push(`${(100 * share).toFixed(1)}%`);
    }
    console.log(line(`  ${title}`, cells));
  }
}
