import { once } from "node:events";
import { duplexPair } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, it } from "vitest";
import { splice } from "./splice.ts";

it("passes bytes in both directions", async () => {
  const [[client, near], [far, server]] = [duplexPair(), duplexPair()];
  splice(near, far);
  client.end("request");
  server.end("response");
  expect(await Promise.all([text(server), text(client)])).toEqual(["request", "response"]);
});

it.each([0, 1])("closes the other end if end %d was destroyed before", async (first) => {
  const ends = [duplexPair()[0], duplexPair()[0]];
  ends[first].destroy();
  splice(...ends);
  await once(ends[1 - first], "close");
  expect(ends.map(({ destroyed }) => destroyed)).toEqual([true, true]);
});

it("delivers what a closed end has received", async () => {
  const [[client, near], [far, server]] = [duplexPair(), duplexPair()];
  server.end("refused");
  Object.defineProperty(far, "closed", { value: true });
  splice(near, far);
  expect(String(await once(client, "data"))).toBe("refused");
});
