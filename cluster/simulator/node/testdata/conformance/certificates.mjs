// Issues chains of certificates with all kinds of flaws, and prints what a client and a server make of each.
import crypto from "node:crypto";
import { once } from "node:events";
import tls from "node:tls";

const der = (tag, ...parts) => {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const { length } = body;
  return Buffer.concat([Buffer.of(tag, ...(length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length])), body]);
};
const list = (...parts) => der(0x30, ...parts);
const id = (hex) => der(6, Buffer.from(hex, "hex"));
const TRUE = der(1, [255]);
const extension = (hex, value, isCritical) => list(id(hex), ...(isCritical ? [TRUE] : []), der(4, value));
const bits = (byte) => der(3, [0, byte]);
const usage = (byte) => extension("551d0f", bits(byte), true);
const netscape = (byte) => extension("6086480186f8420101", bits(byte));
const extended = (...ids) => extension("551d25", list(...ids.map(id)));
const authority = (length) => extension("551d13", list(TRUE, ...(length === undefined ? [] : [der(2, [length])])), true);
const subtrees = (tag, names) => (names.length > 0 ? [der(tag, ...names.map((name) => list(name)))] : []);
const constraints = (permitted, excluded = []) => extension("551d1e", list(...subtrees(0xa0, permitted), ...subtrees(0xa1, excluded)), true);
const names = (...all) => extension("551d11", list(...all));
const [email, host, uri, address] = [0x81, 0x82, 0x86, 0x87].map((tag) => (value) => der(tag, value));
const directory = (...pairs) => list(...pairs.map(([type, value]) => der(0x31, list(id(type), der(12, value)))));
const organization = (name) => der(0xa4, directory(["55040a", name]));
const [SERVER, CLIENT, ANY] = ["2b06010505070301", "2b06010505070302", "551d2500"];
const curve = (namedCurve) => crypto.generateKeyPairSync("ec", { namedCurve });
const keys = [0, 1, 2, 3].map(() => curve("P-256"));

/** `links` go from the root to the leaf. Each is a list of extensions, or an object with more. */
function issue(links) {
  const all = links.map((link, i) => ({ name: `level ${i}`, key: keys[i], hash: "sha256", ...(Array.isArray(link) ? { extensions: link } : link) }));
  const nameOf = ({ name }) => directory(["55040a", "Example"], ["550403", name]);
  const pems = all.map((own, i) => {
    const issuer = all[i - 1] ?? own;
    const isRsa = issuer.key.publicKey.asymmetricKeyType === "rsa";
    const algorithm = isRsa ? list(id("2a864886f70d01010b"), der(5)) : list(id(own.hash === "sha1" ? "2a8648ce3d0401" : "2a8648ce3d040302"));
    const signed = list(
      ...(own.extensions ? [der(0xa0, der(2, [2]))] : []),
      der(2, [i + 1]), algorithm, nameOf(issuer), list(der(23, "200101000000Z"), der(23, "491231000000Z")), nameOf(own),
      own.key.publicKey.export({ type: "spki", format: "der" }),
      ...(own.extensions?.length > 0 ? [der(0xa3, list(...own.extensions))] : []),
    );
    return String(new crypto.X509Certificate(list(signed, algorithm, der(3, [0], crypto.sign(own.hash, signed, issuer.key.privateKey)))));
  });
  return { ca: pems[0], cert: pems.slice(Math.min(1, pems.length - 1)).reverse().join(""), key: all.at(-1).key.privateKey.export({ type: "pkcs8", format: "pem" }) };
}

/** The end that presents the chain would refuse a weak certificate of its own, unless its level is 0. */
async function attempt(name, links, { level, ...options } = {}) {
  const { ca, ...own } = issue(links);
  const presenting = { ...own, ciphers: `${tls.DEFAULT_CIPHERS}:@SECLEVEL=0`, rejectUnauthorized: false, ...options };
  const checking = { ca, rejectUnauthorized: false, checkServerIdentity() {}, ...(level && { ciphers: `${tls.DEFAULT_CIPHERS}:@SECLEVEL=${level}` }) };
  const { cert, key } = issue([[]]);
  const outcomes = [];
  for (const isClientChecked of [false, true]) {
    const server = tls.createServer(isClientChecked ? { cert, key, requestCert: true, ...checking } : presenting, (socket) => socket.on("error", () => {}).resume());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const client = tls.connect({ port: server.address().port, host: "127.0.0.1", ...(isClientChecked ? presenting : checking) }).resume();
    const outcome = isClientChecked ? once(server, "secureConnection") : once(client, "secureConnect").then(() => [client]);
    const describe = ([socket]) => {
      const error = socket._handle.verifyError();
      return error?.code === "UNSPECIFIED" ? error.message : (error?.code ?? "accepted");
    };
    outcomes.push(await outcome.then(describe, () => "no handshake"));
    client.on("error", () => {}).destroy();
    server.close();
  }
  console.log(`${name}: ${outcomes.join(", ")}`);
}

