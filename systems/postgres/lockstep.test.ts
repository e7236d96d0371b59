import { expect, it } from "vitest";
import { filter } from "./lockstep.ts";

function message(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}....${body}`, "latin1");
  bytes.writeInt32BE(4 + body.length, type.length);
  return bytes;
}

const OPENING = [message("", "\x04\xd2\x16\x2f"), message("", "\0\x03\0\0user\0faultline\0\0")];

it.each([
  ["Q", "select * from PG_LS_WALDIR ()\0", "the function PG_LS_WALDIR"],
  ["P", "name\0select pg_read_file($1)\0\0\0", "the function pg_read_file"],
  ["Q", "insert into notes values ('pg_read_file(x)', $$pg_ls_dir()$$) -- pg_stat_file()\0", undefined],
  ["B", "pg_read_file(x)", undefined],
  [
    "Q",
    "alter role app set tcp_keepalives_idle = 5\0",
    "ALTER on a setting tcp_* outside the options schema, migrations and migrate",
  ],
])("in the message %s %j it refuses %s, however the bytes are split", (type, body, refused) => {
  const bytes = Buffer.concat([...OPENING, message("Q", "select 1\0"), message(type, body)]);
  for (const size of [1, 7, bytes.length]) {
    const { request } = filter();
    const starts = Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => i * size);
    expect(starts.map((at) => request(bytes.subarray(at, at + size))).find(Boolean)).toBe(refused);
  }
});

it("has Linux's keepalive until the session sets its own", () => {
  const { request, keepAlive } = filter();
  expect(keepAlive()).toEqual({ idle: 7_200, interval: 75, count: 9 });
  request(message("", "\0\x03\0\0options\0-c tcp_keepalives_count=3\0\0"));
  request(message("Q", "SET tcp_keepalives_idle TO '1min'\0"));
  expect(keepAlive()).toEqual({ idle: 60, interval: 75, count: 3 });
  request(message("Q", "SET tcp_user_timeout = 2500\0"));
  expect(keepAlive()).toEqual({ idle: 60, interval: 75, count: 3, userTimeout: 2.5 });
});

it("applies a stored keepalive only to the sessions of its role, over the server's flags", () => {
  const stored = [
    { user: null, database: null, text: "tcp_keepalives_count=2" },
    { user: "faultline", database: null, text: "tcp_keepalives_idle=5" },
    { user: "other", database: null, text: "tcp_keepalives_interval=1" },
  ];
  const { request, keepAlive } = filter(stored, "tcp_keepalives_idle=60,tcp_keepalives_count=3");
  request(Buffer.concat(OPENING));
  expect(keepAlive()).toEqual({ idle: 5, interval: 75, count: 3 });
});
