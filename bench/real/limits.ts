/**
 * What a link and a processor deliver under the faults `bandwidth` and `cpu-slow`, beside their limits.
 *
 *     npm run bench -- limits [BACKEND] [SECONDS]
 */
import { BANDWIDTH, CPU_SHARE } from "../../core/plan/quantities.ts";
import { type Measurement, measure } from "../../nemesis/testing/limited-store.ts";

const [place = "simulated", time = "10"] = process.argv.slice(2);
const seconds = Number(time);
const links = ["256kbit/s", "1Mbit/s", "10Mbit/s", "50Mbit/s"];
// A busy loop never ends in the simulator, where code takes no time.
const shares = place === "docker" ? ["0.5%", "5%"] : [];
const wanted = [
  ...links.map((limit): Measurement => ({ fault: "bandwidth", limit, seconds })),
  ...shares.map((limit): Measurement => ({ fault: "cpu-slow", limit, seconds })),
];
const results = await measure(place, wanted);
console.table(
  wanted.map(({ fault, limit }, i) => {
    const most = (fault === "bandwidth" ? BANDWIDTH : CPU_SHARE).amountOf(limit);
    return {
      fault,
      limit,
      "% of the limit": Math.round((100 * Number(results[i]?.got)) / Number(most)),
      hits: results[i]?.hits,
      omitted: results[i]?.omitted.join(),
    };
  }),
);
