/** Masks the declared secrets in all that a command prints. */
import { isUtf8 } from "node:buffer";
import { noteEnvFile } from "../../../cluster/services/launch.ts";
import { declareSecret, forgetSecrets, masker } from "../../../core/secrets/declared.ts";
import { collecting, Secrets } from "../../../core/secrets/secrets.ts";

// biome-ignore lint/suspicious/noControlCharactersInRegex: A colour's code must not count as a part of the next word.
const BETWEEN_COLOURS = /(\u001b\[[\d;]*m)|[^\u001b]+/g;

let isMasking = true;

/** Begins a command with the secrets of `.env`. Those of the environment are always declared. */
export function declareProjectSecrets(): void {
  forgetSecrets();
  const secrets = new Secrets();
  collecting.add(secrets);
  noteEnvFile(".env");
  collecting.delete(secrets);
  for (const secret of secrets.values()) declareSecret(secret);
}

export function maskSecretsIn(stream: NodeJS.WriteStream): void {
  const { write } = stream;
  stream.write = (chunk: string | Uint8Array, ...rest: readonly unknown[]): boolean => {
    const mask = isMasking && (typeof chunk === "string" || isUtf8(chunk)) ? masker() : undefined;
    const text = mask && (typeof chunk === "string" ? chunk : Buffer.from(chunk).toString());
    const masked = text?.replace(BETWEEN_COLOURS, (piece, colour) => colour ?? mask?.text(piece));
    return Reflect.apply(write, stream, [masked === text ? chunk : masked, ...rest]);
  };
}

/** For JSON, whose strings are masked already, and whose numbers and names must stay. */
export function writeAsItIs(write: () => void): void {
  isMasking = false;
  try {
    write();
  } finally {
    isMasking = true;
  }
}
