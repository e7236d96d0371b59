import { expect, it } from "vitest";
import { OwnActions } from "./own-actions.ts";

it.each([
  ["start end", "start kill kill stop", undefined],
  ["start end start end", "start kill start kill", undefined],
  ["start pause end refused start", "start pause kill start", undefined],
  ["start unfrozen", "start pause", undefined],
  ["start unfrozen", "start pause pause", 2],
  ["start unpaused", "start pause", 1],
  ["start", "start kill", 1],
  ["start", "start stop", 1],
  ["start end", "start restart", 1],
  ["start pause", "start pause pause", 2],
  ["start end start", "start kill start kill", 3],
  ["start start end", "start kill start kill", 1],
  ["start end", "start kill start", 2],
  ["start end refused", "start kill start", 2],
])("after the requests '%s', the first foreign event of '%s' is %s", async (requests, events, foreign) => {
  const own = new OwnActions();
  for (const request of requests.split(" "))
    if (request === "refused") await own.start(() => Promise.reject(new Error())).catch(() => {});
    else if (request.startsWith("un"))
      await own
        .pause(
          () => Promise.reject(new Error()),
          () => request === "unfrozen",
        )
        .catch(() => {});
    else await own[request](async () => {});
  expect(own.isReported).toBe(false);
  const claims = events.split(" ").map((action) => own.claim(action));
  expect([claims.indexOf(false), own.isReported]).toEqual([foreign ?? -1, true]);
});
