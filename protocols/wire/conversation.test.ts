import { describe, expect, it } from "vitest";
import { recordsOf } from "../../cluster/simulator/node/tls/records.ts";
import { mentions } from "../../core/cluster/traffic/decoded.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { descriptors } from "../../systems/etcd/protocol/generated/descriptors.ts";
import { AuthenticateRequest, PutRequest } from "../../systems/etcd/protocol/generated/rpc.ts";
import { Flag, FrameType, FrameWriter, PREFACE } from "../http2/frames.ts";
import { encodeFields } from "../http2/hpack.ts";
import { Conversation } from "./conversation.ts";
import { Schemas } from "./protobuf.ts";

const schemas = new Schemas([descriptors]);
const bytesOf = (part) => (typeof part === "string" ? Buffer.from(part, "latin1") : Buffer.from(part));
const joined = (...parts) => Buffer.concat(parts.map(bytesOf));

/** Turns alternate, the client's first. Gives "0> request", "0< response", "0! error", or the text of bytes. */
function heard(turns, size = Infinity) {
  const lines = [];
  let exchanges = 0;
  const conversation = new Conversation({
    schemas,
    nextExchange: () => exchanges++,
    heard({ what, decoded }) {
      const sign = decoded?.role === "request" ? ">" : decoded?.isError ? "!" : "<";
      lines.push(decoded === undefined ? what : `${decoded.exchange}${sign} ${what}`);
    },
  });
  turns.map(bytesOf).forEach((bytes, i) => {
    for (let at = 0; at < bytes.length; at += size)
      conversation.push(i % 2 === 0 ? "client" : "server", bytes.subarray(at, at + size), undefined);
  });
  conversation.end();
  return lines;
}

const int = (value, length) => Buffer.from(value.toString(16).padStart(2 * length, "0"), "hex");
const pg = (type, ...parts) => joined(type, int(joined(...parts).length + 4, 4), ...parts);
const values = (...all) => joined(int(all.length, 2), ...all.flatMap((each) => [int(each.length, 4), each]));
const columns = (...names) => pg("T", int(names.length, 2), ...names.map((name) => name + "\0".repeat(19)));
const execute = (name, ...parameters) =>
  joined(pg("B", `\0${name}\0\0\0`, values(...parameters), "\0\0"), pg("E", "\0\0\0\0\0"));
const [SYNC, READY] = [pg("S"), pg("Z", "I")];
const command = (...words) => `*${words.length}\r\n${words.map((w) => `$${w.length}\r\n${w}\r\n`).join("")}`;

function frame(type, flags, stream, payload) {
  const writer = new FrameWriter();
  writer.header(type, flags, stream, payload.length);
  writer.bytes(payload);
  return writer.take();
}
const headers = (stream, fields, flags = 0) =>
  frame(FrameType.headers, Flag.endHeaders | flags, stream, encodeFields(Object.entries(fields)));
const GRPC = { "content-type": "application/grpc" };
const message = (stream, bytes) =>
  frame(FrameType.data, 0, stream, joined("\0", int(bytes.length, 4), bytes));
const call = (stream, path, bytes) =>
  joined(headers(stream, { ":path": path, ...GRPC }), message(stream, bytes));

const my = (position, ...parts) => joined([joined(...parts).length, 0, 0, position], ...parts);
const myColumn = (name, type) =>
  my(2, "\x03def\0\0\0", [name.length], name, "\0\x0c\0\0\0\0\0\0", [type, 0, 0, 0, 0, 0]);
const [MY_OK, MY_EOF] = [my(1, "\0\x01\0\x02\0\0\0"), my(3, "\xfe\0\0\x02\0")];

