/** Both halves of the bridge against OpenSSL, in memory. */
import crypto from "node:crypto";
import { once } from "node:events";
import { Duplex } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import tls from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import { testCertificate } from "../../../../services/tls/certificates.ts";
import { RecordReader, RecordType, recordsOf } from "../records.ts";
import { SUITES } from "./ciphers.ts";
import { ClientBridge } from "./client.ts";
import { SCHEMES, signatureOf } from "./public-keys.ts";
import { ServerBridge } from "./server.ts";

const guest = testCertificate("guest", ["guest"]);
const program = testCertificate("program", ["program"]);
const keyOf = () => crypto.createPrivateKey(guest.key);
const LONG = "0123456789".repeat(4_000);
const names = SUITES.map(({ name }) => name);
const HELLO = {
  random: 1,
  versions: [0x303, 0x304],
  suites: names,
  ciphers: names,
  protocols: ["h2"],
  servername: "program",
};

/** Plays the guest. `socket` is the program's, whose writes the bridge gets in small pieces. */
function attach(bridge) {
  const reader = new RecordReader();
  const pump = () => {
    reader.push(bridge.takeOutput());
    const input = bridge.takeInput();
    if (input.length > 0) setImmediate(() => socket.push(input));
  };
  const socket = new Duplex({
    read() {},
    write(bytes, _, done) {
      for (let at = 0; at < bytes.length; at += 100) bridge.written(bytes.subarray(at, at + 100));
      pump();
      done();
    },
  });
  onTestFinished(() => void socket.destroy());
  const send = (content) => {
    const isData = typeof content === "string";
    const type = isData ? RecordType.data : content.alert ? RecordType.alert : RecordType.handshake;
    bridge.arrived(recordsOf(type, Buffer.from(isData ? content : JSON.stringify(content))));
    pump();
  };
  const next = async () => {
    for (let turns = 0; turns < 1_000; turns++, await turn()) {
      const record = reader.next();
      if (typeof record === "string") return record;
      if (record)
        return record.type === RecordType.data ? String(record.payload) : JSON.parse(String(record.payload));
    }
    throw new Error("the guest gets nothing");
  };
  const expectEcho = async () => {
    send(LONG);
    let text = "";
    while (text.length < LONG.length) text += await next();
    expect(text).toBe(LONG);
    send({ alert: "close notify" });
    expect(await next()).toEqual({ alert: "close notify" });
  };
  return { socket, send, next, expectEcho };
}

function dial(options, key = keyOf) {
  const wire = attach(new ClientBridge(key));
  const server = tls.createServer(
    { ...program, requestCert: true, ALPNProtocols: ["h2"], ...options },
    (socket) => socket.pipe(socket),
  );
  server.emit("connection", wire.socket);
  wire.send(HELLO);
  return { ...wire, server };
}

const CURVES = ["X25519", "P-256", "P-384", "P-521"];
describe.each(SUITES.filter(({ name }) => !name.includes("RSA")))("$name", ({ name, version, code }) => {
  const options = {
    ciphers: name,
    maxVersion: version === 0x304 ? "TLSv1.3" : "TLSv1.2",
    ecdhCurve: `${CURVES[code % 4]}${code % 4 === 1 ? "" : ":P-256"}`,
  } as const;

  it("logs in at a real server", async () => {
    const { send, next, expectEcho, server } = dial(options);
    expect(await next()).toEqual({
      version,
      suite: name,
      protocol: "h2",
      wantsCertificate: true,
      chain: [program.cert, program.ca],
    });
    send({ chain: [guest.cert] });
    const [socket] = await once(server, "secureConnection");
    expect([socket.authorized, socket.getPeerCertificate().subject.CN, socket.servername]).toEqual([
      true,
      "guest",
      "program",
    ]);
    await expectEcho();
  });

  it("serves a real client", async () => {
    const { socket, send, next, expectEcho } = attach(new ServerBridge(keyOf));
    const client = tls.connect({
      socket,
      ...program,
      ...options,
      servername: "guest",
      ALPNProtocols: ["h2"],
    });
    client.pipe(client);
    expect(await next()).toMatchObject({
      suites: expect.arrayContaining([name]),
      protocols: ["h2"],
      servername: "guest",
    });
    send({ version, suite: name, protocol: "h2", wantsCertificate: true, chain: [guest.cert] });
    expect(await next()).toEqual({ chain: [program.cert, program.ca] });
    await expectEcho();
    expect([client.authorized, client.alpnProtocol]).toEqual([true, "h2"]);
  });
});

it("passes a refusal on in OpenSSL's words", async () => {
  const { send, next } = dial({});
  await next();
  send({ chain: [] });
  expect(await next()).toEqual({ alert: "tlsv13 alert certificate required" });
});

it("names what it cannot do", async () => {
  const { send, next } = dial({}, () => undefined);
  await next();
  send({ chain: [guest.cert] });
  expect(await next()).toEqual({ unsupported: "a key that is not given as PEM" });
});

it("passes on what is no TLS", async () => {
  const { socket, send, next } = attach(new ClientBridge(keyOf));
  send(HELLO);
  socket.write("HTTP/1.1 400 Bad Request\r\n\r\n");
  expect(await next()).toBe("HTTP/");
});

it.each(SCHEMES)("signs with $kind and $hash, the same each time", ({ code, kind, hash }) => {
  const type = kind === "rsa" || kind === "ed25519" ? kind : "ec";
  const { privateKey: key } = crypto.generateKeyPairSync(type, { namedCurve: kind, modulusLength: 1_024 });
  const padding = code === 0x804 ? { padding: crypto.constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 } : {};
  for (const data of ["a", "b", "c", "d"].map((text) => Buffer.from(text))) {
    const signature = signatureOf(key, [code], data);
    expect(crypto.verify(hash, data, { key, ...padding }, signature.subarray(4))).toBe(true);
    expect(signatureOf(key, [code], data)).toEqual(signature);
  }
});
