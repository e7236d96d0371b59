/** The server's part of a real handshake, for a guest that a Linux program connects to. */
import { type ClientFinished, type ClientHello, type ServerHello, TLS_1_2, TLS_1_3 } from "../messages.ts";
import { Bridge, Unsupported } from "./bridge.ts";
import { type Keys, keys12, keys13, SUITES, type Suite } from "./ciphers.ts";
import { MessageType, NAMED_CURVE, RANDOM_BYTES, type Reader, uint16, vector } from "./encoding.ts";
import { Extension, extensions, protocolList, protocolsIn, SCHEME_LIST, shareEntry } from "./extensions.ts";
import { derivedFrom, GROUPS, shareOf } from "./public-keys.ts";

/** The kinds of client certificates in TLS 1.2: RSA and ECDSA. */
const CERTIFICATE_TYPES = Buffer.of(1, 64);

export class ServerBridge extends Bridge {
  #clientRandom!: Buffer;
  #serverRandom!: Buffer;
  #session: Buffer | undefined;
  #groups: readonly number[] = [];
  #shares = new Map<number, Buffer>();
  #group = 0;
  #dataKeys!: Keys;
  #chain: readonly string[] = [];

  protected programSent(type: number, body: Reader): void {
    if (type === MessageType.clientHello) this.#clientHello(body);
    else if (type === MessageType.certificate) this.#chain = this.readChain(body);
    else if (type === MessageType.clientKeyExchange) {
      const shared = shareOf(this.#group).agree(body.vector(1));
      this.#dataKeys = keys12(this.suite, shared, this.#clientRandom, this.#serverRandom);
      this.pending = this.#dataKeys.client;
    } else if (type === MessageType.finished) {
      this.opening = this.#dataKeys.client;
      if (!this.isTls13) {
        this.changeCipher(this.#dataKeys.server);
        this.sendFinished();
      }
      this.sendToGuest({ chain: this.#chain } satisfies ClientFinished);
    }
  }

  protected guestSent(message: object): void {
    const hello = message as ServerHello;
    if (hello.version < TLS_1_2) throw new Unsupported("a version below 1.2");
    this.suite = SUITES.find(({ name }) => name === hello.suite) as Suite;
    const group = GROUPS.find((each) =>
      this.isTls13 ? this.#shares.has(each) : this.#groups.includes(each),
    );
    if (group === undefined) throw new Unsupported("a key exchange other than X25519 or a NIST curve");
    this.#group = group;
    const protocols = protocolList(hello.protocol === false ? [] : [hello.protocol]);
    if (this.isTls13) this.#flight13(hello, protocols);
    else this.#flight12(hello, protocols);
  }

  #clientHello(body: Reader): void {
    if (this.#session !== undefined) throw new Unsupported("renegotiation");
    const highest = body.uint(2);
    this.#clientRandom = body.bytes(RANDOM_BYTES);
    this.#serverRandom = derivedFrom(this.#clientRandom, RANDOM_BYTES);
    this.#session = body.vector(1);
    const codes = body.codes();
    body.vector(1);
    const given = body.extensions();
    const shares = given.get(Extension.keyShare)?.list(2, (list) => [list.uint(2), list.vector(2)] as const);
    const names = given.get(Extension.serverName)?.list(2, (list) => [list.uint(1), list.vector(2)] as const);
    const versions = (given.get(Extension.versions)?.codes(1) ?? [highest]).filter((each) => each <= TLS_1_3);
    const suites = SUITES.filter(({ code }) => codes.includes(code)).map(({ name }) => name);
    this.#shares = new Map(shares);
    this.#groups = given.get(Extension.groups)?.codes() ?? [];
    this.schemes = given.get(Extension.signatureSchemes)?.codes() ?? [];
    this.sendToGuest({
      random: this.#serverRandom.readUInt32BE(),
      versions: [Math.min(...versions), Math.max(...versions)],
      suites,
      ciphers: suites,
      protocols: protocolsIn(given),
      servername: names?.[0]?.[1].toString() ?? false,
    } satisfies ClientHello);
  }

  #flight13({ chain, wantsCertificate }: ServerHello, protocols: Buffer | false): void {
    const shared = shareOf(this.#group).agree(this.#shares.get(this.#group) as Buffer);
    const keyShare = shareEntry(this.#group);
    this.#hello(vector(1, this.#session as Buffer), extensions({ versions: uint16(TLS_1_3), keyShare }));
    const keys = keys13(this.suite, shared, "handshake", this.transcript);
    this.opening = keys.client;
    this.changeCipher(keys.server);
    this.send(MessageType.encryptedExtensions, extensions({ protocols }));
    if (wantsCertificate)
      this.send(MessageType.certificateRequest, vector(1), extensions({ signatureSchemes: SCHEME_LIST }));
    this.sendChain(chain);
    this.sendVerify("server");
    this.sendFinished();
    this.#dataKeys = keys13(this.suite, shared, "data", this.transcript);
    this.sealing = this.#dataKeys.server;
  }

  #flight12({ chain, wantsCertificate }: ServerHello, protocols: Buffer | false): void {
    const share = [Buffer.of(NAMED_CURVE), uint16(this.#group), vector(1, shareOf(this.#group).publicKey)];
    this.#hello(vector(1), extensions({ protocols, renegotiationInfo: vector(1) }));
    this.sendChain(chain);
    this.send(
      MessageType.serverKeyExchange,
      ...share,
      this.sign(this.#clientRandom, this.#serverRandom, ...share),
    );
    if (wantsCertificate)
      this.send(MessageType.certificateRequest, vector(1, CERTIFICATE_TYPES), SCHEME_LIST, vector(2));
    this.send(MessageType.serverHelloDone);
  }

  #hello(session: Buffer, given: Buffer): void {
    const suite = uint16(this.suite.code);
    this.send(
      MessageType.serverHello,
      uint16(TLS_1_2),
      this.#serverRandom,
      session,
      suite,
      Buffer.of(0),
      given,
    );
  }
}
