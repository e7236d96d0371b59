import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { type Guarantee, problemsOf, unproven } from "./delivery.ts";

const { client } = parseHistory('0 invoke enqueue "job-1"\n0 ok enqueue');

it.each<[number, Guarantee, string[], string | undefined]>([
  [0, "at-least-once", [], "job-1"],
  [0, "at-most-once", [], undefined],
  [1, "at-least-once", [], undefined],
  [1, "exactly-once", [], "job-1"],
  [2, "exactly-once", ["duplicate effect"], undefined],
])(
  "a job with a mention and %i effects of its own, under %s, has the problems %j",
  (own, guarantee, names, id) => {
    const delivered = { effects: Array<string>(own + 1).fill("job-1"), mentioned: ["job-1"] };
    expect(problemsOf(client, delivered, guarantee).map(({ name }) => name)).toEqual(names);
    expect(unproven(client, delivered, guarantee)).toBe(id);
  },
);
