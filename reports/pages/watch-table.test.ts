import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { watchTable } from "./watch-table.ts";

const asked = (start: number, filters: readonly string[] = []) =>
  JSON.stringify({
    watches: [{ key: "a", end: "c", start, previous: false, progress: false, fragment: false, filters }],
    ...{ lifetime: 1, ask: [], until: 0, continues: false, keep: false },
  });
const put = (key: string, revision: number, value = `v${revision}`) => ({
  type: "put",
  key,
  revision,
  value,
});
const told = (...events: readonly { readonly revision: number }[]) =>
  JSON.stringify({
    watches: [
      {
        responses: events.map((event) => ({
          ...{ kind: "events", at: 0, revision: event.revision, events: [event] },
          ...{ fragment: false, compactRevision: 0 },
        })),
        ended: "",
      },
    ],
  });
/** Revisions 2 to 5, of which the last is of a key that nobody watches. */
const WRITES = ["a", "b", "a", "x"]
  .map((key, i) => `0 invoke put {"key":"${key}","value":"v${i + 2}"}\n0 ok put {"revision":${i + 2}}`)
  .join("\n");

/** Rows of the table, as text. */
function rows(watch: string, answer: string, checker = "watch"): readonly string[] | undefined {
  const history = parseHistory(`${WRITES}\n1 invoke watch ${watch}\n1 ok watch ${answer}`);
  const witness = history.client.map(({ completeIndex }) => completeIndex);
  return watchTable(history, { checker }, { witness })
    ?.text.split("<tr>")
    .slice(2)
    .map((row) =>
      row
        .replace(/<[^>]+>/g, " ")
        .replace(/ at [\d.]+ m?s/g, " told")
        .replace(/client 0, who wrote it/, "|")
        .replace(/\s+/g, " ")
        .trim(),
    );
}

it("shows what a watch missed, heard twice, too late, otherwise, or unasked", () => {
  expect(rows(asked(2), told(put("a", 2), put("a", 4)))).toEqual([
    "2 put a = v2 | told",
    "3 put b = v3 | never",
    "4 put a = v4 | told",
  ]);
  expect(rows(asked(3), told(put("b", 3), put("a", 4), put("a", 4)))?.at(-1)).toBe(
    "4 put a = v4 | told; again told",
  );
  expect(rows(asked(3), told(put("a", 4), put("b", 3)))?.[0]).toBe("3 put b = v3 | told, after revision 4");
  expect(rows(asked(4), told(put("a", 4, "v3")))).toEqual(["4 put a = v4 | put a = v3, told"]);
  expect(rows(asked(4), told(put("a", 4), put("x", 5)))?.at(-1)).toBe(
    "5 put x = v5 | told, though its request excludes that",
  );
});

it("lets a watch that was never confirmed begin with its first event", () => {
  expect(rows(asked(0), told(put("a", 2), put("a", 4)))).toEqual([
    "2 put a = v2 | told",
    "3 put b = v3 | never",
    "4 put a = v4 | told",
  ]);
  expect(rows(asked(0), told(put("b", 3), put("a", 4)))).toBeUndefined();
});

it("is left out where the watch was told what it should have been, and for other checkers", () => {
  expect(rows(asked(2), told(put("a", 2), put("b", 3), put("a", 4)))).toBeUndefined();
  expect(rows(asked(2, ["no-put"]), told())).toBeUndefined();
  // It vouches for nothing after what it was told last.
  expect(rows(asked(2), told(put("a", 2)))).toBeUndefined();
  expect(rows(asked(2), told(put("a", 4)), "linearizable")).toBeUndefined();
});
