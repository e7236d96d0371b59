import { expect, it } from "vitest";
import { logs } from "./logs.ts";

const PEERS = "error validating peerURLs {ClusterID:1 Members:[&{ID:2}] RemovedMemberIDs:[]}";

it.each([
  [`${PEERS}: member count is unequal`, true],
  ["cannot fetch cluster info from peer urls: could not retrieve cluster information", true],
  [`${PEERS}: PeerURLs: no match found for existing member`, false],
  ["member 2 has already been bootstrapped", false],
])("a new member that exits with %j is excused: %s", (error, isExpected) => {
  const line = JSON.stringify({ level: "fatal", msg: "discovery failed", error });
  expect((logs.expectedExit as RegExp).test(line)).toBe(isExpected);
});
