import { expect, it } from "vitest";
import type { Json } from "../../core/history/op.ts";
import { onlyMentioned } from "./mentions.ts";

it.each<[string[], Json[]]>([
  [["job-2"], [{ id: "job-1" }, { id: "job-3", previous: "job-2" }]],
  [
    ["job-2"],
    [{ id: "job-1" }, { id: "job-3", previous: "job-2" }].map((each) => ({ text: JSON.stringify(each) })),
  ],
  [["job-1"], [{ id: "job-1" }, { id: "job-2", previous: "job-1" }]],
  [[], [{ id: "job-1" }, { jobs: [{ id: "job-2" }, { id: "job-3" }] }]],
  [[], [{ "job-1": true, "job-2": true }, "Entry.1.Body=job-3&Entry.2.Body=job-4"]],
  [[], [{ last: "job-2", jobs: ["job-1", "job-2"] }]],
])("finds only mentions of %j in %j", (ids, bodies) => {
  const effects = bodies.map((body) => ({ path: "/", body }));
  expect(onlyMentioned(effects, /job-\d+/g)).toEqual(ids);
});