const CASES = {
  mysql: [
    [
      "",
      my(0, "\n8.0\0", Buffer.alloc(31)),
      joined(my(1, Buffer.alloc(32), "u\0hunter2"), my(3, "hunter2")),
      MY_OK,
      joined(my(0, "\x03select * from t"), my(0, "\x03update t set password = 'a\\'hunter2'")),
      joined(
        my(1, [2]),
        myColumn("n", 3),
        myColumn("password", 253),
        MY_EOF,
        my(4, "\xfb\x07hunter2"),
        MY_EOF,
        MY_OK,
      ),
      my(0, "\x16select ?"),
      joined(my(1, [0, 7, 0, 0, 0, 0, 0, 1, 0]), myColumn("?", 6), MY_EOF),
      joined(my(0, [23, 7, 0, 0, 0, 0, 1, 0, 0, 0, 0, 1, 2, 0, 254, 255]), my(0, "\x03commit")),
      joined(
        my(1, [1]),
        myColumn("n", 1),
        MY_EOF,
        my(4, [0, 0, 254]),
        MY_EOF,
        my(1, "\xff\xbd\x04#40001Deadlock"),
      ),
    ],
    [
      ...["0> connect user=u", "0< OK", "1> select * from t", "2> update t set password = ***"],
      ...["1< SELECT 1 (n = null, password = ***)", "2< UPDATE 1", "3> prepare select ?", "3< OK"],
      ...["4> select ? [$1 = -2]", "5> commit", "4< SELECT 1 (n = -2)", "5! ERROR 1213: Deadlock"],
    ],
  ],
  "mysql with comments, several statements and times": [
    [
      ...["", my(0, "\n8.0\0", Buffer.alloc(31)), my(1, Buffer.alloc(32), "u\0"), MY_OK],
      my(0, "\x03-- Bob's\ndelete from t where a = ';'; commit"),
      joined(my(1, "\0\x02\0\x08\0\0\0"), MY_OK),
      joined(
        my(0, "\x16select `?`, ?"),
        my(
          0,
          [23, 255, 255, 255, 255, 0, 1, 0, 0, 0, 0, 1, 12, 0],
          [11, 208, 7, 1, 2, 3, 4, 0, 232, 3, 0, 0],
        ),
      ),
    ],
    [
      ...[
        "0> connect user=u",
        "0< OK",
        "1> -- Bob's delete from t where a = ';'; commit",
        "1< DELETE 2",
        "1< OK",
      ],
      ...["2> prepare select `?`, ?", "3> select `?`, ? [$1 = '2000-01-02 03:04:00.001']"],
    ],
  ],
  "postgres in binary": [
    [
      pg("", "\0\x03\0\0user\0u\0\0"),
      READY,
      joined(pg("P", "s\0select $1\0\0\0"), pg("D", "Ss\0"), SYNC),
      joined(pg("t", int(1, 2), int(20, 4)), pg("T", int(1, 2), "n\0", int(23, 10), int(0, 8)), READY),
      joined(pg("B", "\0s\0", [0, 1, 0, 1], values(int(7, 8)), [0, 1, 0, 1]), pg("E", int(0, 5)), SYNC),
      joined(pg("D", values(int(7, 4))), pg("C", "SELECT 1\0"), READY),
    ],
    ["0> connect user=u", "0< ready", "1> select $1 [$1 = 7]", "1< SELECT 1 (n = 7)"],
  ],
  http: [
    [
      'POST /charge?api_key=hunter2 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer hunter2\r\nIdempotency-Key: 7\r\nContent-Length: 32\r\n\r\n{"password":"hunter2","token":3}HEAD / HTTP/1.1\r\n\r\n',
      "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n[\r\n1\r\n]\r\n0\r\nA: b\r\n\r\nHTTP/1.1 404 Not Found\r\nContent-Length: 9\r\n\r\n",
      "GET /a HTTP/1.1\r\nCookie: hunt",
    ],
    [
      '0> POST /charge?api_key=*** {"password":***,"token":3} [authorization: ***] [idempotency-key: 7]',
      "1> HEAD /",
      "0< 200 OK []",
      "1! 404 Not Found",
      "29 bytes of a message",
    ],
  ],
  resp: [
    [
      command("auth", "hunter2") +
        command("mget", "a", "b") +
        command("incr", "a") +
        command("subscribe", "c", "d"),
      "+OK\r\n*2\r\n$4\r\nx\r\ny\r\n$-1\r\n-ERR no\r\n*2\r\n+subscribe\r\n+c\r\n*2\r\n+subscribe\r\n+d\r\n",
      command("hgetall", "u"),
      ">2\r\n+invalidate\r\n+a\r\n%1\r\n+password\r\n+hunter2\r\n",
    ],
    [
      ...["0> AUTH ***", "1> MGET a b", "2> INCR a", "3> SUBSCRIBE c d"],
      ...["0< OK", "1< [x y, (nil)]", "2! ERR no", "3< [subscribe, c]", "4< [subscribe, d]"],
      ...["5> HGETALL u", "6< [invalidate, a]", "5< [password, ***]"],
    ],
  ],
  postgres: [
    [
      pg("", int(80_877_103, 4)),
      "N",
      joined(pg("", "\0\x03\0\0user\0u\0\0"), pg("p", "hunter2\0")),
      joined(pg("R", int(0, 4)), READY),
      joined(pg("Q", "begin; select *\nfrom t\0"), pg("P", "s\0update t set n = $1\0\0\0")),
      joined(
        pg("C", "BEGIN\0"),
        columns("n", "password"),
        pg("D", values("1", "hunter2")),
        pg("C", "SELECT 1\0"),
        READY,
      ),
      joined(
        execute("s", "2"),
        execute("s", "x"),
        execute("s", "3"),
        SYNC,
        pg("Q", "alter role u password 'hunter2'\0"),
      ),
      joined(
        pg("C", "UPDATE 1\0"),
        pg("E", "SERROR\0C22P02\0Mno integer\0\0"),
        READY,
        pg("C", "ALTER ROLE\0"),
        READY,
      ),
    ],
    [
      ...["0> connect user=u", "0< ready", "1> begin; select * from t", "1< BEGIN"],
      "1< SELECT 1 (n = 1, password = ***)",
      ...[
        "2> update t set n = $1 [$1 = 2]",
        "3> update t set n = $1 [$1 = 'x']",
        "4> update t set n = $1 [$1 = 3]",
      ],
      ...["5> alter role u password ***", "2< UPDATE 1", "3! ERROR 22P02: no integer", "5< ALTER ROLE"],
    ],
  ],
  grpc: [
    [
      "",
      frame(FrameType.settings, 0, 0, Buffer.alloc(0)),
      joined(
        PREFACE,
        call(
          1,
          "/etcdserverpb.KV/Put",
          PutRequest.encode({ ...PutRequest.decode(bytesOf("")), key: bytesOf("k"), lease: 7n }).finish(),
        ),
        call(3, "/shop.Cart/Add", bytesOf("\x08\x05\x12\x04\x0a\x02hi")),
        call(
          5,
          "/etcdserverpb.Auth/Authenticate",
          AuthenticateRequest.encode({ name: "u", password: "hunter2" }).finish(),
        ),
        call(7, "/shop.Users/Login", bytesOf("\x0a\x07hunter2")),
        headers(9, { ":method": "GET", ":path": "/a" }, Flag.endStream),
      ),
      joined(
        headers(3, { ":status": "200", "grpc-status": "14", "grpc-message": "no%20leader" }, Flag.endStream),
        headers(1, { ":status": "200", ...GRPC }),
        message(1, bytesOf("\x0a\x04\x08\x01\x18\x02")),
        headers(1, { "grpc-status": "0" }, Flag.endStream),
        headers(9, { ":status": "200" }),
        frame(FrameType.data, Flag.endStream | Flag.padded, 9, bytesOf("\x02ok\0\0")),
      ),
    ],
    [
      ...['0> KV/Put {key: "k", lease: 7}', '1> Cart/Add {1: 5, 2: {1: "hi"}}'],
      ...['2> Auth/Authenticate {name: "u", password: ***}', "3> Users/Login ***", "4> GET /a"],
      ...["1! UNAVAILABLE no leader", "0< {header: {revision: 2}}", "4< 200 ok"],
    ],
  ],
};

