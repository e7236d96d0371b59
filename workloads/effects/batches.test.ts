import { expect, it } from "vitest";
import { deliveredIds } from "./batches.ts";

const id = "job-1";

it.each([
  [2, "/", [{ id }, { id }]],
  [2, "/", { jobs: [id, "job-2", id] }],
  [
    2,
    "/",
    {
      jobs: [
        { id, at: 1 },
        { id: "job-2", at: 2 },
        { id, at: 3 },
      ],
    },
  ],
  [2, "/", `{"id":"${id}"}\n{"id":"${id}"}\n`],
  [2, `/?id=${id}&id=${id}`, null],
  [2, `/?ids=${id},${id}`, null],
  [1, `/${id}?ref=${id}`, { id, text: `${id} is done: see /${id}` }],
  [1, "/", [{ id, subject: id }, { id: "job-10" }]],
  [
    1,
    "/",
    {
      parts: [
        { type: "text", id },
        { type: "html", id },
      ],
    },
  ],
  [
    1,
    "/",
    {
      lines: [
        { id, item: 1 },
        { id, item: 2 },
      ],
    },
  ],
  [1, "/", `About ${id}\nAbout ${id}`],
  [2, "/", { Entries: [1, 2].map((Id) => ({ Id, MessageBody: id })) }],
  [1, "/", [1, 2].map((part) => ({ id, part }))],
  [1, "/", [1, 2].map((user) => ({ job: id, to: { id: user } }))],
  [1, "/", { id, lines: [{ order: id }, { order: id }] }],
  [1, `/orders/${id}`, [{ order: id }, { order: id }]],
  [1, "/", ["SET", id, id]],
  [1, "/", { rows: [[id, id]] }],
])("counts %i for %s with %j", (count, path, body) => {
  expect(deliveredIds({ path, body }, /job-\d+/g, "parts").filter((each) => each === id)).toHaveLength(count);
});

it.each([
  [2, { batch: [7, 8].map((seq) => ({ seq, body: { id } })) }],
  [2, { records: [7, 8].map((offset) => ({ offset, value: JSON.stringify({ id }) })) }],
  [1, { content: [`About ${id}`, `<p>About ${id}</p>`].map((value) => ({ value })) }],
  [1, { id, lines: [1, 2].map((item) => ({ order: id, item })) }],
])("counts %i for %j, if items are messages", (count, body) => {
  expect(deliveredIds({ path: "/", body }, /job-\d+/g, "messages")).toHaveLength(count);
});
