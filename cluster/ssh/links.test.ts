import { expect, it } from "vitest";
import { RemoteLinks } from "./links.ts";

const hosts = [1, 2].map(() => ({ channel: { call: async () => 0 } }));

it.each([
  [["n1", "n2"], [3], true],
  [["n1", "n3"], [3], false],
  [["n1", "n2"], undefined, false],
])("notes if several hosts count the replies of %j for nth %j: %s", async (senders, nth, isSplit) => {
  const links = new RemoteLinks((node) => hosts[Number(node[1]) % 2]);
  const pairs = senders.map((node) => [node, "n4"]);
  await links.inject(pairs, { aim: { at: "reply", nth } });
  expect(links.hasSplitCount).toBe(isSplit);
});