describe.each(Object.entries(CASES))("%s", (_, [turns, lines]) => {
  it.each([Infinity, 1, 7])("is decoded from segments of %d bytes", (size) => {
    expect(heard(turns, size)).toEqual(lines);
  });

  it("is decoded under TLS", () => {
    const hello = recordsOf(22, bytesOf("{}"));
    const wrapped = [hello, hello, ...turns.map((turn) => recordsOf(23, bytesOf(turn)))];
    expect(heard(wrapped, 3)).toEqual(["TLS handshake", "TLS handshake", ...lines]);
  });

  it("survives any damage", () => {
    const random = seededRandom(1);
    for (let i = 0; i < 60; i++) {
      const damaged = turns.map(bytesOf);
      for (const turn of damaged) if (turn.length > 0) turn[random.below(turn.length)] = random.below(256);
      for (const line of heard(damaged, 16)) expect(line.length).toBeLessThan(410);
    }
  });
});

it("leaves other protocols as bytes, and what follows an upgrade", () => {
  expect(heard(["GET key\n", "\x01\x02\x03", "password=hunter2"])).toEqual([
    "GET key",
    "3 bytes",
    "password=***",
  ]);
  expect(heard(["", "220 ready\r\n", "HELO"])).toEqual(["220 ready", "HELO"]);
  expect(heard(["GET / HTTP/1.1\r\n\r\n", "HTTP/1.1 101 Switching\r\n\r\n\x81\x05hello"])).toEqual([
    "0> GET /",
    "0< 101 Switching",
    "7 bytes",
  ]);
});

