import { expect, it, vi } from "vitest";
import type { End } from "../stream.ts";
import { Flow } from "./flow.ts";

it.each([
  ["a write of its own", 100, 100],
  ["a packet with an earlier message", 104, 100],
  ["the third packet of a write", 3_100, 3_020],
  ["an earlier write", 90, 90],
])("a message that begins in %s is lost, held or cut off with that", (_, start, at) => {
  const flow = Object.assign(new Flow({ out: {} } as End), { written: 100, start });
  const add = vi.spyOn(flow.gate, "add");
  const message = flow.message("");
  for (const act of [message.lose, message.hold, () => message.cut(0), () => message.cut(1)]) act();
  expect(add.mock.calls.map(([mark]) => mark.at)).toEqual([at, at, at, start + 1]);
});
