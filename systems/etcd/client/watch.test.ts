import { EventEmitter } from "node:events";
import { expect, it } from "vitest";
import { WatchStream } from "./watch.ts";

it("gives a watch no progress notification that has overtaken its creation", () => {
  const [stream, call, kinds] = [new WatchStream(), Object.assign(new EventEmitter(), { write() {} }), []];
  stream.attach(call);
  stream.add({ key: "k" }, { response: ({ kind }) => kinds.push(kind) });
  const progress = { watchId: -1n, events: [] };
  for (const message of [progress, { watchId: 0n, created: true, events: [] }, progress])
    call.emit("data", message);
  expect(kinds).toEqual(["created", "progress"]);
});
