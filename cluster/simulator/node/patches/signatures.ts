/** Node's function checks the arguments and does the work. Where OpenSSL drew random numbers, the work is done again. */
import crypto, { KeyObject, type SignKeyObjectInput } from "node:crypto";
import { curveOf } from "../crypto/keys.ts";
import { encryptOaep, encryptPkcs1, inDer, signEcdsa, signPss } from "../crypto/randomized.ts";
import { intercept } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import { bytesOf } from "../fs/arguments.ts";

const { RSA_NO_PADDING, RSA_PKCS1_PADDING, RSA_PKCS1_PSS_PADDING, RSA_PSS_SALTLEN_DIGEST } = crypto.constants;
const ELSEWHERE = "use --place processes";

export function patchSignatures(): void {
  intercept(crypto, "sign", (loop, args, real) => {
    const signature = real.apply(crypto, args);
    return seededSignature(loop, String(args[0] ?? "sha256"), () => dataOf(args[1]), args[2]) ?? signature;
  });
  const signers = new WeakMap<object, { readonly hash: string; readonly chunks: Buffer[] }>();
  intercept(crypto, "createSign", (_, args, real) => {
    const signer = real.apply(crypto, args) as object;
    signers.set(signer, { hash: String(args[0]), chunks: [] });
    return signer;
  });
  intercept(crypto.Sign.prototype, "update", function (_, args, real) {
    real.apply(this, args);
    signers.get(this)?.chunks.push(Buffer.from(bytesOf(args[0], args[1] as BufferEncoding)));
    return this;
  });
  intercept(crypto.Sign.prototype, "sign", function (loop, args, real) {
    const signature = real.apply(this, args);
    const { hash = "", chunks } = signers.get(this) ?? {};
    const data = (): Buffer => Buffer.concat(chunks ?? loop.refuse("new crypto.Sign", "use createSign"));
    const seeded = seededSignature(loop, hash, data, args[0]);
    return (
      (typeof signature === "string" ? seeded?.toString(args[1] as BufferEncoding) : seeded) ?? signature
    );
  });
  intercept(crypto, "publicEncrypt", (loop, args, real) => {
    const encrypted = real.apply(crypto, args);
    const { padding, oaepHash = "sha1", oaepLabel = "", mgf1Hash = oaepHash, encoding } = Object(args[0]);
    if (padding === RSA_NO_PADDING) return encrypted;
    if (mgf1Hash !== oaepHash) loop.refuse("the option mgf1Hash of crypto.publicEncrypt", ELSEWHERE);
    const [key, data] = [keyOf(args[0], crypto.createPublicKey), dataOf(args[1], encoding)];
    return padding === RSA_PKCS1_PADDING
      ? encryptPkcs1(loop, key, data)
      : encryptOaep(loop, key, oaepHash, data, dataOf(oaepLabel, encoding));
  });
}

/** Undefined for a kind of signature that has no random numbers in it. */
function seededSignature(
  loop: EventLoop,
  hash: string,
  data: () => Buffer,
  given: unknown,
): Buffer | undefined {
  const key = keyOf(given, crypto.createPrivateKey);
  const { asymmetricKeyType: type, asymmetricKeyDetails: { namedCurve, modulusLength = 0 } = {} } = key;
  const { padding, saltLength, dsaEncoding } = Object(given) as SignKeyObjectInput;
  if (type === "ed25519" || type === "ed448" || (type === "rsa" && padding !== RSA_PKCS1_PSS_PADDING))
    return undefined;
  if (curveOf(namedCurve) !== undefined) {
    const halves = signEcdsa(loop, key, hash, data());
    return dsaEncoding === "ieee-p1363" ? halves : inDer(halves);
  }
  if (type !== "rsa") loop.refuse(`a signature with a key of the type ${namedCurve ?? type}`, ELSEWHERE);
  const digest = crypto.hash(hash, "", "buffer").length;
  const longest = Math.ceil((modulusLength - 1) / 8) - digest - 2;
  const salt = saltLength === RSA_PSS_SALTLEN_DIGEST ? digest : (saltLength ?? longest);
  return signPss(loop, key, hash, data(), salt < 0 ? longest : salt);
}

/** `given` is a key in any form, or options with one. */
function keyOf(given: unknown, parse: (input: string) => KeyObject): KeyObject {
  const key: unknown = Object(given).key ?? given;
  if (key instanceof KeyObject) return key;
  return key instanceof CryptoKey ? KeyObject.from(key) : parse(given as string);
}

function dataOf(given: unknown, encoding?: BufferEncoding): Buffer {
  return bytesOf(given instanceof ArrayBuffer ? new Uint8Array(given) : given, encoding);
}