const STARTUP = pg("", "\0\x03\0\0user\0u\0\0");
const AUTHENTICATE = "/etcdserverpb.Auth/Authenticate";

it.each([
  ["HELLO", [command("hello", "3", "auth", "u", "hunter2")]],
  [
    "an echo",
    [
      command("hello", "3", "auth", "u", "hunter2"),
      "-ERR unknown command `hello`, with args beginning with: `3`, `auth`, `u`, `hunter2`\r\n",
    ],
  ],
  ["an inline AUTH", ["PING\r\nAUTH u hunter2\r\n"]],
  [
    "an AUTH after an inline command",
    [command("ping"), "+PONG\r\n", `PING\r\n${command("auth", "hunter2")}`, "", command("auth", "hunter2")],
  ],
  [
    "SCRAM",
    [
      STARTUP,
      pg("R", int(11, 4), "s=hunter2"),
      pg("p", "c=biws,p=hunter2"),
      pg("R", int(12, 4), "v=hunter2"),
    ],
  ],
  [
    "a password message before bytes that are not understood",
    [STARTUP, "", joined("?\0\0\0\0", pg("p", "correct horse hunter2\0"))],
  ],
  [
    "etcd's Authenticate and its token",
    [
      joined(
        PREFACE,
        call(1, AUTHENTICATE, AuthenticateRequest.encode({ name: "u", password: 'a" hunter2' }).finish()),
      ),
      joined(
        headers(1, { ":status": "200", ...GRPC }),
        message(1, bytesOf("\x12\x12hunter2AbCdEfGhI.9")),
        headers(1, { "grpc-status": "0" }, Flag.endStream),
      ),
    ],
  ],
])("hides the secret of %s", (_, turns) => {
  expect(heard(turns).join("\n")).not.toContain("hunter2");
});

it("gives the messages of etcd's streams as data, also their ends", () => {
  const fields = [];
  const heard = (message) => fields.push(message.fields);
  const conversation = new Conversation({ schemas, wantsFields: true, nextExchange: () => 0, heard });
  const create = bytesOf("\x0a\x03\x0a\x01k");
  const calls = [1, 3].map((stream) => call(stream, "/etcdserverpb.Watch/Watch", create));
  conversation.push("client", joined(PREFACE, ...calls, frame(FrameType.resetStream, 0, 3, int(8, 4))));
  const status = { ":status": "200", "grpc-status": "14", "grpc-message": "no%20leader" };
  conversation.push("server", joined(headers(1, status, Flag.endStream)));
  expect(fields).toEqual([
    { type: "watch", keys: { key: "k" }, stream: 1 },
    { type: "watch", keys: { key: "k" }, stream: 3 },
    { type: "closed", stream: 3, reason: "RST_STREAM cancel" },
    { type: "closed", stream: 1, reason: "no leader" },
  ]);
});

