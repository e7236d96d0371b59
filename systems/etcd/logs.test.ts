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

it.each([
  [
    "snapshot-restored",
    ["applying snapshot", "restoring mvcc store", "restored mvcc store", "applied snapshot"],
  ],
  ["snapshot-sent", ["sending merged snapshot", "sending database snapshot", "sent merged snapshot"]],
  ["snapshot-received", ["saved database snapshot to disk", "received and saved database snapshot"]],
  ["auth-changed", ["deleted a user", "deleted a simple token", "created a new WAL segment"]],
  ["defragmentation-begun", ["starting defragment", "defragmenting"]],
  ["defragmentation-finished", ["finished defragmenting directory", "finished defragment"]],
])("the lines of one %s give one event", (event, messages) => {
  expect(messages.filter((msg) => logs.events[event].test(JSON.stringify({ msg })))).toHaveLength(1);
});
