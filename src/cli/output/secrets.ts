/** Masks the declared secrets in all that a command prints. */
import { isUtf8 } from "node:buffer";
import { forgetSecrets, masker, secretsThatAreNames } from "../../../core/secrets/declared.ts";
import { readProjectSecrets } from "../../store/secrets/references.ts";
import { warn } from "./terminal.ts";

// biome-ignore lint/suspicious/noControlCharactersInRegex: A colour's code must not count as a part of the next word.
const BETWEEN_COLOURS = /(\u001b\[[\d;]*m)|[^\u001b]+/g;

let isMasking = true;

/** Begins a command with the secrets of `.env`. Those of the environment are always declared. */
export function declareProjectSecrets(): void {
  forgetSecrets();
  readProjectSecrets();
}

/** Ends a command. No mask can hide a word that a reader knows as the name of a folder or a system. */
export function warnOfPlainWords(): void {
  for (const variable of secretsThatAreNames())
    warn(
      `the secret ${variable} is a plain word that also occurs in a name or a path, so it stays readable in links and in JSON. Printed paths and commands need that variable in your shell. Use a long random value instead.`,
    );
}

/** For text that may have colours. Call it before a line is broken or cut, which may split a secret. */
export function maskedLine(text: string): string {
  const mask = masker();
  return mask ? text.replace(BETWEEN_COLOURS, (piece, colour) => colour ?? mask.text(piece)) : text;
}

export function maskSecretsIn(stream: NodeJS.WriteStream): void {
  const { write } = stream;
  stream.write = (chunk: string | Uint8Array, ...rest: readonly unknown[]): boolean => {
    const isText = isMasking && masker() !== undefined && (typeof chunk === "string" || isUtf8(chunk));
    const text = isText ? (typeof chunk === "string" ? chunk : Buffer.from(chunk).toString()) : undefined;
    const masked = text && maskedLine(text);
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
