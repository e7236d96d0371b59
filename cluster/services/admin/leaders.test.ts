import { expect, it } from "vitest";
import { LeaderSearch } from "./leaders.ts";

const typo = () => Promise.reject(new TypeError("info is undefined"));
const aimed = { nodes: 3, faults: [], faultSchedule: [{ target: "db:leaders" }] };

it("puts the newest term first, and takes no answer for no claim", async () => {
  const claims = { n1: 1, n2: false, n4: 2 };
  const ask = async (node) => claims[node] ?? typo();
  expect(await new LeaderSearch().among(["n1", "n2", "n3", "n4"], ask)).toEqual(["n4", "n1"]);
});

it("blames a defect, and misses the leader, only until one is found", async () => {
  const search = new LeaderSearch();
  await search.among(["n1"], typo);
  expect(search.verdicts()).toMatchObject([
    { validity: "unknown", reason: expect.stringContaining("info is") },
  ]);
  expect([search.notTried(aimed).length, search.notTried({ target: "one", faults: [] }).length]).toEqual([
    1, 0,
  ]);
  expect(search.notTried({ faults: ["transfer"] })).toMatchObject([
    { what: expect.stringContaining("transfer") },
  ]);
  expect(search.notTried({ ...aimed, nodes: 1 })).toEqual([]);
  await search.among(["n1"], async () => true);
  await search.among(["n1"], typo);
  expect([search.verdicts(), search.notTried(aimed)]).toEqual([[], []]);
});

it("takes a failure of fetch for no defect", async () => {
  const search = new LeaderSearch();
  await search.among(["n1"], () => Promise.reject(new TypeError("fetch failed", { cause: "refused" })));
  expect(search.verdicts()).toEqual([]);
});
