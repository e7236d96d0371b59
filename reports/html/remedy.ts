/** The last clause of a message, after a semicolon. A longer one is quoted data rather than advice. */
const REMEDY = /; [^;]{1,300}$/s;

/** Cuts a message to `limit` characters, besides the remedy at its end, which stays whole. */
export function abridged(message: string, limit: number): string {
  if (message.length <= limit) return message;
  const [remedy = ""] = REMEDY.exec(message) ?? [];
  return message.length - remedy.length <= limit ? message : `${wordsWithin(message, limit)}…${remedy}`;
}

/** The beginning of a longer text. It ends with a whole word, unless that would cost half of the `limit`. */
export function wordsWithin(text: string, limit: number): string {
  const space = text.lastIndexOf(" ", limit);
  return text.slice(0, space > limit / 2 ? space : limit);
}
