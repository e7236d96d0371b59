import { expect, it } from "vitest";
import { Branches } from "./branches.ts";

const blocks = Array.from({ length: 10 }, (_, line) => ({ file: "store.js", line }));
const site = { file: "http.js", line: 1, text: "" };

/** Each callback enters lines and sends replies. Returns the line that each reply gets, and those that were reached. */
function played(...callbacks) {
  const [branches, guest, records, reached] = [new Branches(), {}, [], []];
  const [counts, first] = branches.watch(guest, blocks, [new Uint32Array(10), (line) => reached.push(line)]);
  for (const steps of callbacks) {
    branches.begin(guest);
    for (const step of steps)
      if (step === "reply") {
        records.push({ to: "clients", site });
        branches.sent(branches.pathOf(guest), records.at(-1));
      } else if (counts[step]++ === 0) first(step);
  }
  branches.attribute();
  return { lines: records.map((each) => each.site.after?.line), reached };
}

it("names the last of the rarest branches before a reply, and none that all replies share", () => {
  expect(played([1, 2, 3, 3, 8, 9, "reply", 5], [1, 4, 8, 9, "reply"], [6], [1, 9, "reply"])).toEqual({
    lines: [3, 4, undefined],
    reached: [1, 2, 3, 8, 9, 5, 4, 6],
  });
});

it("names none if one callback has replied twice", () => {
  expect(played([2, 3, 9, "reply", "reply"], [4, 9, "reply"]).lines).toEqual([undefined, undefined, 4]);
});
