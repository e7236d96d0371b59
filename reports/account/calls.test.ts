import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { sceneOf } from "../explain/scene.ts";
import { exchange } from "../testdata/calls.ts";
import { callsOf, ownerOf } from "./calls.ts";

it("does not give a read the request of another client, whose response came after the read had ended", () => {
  const history = parseHistory(`10ms 0@n1 invoke read
    20ms 0@n1 ok read 1`);
  const messages = [
    ...exchange("clients", "n1", 10, "GET /kv", "200", 20),
    ...exchange("clients", "n1", 12, "GET /status", "200", 30),
  ];
  const run = { history, trace: [], messages, result: undefined };
  expect(callsOf(run, sceneOf(run)).map((call) => ownerOf(call)?.f)).toEqual(["read", undefined]);
});
