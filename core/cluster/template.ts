/** Messages without what differs from one occurrence to the next. */

/** Characters that tell two messages apart; what follows mostly quotes data. */
export const LENGTH = 120;
/** The message of a structured log entry. */
const MESSAGE = /"(?:msg|message)":\s*"((?:[^"\\]|\\.)*)/;

/** The first line of `text`, or the message of a log entry in it, with `#` for every word that has a digit. */
export function template(text: string): string {
  const head = text.slice(0, 1_000);
  const message = MESSAGE.exec(head)?.[1] ?? (head.split("\n", 1)[0] as string);
  return message
    .replace(/[\w./:+-]+/g, (word) => (/\d/.test(word) ? "#" : word))
    .replace(/#(?:[\s,]+#)+/g, "#")
    .trim()
    .slice(0, LENGTH);
}
