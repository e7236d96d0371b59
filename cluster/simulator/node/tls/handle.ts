/**
 * What stands in for OpenSSL under Node's `TLSSocket`. The handshake has the three flights of TLS 1.3, and negotiates
 * the version, the suite, the protocol and the certificates. No session is ever resumed. Node calls the public methods.
 */

import { createHash, type KeyObject } from "node:crypto";
import type { EventLoop } from "../event-loop.ts";
import type { Carrier } from "../stream-handle.ts";
import { ClientBridge } from "./bridge/client.ts";
import { Channel, TLS_ELSEWHERE } from "./channel.ts";
import { type Credentials, certificateOf, credentialsOf, type NativeContext } from "./context.ts";
import { type ClientHello, type ServerHello, TLS_1_3 } from "./messages.ts";
import { allows, KeyUsage } from "./usage.ts";
import { isSelfSigned, type Verification, verify } from "./verification.ts";

const VERSIONS = ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"];

export class TlsHandle extends Channel {
  /** Set by Node. */
  onhandshakedone: (() => void) | undefined;
  oncertcb: ((hello: object) => void) | undefined;
  ALPNCallback: ((protocols: Buffer) => number | undefined) | undefined;
  sni_context: NativeContext | undefined;
  readonly #isServer: boolean;
  readonly #context: NativeContext;
  #clientHello: ClientHello | undefined;
  #serverHello: ServerHello | undefined;
  #peer: Verification | undefined;
  #servername: string | false = false;
  #protocols: readonly string[] = [];
  #wantsCertificate = false;
  #needsCertificate = false;

  constructor(loop: EventLoop, socket: Carrier, busy: boolean, context: NativeContext, isServer: boolean) {
    super(loop, socket, busy);
    this.#context = context;
    this.#isServer = isServer;
  }

