import { expect, it } from "vitest";
import { renderJUnit } from "./junit.ts";

it("puts every headline of a test where Jenkins and GitLab read it", () => {
  const results = [{ message: "failover is 31% slower" }, { message: "A write was lost", text: "repro it" }];
  const tests = [
    [
      "m",
      [
        { name: "a", element: "failure", results },
        { name: "b", results, output: ["retried"] },
      ],
    ],
  ];
  const xml = renderJUnit({ title: "t", subject: "s", verdict: "invalid", headline: "h", tests });
  expect(xml.match(/<failure.*?<\/failure>|<system-out.*?<\/system-out>/gs)).toEqual([
    '<failure message="failover is 31% slower; A write was lost">failover is 31% slower\n\nA write was lost\nrepro it</failure>',
    "<system-out>failover is 31% slower\nA write was lost\nretried</system-out>",
  ]);
});