const ROOT = [authority()];
for (const byte of [0x80, 0x40, 0x20, 0x08, 0x04, 0x02]) await attempt(`key usage ${byte}`, [ROOT, [usage(byte)]]);
await attempt("a key that may not sign, in TLS 1.2", [ROOT, [usage(0x08)]], { maxVersion: "TLSv1.2" });
for (const purpose of [SERVER, CLIENT, ANY, "6086480186f8420401"]) await attempt(`extended usage ${purpose}`, [ROOT, [extended(purpose)]]);
for (const byte of [0x80, 0x40]) await attempt(`Netscape's type ${byte}`, [ROOT, [netscape(byte)]]);
await attempt("a pinned certificate", [[usage(0x80)]]);
await attempt("a pinned authority", [[authority(), usage(0x06)]]);

const AUTHORITIES = {
  "no extensions": [],
  "version 1": {},
  "no authority": [extension("551d13", list())],
  "only a key usage": [usage(0x04)],
  "only Netscape's type": [netscape(0x04)],
  "no signing of certificates": [authority(), usage(0x82)],
  "only clients": [authority(), extended(CLIENT)],
  "an unknown critical extension": [authority(), extension("2a0304", der(5), true)],
  "an unknown extension": [authority(), extension("2a0304", der(5))],
  "a critical policy": [authority(), extension("551d20", list(list(id("2a0304"))), true)],
  "SHA-1": { extensions: ROOT, hash: "sha1" },
  "1,024 bits": { extensions: ROOT, key: crypto.generateKeyPairSync("rsa", { modulusLength: 1024 }) },
};
for (const [name, link] of Object.entries(AUTHORITIES)) {
  await attempt(`a root with ${name}`, [link, []]);
  await attempt(`an intermediate with ${name}`, [ROOT, link, []]);
}
await attempt("a leaf with an unknown critical extension", [ROOT, [extension("2a0304", der(5), true)]]);
await attempt("a leaf with SHA-1", [ROOT, { extensions: [], hash: "sha1" }]);
await attempt("a higher level", [AUTHORITIES["1,024 bits"], []], { level: 2 });
for (const length of [0, 1, 2]) await attempt(`path length ${length}`, [[authority(length)], ROOT, ROOT, []]);
await attempt("a renewed root is not counted", [[authority(0)], { extensions: [...ROOT, extension("551d0e", der(4, "b")), extension("551d23", list(der(0x80, "a")))], name: "level 0" }, [extension("551d23", list(der(0x80, "b")))]].with(0, [authority(0), extension("551d0e", der(4, "a"))]));

const NAMES = [
  [host("example.com"), [host("example.com"), host("A.Example.com"), host("badexample.com"), address([10, 0, 0, 1])]],
  [host(".example.com"), [host("example.com"), host("a.example.com")]],
  [address([10, 0, 0, 0, 255, 0, 0, 0]), [address([10, 1, 2, 3]), address([11, 0, 0, 1]), address(Buffer.alloc(16))]],
  [email("example.com"), [email("a@example.com"), email("a@b.example.com")]],
  [uri(".example.com"), [uri("spiffe://a.example.com/b"), uri("spiffe://example.com/b")]],
  [organization("example"), [host("a")]],
  [organization("Other"), [host("a")]],
];
for (const [i, [base, all]] of NAMES.entries())
  for (const [j, name] of all.entries()) {
    await attempt(`permitted ${i} ${j}`, [[authority(), constraints([base])], [names(name)]]);
    await attempt(`excluded ${i} ${j}`, [ROOT, [authority(), constraints([], [base])], [names(name)]]);
  }
for (const name of ["a.example.com", "a.other.com", "localhost"])
  await attempt(`common name ${name}`, [[authority(), constraints([host("example.com")])], { extensions: [], name }]);