  start(): void {
    this.#clientHello = {
      random: this.loop.random(),
      versions: versionsOf(this.#context),
      suites: this.#credentials.suites,
      ciphers: this.#credentials.ciphers,
      protocols: this.#protocols,
      servername: this.#servername,
    };
    this.offer(new ClientBridge(() => this.privateKey()));
    this.send(this.#clientHello);
  }

  /** The server has chosen its certificate. */
  certCbDone(): void {
    const hello = this.#clientHello as ClientHello;
    const { chain, suites, ciphers } = this.#credentials;
    const [min, max] = versionsOf(this.#context);
    const version = Math.min(max, hello.versions[1]);
    if (version < Math.max(min, hello.versions[0]))
      return void this.fail("unsupported protocol", "tlsv1 alert protocol version");
    const protocol = this.#chooseProtocol(hello.protocols);
    if (protocol === undefined)
      return void this.fail("no application protocol", "tlsv1 alert no application protocol");
    const signature = chain[0]?.publicKey.asymmetricKeyType === "rsa" ? "RSA" : "ECDSA";
    const suite =
      version === TLS_1_3
        ? suites.find((each) => hello.suites.includes(each))
        : `ECDHE-${signature}-AES128-GCM-SHA256`;
    // Below TLS 1.3, OpenSSL does not offer an ECDSA key that may not sign.
    const isUsable =
      chain[0] && (version === TLS_1_3 || signature === "RSA" || allows(chain[0], KeyUsage.signing));
    if (suite === undefined || !isUsable)
      return void this.fail("no shared cipher", "sslv3 alert handshake failure");
    if (version < TLS_1_3 && !(ciphers.includes(suite) && hello.ciphers.includes(suite)))
      this.loop.refuse(`ciphers without ${suite} below TLS 1.3`, "add that one, or allow TLS 1.3");
    this.#serverHello = {
      version,
      suite,
      protocol,
      wantsCertificate: this.#wantsCertificate,
      chain: this.#chain(),
    };
    this.send(this.#serverHello);
  }

  setVerifyMode(requestCert: boolean, rejectUnauthorized: boolean): void {
    this.#wantsCertificate = requestCert;
    this.#needsCertificate = requestCert && rejectUnauthorized;
  }

  setServername(name: string): void {
    this.#servername = name;
  }

  getServername(): string | false {
    return this.#servername;
  }

  /** Each name follows a byte with its length. */
  setALPNProtocols(names: Buffer): void {
    const protocols: string[] = [];
    for (let at = 0; at < names.length; at += 1 + names.readUInt8(at))
      protocols.push(names.toString("latin1", at + 1, at + 1 + names.readUInt8(at)));
    this.#protocols = protocols;
  }

  getALPNNegotiatedProtocol(): string | false {
    return this.#serverHello?.protocol ?? false;
  }

  setKeyCert(context: NativeContext): void {
    this.sni_context = context;
  }

  verifyError(): Error | null {
    return this.loop.adopt(this.#peer?.error ?? null);
  }

  getPeerCertificate(detailed: boolean): object | undefined {
    const chain = this.#peer?.chain ?? [];
    const shown = chain.map((certificate) => this.loop.adopt(certificate.toLegacyObject()));
    for (const [depth, certificate] of chain.entries()) {
      const issuerCertificate = shown[depth + 1] ?? (isSelfSigned(certificate) ? shown[depth] : undefined);
      if (detailed && issuerCertificate !== undefined)
        Object.assign(shown[depth] as object, { issuerCertificate });
    }
    return shown[0];
  }

  getCertificate(): object | undefined {
    return this.loop.adopt(this.#credentials.chain[0]?.toLegacyObject());
  }

  hasPeerCertificate(): boolean {
    return this.#peer?.chain[0] !== undefined;
  }

  getPeerX509Certificate(): unknown {
    return this.#peer?.chain[0]?.raw;
  }

  getX509Certificate(): unknown {
    return this.#credentials.chain[0]?.raw;
  }

  getProtocol(): string | undefined {
    return VERSIONS.at((this.#serverHello?.version ?? TLS_1_3) - TLS_1_3 - 1);
  }

  getCipher(): object | undefined {
    const name = this.#serverHello?.suite;
    const standardName = name?.replace(/^ECDHE-(\w+)-AES(\d+)-GCM-/, "TLS_ECDHE_$1_WITH_AES_$2_GCM_");
    return name === undefined
      ? undefined
      : this.loop.adopt({ name, standardName, version: this.getProtocol() });
  }

  getEphemeralKeyInfo(): object | null {
    return this.#isServer ? null : this.loop.adopt({ type: "ECDH", name: "X25519", size: 253 });
  }

  getFinished(): Buffer | undefined {
    return this.#serverHello && this.exportKeyingMaterial(48, `finished ${this.#isServer}`);
  }

  getPeerFinished(): Buffer | undefined {
    return this.#serverHello && this.exportKeyingMaterial(48, `finished ${!this.#isServer}`);
  }

  /** The result is the same at both ends of a connection, and differs for any other. */
  exportKeyingMaterial(outputLength: number, label: string, context: Uint8Array = Buffer.alloc(0)): Buffer {
    if (this.isTranslated) this.loop.refuse("the keying material of TLS with a Linux program", TLS_ELSEWHERE);
    return createHash("shake256", { outputLength })
      .update(`${this.#clientHello?.random} ${label}`)
      .update(context)
      .digest();
  }

  isSessionReused(): boolean {
    return false;
  }

  setMaxSendFragment(size: number): number {
    return Number(size >= 512 && size <= 16_384);
  }

  protected privateKey(): KeyObject | undefined {
    return this.#credentials.key?.();
  }

  protected handshake(message: object): void {
    if (this.#clientHello === undefined) {
      this.#clientHello = message as ClientHello;
      this.#servername = this.#clientHello.servername;
      this.oncertcb?.({ servername: this.#servername || "", OCSPRequest: false });
      return;
    }
    const { chain } = message as ServerHello;
    if (this.#isServer && this.#needsCertificate && chain.length === 0)
      return void this.fail("peer did not return a certificate", "tlsv13 alert certificate required");
    this.#peer = verify(
      this.loop,
      this.#credentials,
      chain.map(certificateOf),
      this.#isServer ? "client" : "server",
    );
    if (!this.#isServer) {
      this.#serverHello = message as ServerHello;
      this.send({ chain: this.#serverHello.wantsCertificate ? this.#chain() : [] });
    }
    this.establish();
    this.onhandshakedone?.();
  }

  get #credentials(): Credentials {
    const own = credentialsOf(this.loop, this.#context);
    if (this.sni_context === undefined) return own;
    const chosen = credentialsOf(this.loop, this.sni_context);
    return chosen.chain.length > 0
      ? chosen
      : { ...chosen, chain: own.chain, ...(own.key && { key: own.key }) };
  }

  /** OpenSSL completes a lone certificate from the authorities that it trusts. */
  #chain(): string[] {
    const own = this.#credentials;
    const lone = own.chain.length === 1 && own.trusted.length > 0;
    return (lone ? verify(this.loop, own, own.chain, "server").chain : own.chain).map(String);
  }

  /** False if either end names none, and undefined if they have none in common. */
  #chooseProtocol(offered: readonly string[]): string | false | undefined {
    if (offered.length === 0) return false;
    if (this.ALPNCallback === undefined)
      return this.#protocols.length > 0 && this.#protocols.find((each) => offered.includes(each));
    const names = offered.map((name) => String.fromCharCode(name.length) + name).join("");
    const at = this.ALPNCallback(Buffer.from(names, "latin1"));
    return at === undefined ? undefined : names.slice(at + 1, at + 1 + names.charCodeAt(at));
  }
}

/** Without sessions and keys, these have nothing to do or to return. Callbacks that are set are always called. */
const IDLE =
  `destroySSL enableALPNCb enableCertCb enableKeylogCallback enableSessionCallbacks getSession getTLSTicket
  setSession`.split(/\s+/);
const REFUSED = {
  enablePskCallback: "the option pskCallback of tls",
  enableTrace: "tls.TLSSocket.enableTrace",
  getSharedSigalgs: "tls.TLSSocket.getSharedSigalgs",
  renegotiate: "tls.TLSSocket.renegotiate",
  requestOCSP: "the option requestOCSP of tls",
  useUserBuffer: "the option onread of tls.connect",
};

for (const name of IDLE) Reflect.set(TlsHandle.prototype, name, () => {});
for (const [name, what] of Object.entries(REFUSED))
  Reflect.set(TlsHandle.prototype, name, function (this: TlsHandle) {
    this.loop.refuse(what, TLS_ELSEWHERE);
  });

function versionsOf(context: NativeContext): [min: number, max: number] {
  return [context.getMinProto(), context.getMaxProto() || TLS_1_3];
}
