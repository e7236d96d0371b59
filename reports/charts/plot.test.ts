import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { dots, latencyAxis, line, linearAxis, timeAxis } from "./plot.ts";

const axes = { x: timeAxis(10e9), y: linearAxis(100, "") };
const pathOf = ({ text }) => / d="(.*?)"/.exec(text)[1];
const labels = ({ ticks, label }) => ticks.map(label).join(", ");

it("labels axes with round numbers that cover the data", () => {
  expect(labels(timeAxis(43e9))).toBe("0 s, 10 s, 20 s, 30 s, 40 s");
  expect(labels(timeAxis(0.4e9))).toBe("0 s, 0.1 s, 0.2 s, 0.3 s, 0.4 s");
  expect(labels(linearAxis(66, "/s"))).toBe("0/s, 20/s, 40/s, 60/s, 80/s");
  expect(labels(latencyAxis(0.3, 5_000))).toBe("0.1 ms, 1 ms, 10 ms, 100 ms, 1 s, 10 s");
  expect(labels(latencyAxis(10, 10))).toBe("10 ms, 100 ms");
});

it("puts a dot where each point is, and joins those that touch", () => {
  expect(
    pathOf(
      dots(
        axes,
        [
          [1, 50],
          [1, 50],
          [10, 0],
          [5, 100],
          [5, 99.5],
        ],
        "",
      ),
    ),
  ).toBe("M100 100v0M1000 200v0M500 0v1");
});

it("draws 20,000 points in bounded room, and keeps a single outlier", () => {
  const random = seededRandom(1);
  const cloud = Array.from({ length: 20_000 }, () => [10 * random.next(), 50 * random.next() ** 4]);
  const path = pathOf(dots(axes, [...cloud, [6, 100]], ""));
  expect(path.length).toBeLessThan(16_000);
  const high = [...path.matchAll(/M(\d+) (\d+)/g)].filter(([, , top]) => Number(top) < 90);
  expect(high).toHaveLength(1);
  expect(Math.abs(high[0][1] - 600)).toBeLessThan(5);
});

it("interrupts a line where it has no value", () => {
  expect(pathOf(line(axes, [[0, 0], [1, 0], [1, 50], undefined, [2, 50], [3, 100]], ""))).toBe(
    "M0 200H100V100M200 100L300 0",
  );
});
