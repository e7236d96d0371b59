/** The client's part of a real handshake, for a guest that connects to a Linux program. */
import { type ClientFinished, type ClientHello, type ServerHello, TLS_1_2, TLS_1_3 } from "../messages.ts";
import { Bridge, Unsupported } from "./bridge.ts";
import { keys12, keys13, type Protection, SUITES } from "./ciphers.ts";
import { MessageType, RANDOM_BYTES, type Reader, uint16, vector } from "./encoding.ts";
import { Extension, extensions, protocolList, protocolsIn, SCHEME_LIST, shareEntry } from "./extensions.ts";
import { derivedFrom, GROUPS, shareOf } from "./public-keys.ts";

/** How the random of a ServerHello begins if that is a HelloRetryRequest. */
const RETRY = "cf21ad74e59a6111";

export class ClientBridge extends Bridge {
  #clientRandom: Buffer | undefined;
  #serverRandom!: Buffer;
  #group = 0;
  #shared!: Buffer;
  #handshakeKeys!: Protection;
  #dataKeys!: Protection;
  #chain: readonly string[] = [];
  #protocol: string | undefined;
  #wantsCertificate = false;

  protected guestSent(message: object): void {
    if (this.#clientRandom === undefined) this.#hello(message as ClientHello);
    else this.#finish(message as ClientFinished);
  }

  protected programSent(type: number, body: Reader): void {
    if (type === MessageType.serverHello) this.#serverHello(body);
    else if (type === MessageType.encryptedExtensions) [this.#protocol] = protocolsIn(body.extensions());
    else if (type === MessageType.certificate) this.#chain = this.readChain(body);
    else if (type === MessageType.certificateRequest) {
      body.vector(1);
      this.schemes = (this.isTls13 ? body.extensions().get(Extension.signatureSchemes) : body)?.codes() ?? [];
      this.#wantsCertificate = true;
    } else if (type === MessageType.serverKeyExchange) {
      body.uint(1);
      this.#agree(body.uint(2), body.vector(1));
    } else if (type === (this.isTls13 ? MessageType.finished : MessageType.serverHelloDone))
      this.#serverDone();
    else if (type !== MessageType.certificateVerify && type !== MessageType.finished)
      throw new Unsupported("renegotiation");
  }

  #hello({ random, versions: [min, max], suites, ciphers, protocols, servername }: ClientHello): void {
    const versions = [TLS_1_3, TLS_1_2].filter((version) => min <= version && version <= max);
    // A list such as "HIGH" names no cipher.
    const offered = SUITES.filter(
      ({ name, version }) =>
        versions.includes(version) &&
        (version === TLS_1_3 ? suites.includes(name) : ciphers.length === 0 || ciphers.includes(name)),
    );
    if (offered.length === 0) throw new Unsupported("a version below 1.2");
    // With a share for each group, no server has to ask for another.
    const shares = GROUPS.map(shareEntry);
    this.#clientRandom = derivedFrom(String(random), RANDOM_BYTES);
    this.send(
      MessageType.clientHello,
      uint16(TLS_1_2),
      this.#clientRandom,
      vector(1),
      vector(2, ...offered.map(({ code }) => uint16(code))),
      vector(1, Buffer.of(0)),
      extensions({
        serverName: servername !== false && vector(2, Buffer.of(0), vector(2, Buffer.from(servername))),
        groups: vector(2, ...GROUPS.map(uint16)),
        pointFormats: vector(1, Buffer.of(0)),
        signatureSchemes: SCHEME_LIST,
        protocols: protocolList(protocols),
        renegotiationInfo: vector(1),
        versions: vector(1, ...versions.map(uint16)),
        keyShare: versions.includes(TLS_1_3) && vector(2, ...shares),
      }),
    );
  }

  #serverHello(body: Reader): void {
    body.uint(2);
    this.#serverRandom = body.bytes(RANDOM_BYTES);
    if (this.#serverRandom.toString("hex").startsWith(RETRY)) throw new Unsupported("a HelloRetryRequest");
    body.vector(1);
    const chosen = body.uint(2);
    const suite = SUITES.find(({ code }) => code === chosen);
    if (suite === undefined) throw new Unsupported(`the cipher suite ${chosen}`);
    this.suite = suite;
    body.uint(1);
    const given = body.extensions();
    [this.#protocol] = protocolsIn(given);
    const share = given.get(Extension.keyShare);
    if (share === undefined) return;
    this.#agree(share.uint(2), share.vector(2));
    ({ client: this.#handshakeKeys, server: this.opening } = keys13(
      suite,
      this.#shared,
      "handshake",
      this.transcript,
    ));
  }

  #agree(group: number, peer: Buffer): void {
    this.#group = group;
    this.#shared = shareOf(group).agree(peer);
  }

  #serverDone(): void {
    const { suite } = this;
    if (this.isTls13)
      ({ client: this.#dataKeys, server: this.opening } = keys13(
        suite,
        this.#shared,
        "data",
        this.transcript,
      ));
    else {
      const keys = keys12(suite, this.#shared, this.#clientRandom as Buffer, this.#serverRandom);
      ({ client: this.#dataKeys, server: this.pending } = keys);
    }
    this.sendToGuest({
      version: suite.version,
      suite: suite.name,
      protocol: this.#protocol ?? false,
      wantsCertificate: this.#wantsCertificate,
      chain: this.#chain,
    } satisfies ServerHello);
  }

  /** In TLS 1.2, data follows without waiting for the server's Finished (RFC 7918). */
  #finish({ chain }: ClientFinished): void {
    if (this.isTls13) this.changeCipher(this.#handshakeKeys);
    if (this.#wantsCertificate) this.sendChain(chain);
    if (!this.isTls13) this.send(MessageType.clientKeyExchange, vector(1, shareOf(this.#group).publicKey));
    if (chain.length > 0) this.sendVerify("client");
    if (!this.isTls13) this.changeCipher(this.#dataKeys);
    this.sendFinished();
    this.sealing = this.#dataKeys;
  }
}