describe("etcd's JSON gateway", () => {
  const post = (route, body) => `POST /v3/${route} HTTP/1.1\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  const reply = (status, body) => `HTTP/1.1 ${status}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  const chunked = (...parts) =>
    `HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${parts.map((part) => `${part.length.toString(16)}\r\n${part}\r\n`).join("")}`;
  const WATCH = post("watch", '{"createRequest":{"key":"aw==","startRevision":"7","filters":[1]}}');
  const watch = { type: "watch", keys: { key: "k" }, start: 7, omits: ["del"] };

  function fieldsOf(turns, size = Infinity) {
    const fields = [];
    const heard = (message) => fields.push(message.fields);
    const conversation = new Conversation({ schemas, wantsFields: true, nextExchange: () => 0, heard });
    turns.map(bytesOf).forEach((bytes, i) => {
      for (let at = 0; at < bytes.length; at += size)
        conversation.push(i % 2 === 0 ? "client" : "server", bytes.subarray(at, at + size), undefined);
    });
    return fields;
  }

  it.each([1, Infinity])("gives each response of a watch that has not ended, in pieces of %d", (size) => {
    const events = chunked(
      '{"result":{"header":{"revision":"6"},"created":true}}\n{"result":{"header":{"revision":"7"},',
      '"events":[{"kv":{"key":"aw==","mod_revision":"7"}}]}}\n',
      '{"error":{"grpc_code":14,"message":"no leader"}}\n',
    );
    const put = [
      post("kv/put", '{"key":"aw==","value":"dg==","lease":0}'),
      reply("200 OK", '{"header":{"revision":"6"}}'),
    ];
    expect(fieldsOf([...put, WATCH, events], size)).toEqual([
      { type: "put", keys: { key: "k" }, value: "v" },
      { type: "written", revision: 6 },
      { ...watch, stream: 1 },
      { type: "watched", id: 0, revision: 6, events: [], isCreated: true, stream: 1 },
      { type: "watched", id: 0, revision: 7, events: [{ key: "k", revision: 7 }], stream: 1 },
      { type: "closed", reason: "no leader", stream: 1 },
    ]);
  });

  it("gives a renewal one response, and ends a watch that is refused", () => {
    const renewed = `${chunked('{"result":{"header":{"revision":"3"},"ID":"255","TTL":"5"}}')}0\r\n\r\n`;
    expect(
      fieldsOf([post("lease/keepalive", '{"ID":255}'), renewed, WATCH, reply("503 Down", "{}")]),
    ).toEqual([
      { type: "renew", lease: "ff", stream: 0 },
      { type: "lease", lease: "ff", ttl: 5, revision: 3, stream: 0 },
      { ...watch, stream: 1 },
      { type: "closed", reason: "503 Down {}", stream: 1 },
    ]);
  });

  it("gives no data for an error, or for a body that is not etcd's", () => {
    const turns = [post("kv/put", '{"key":7}'), reply("400 Bad Request", '{"header":{"revision":"6"}}')];
    expect(fieldsOf(turns)).toEqual([undefined, undefined]);
  });

  it("is read over HTTP/2 too", () => {
    const request = headers(1, { ":method": "POST", ":path": "/v3/kv/range" });
    const body = frame(FrameType.data, Flag.endStream, 1, bytesOf('{"key":"aw=="}'));
    expect(fieldsOf([joined(PREFACE, request, body)])).toEqual([{ type: "get", keys: { key: "k" } }]);
  });
});

it("finds a value only as a whole word", () => {
  expect(["id-1", "id-12", "1", "2"].map((value) => mentions("[$1 = 'id-12', $2 = 2]", value))).toEqual([
    false,
    true,
    false,
    true,
  ]);
});

it("keeps the rest of a long message, without its secrets", () => {
  const body = `${"x".repeat(900)} needle&password=hunter22`;
  const messages = [];
  const conversation = new Conversation({
    schemas,
    nextExchange: () => 0,
    heard: (each) => messages.push(each),
  });
  conversation.push(
    "client",
    bytesOf(`PUT / HTTP/1.1\r\nContent-Length: ${body.length}\r\n\r\n${body}`),
    undefined,
  );
  expect(messages).toMatchObject([
    { what: expect.stringMatching(/x…$/), whole: expect.stringMatching(/needle&password=\*{3}$/) },
  ]);
});
