/** Masks the declared secrets in finished markup: a page, or a file of XML. */
import { constants } from "node:buffer";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { unlessThrown } from "../../core/attempt.ts";
import { type Masker, masker } from "../../core/secrets/declared.ts";
import { escapeHtml, textOf } from "./html.ts";

/** A block of `embedded` data, a script or a style sheet, a tag, or text. */
const PIECE =
  /(<script type="text\/plain" id="[^"]*">)([^<]*)(?=<)|<(script|style)\b.*?<\/\3>|(<[^<>"]*(?:"[^"]*"[^<>"]*)*>)|[^<]+/gs;
/** The attributes that may have a user's text. The others give a page its structure and its looks. */
const WORDED = / (title|alt|aria-label|href|value|name|classname|message|type|data-[\w-]+)="([^"]*)/g;
/** Such an attribute is a keyword of the page's own, or a link to a file beside the page. */
const NAMING = /^ (?:(?:value|type|data-[\w-]+)="[a-z-]+|href="[^:]*)$/;

export function maskedMarkup(markup: string, mask: Masker | undefined = masker()): string {
  if (mask === undefined) return markup;
  const maskedText = (escaped: string, change = mask.text): string => {
    const text = escaped.includes("&") ? textOf(escaped) : escaped;
    const masked = change(text);
    return masked === text ? escaped : escapeHtml(masked);
  };
  const maskedAttribute = (whole: string, name: string, value: string): string =>
    ` ${name}="${maskedText(value, NAMING.test(whole) ? mask.name : mask.text)}`;
  return markup.replace(PIECE, (piece, opening?: string, data = "", code?: string, tag?: string) => {
    if (opening !== undefined) return opening + (unlessThrown(() => maskedBlock(data, mask)) ?? data);
    if (code !== undefined) return piece;
    return tag === undefined ? maskedText(piece) : tag.replace(WORDED, maskedAttribute);
  });
}

/** A block whose value is a string holds a page of a pack, which was masked when it was read. */
function maskedBlock(block: string, mask: Masker): string {
  const value: unknown = JSON.parse(
    inflateRawSync(Buffer.from(block, "base64"), { maxOutputLength: constants.MAX_STRING_LENGTH }).toString(),
  );
  const masked = typeof value === "string" ? value : mask.data(value);
  return masked === value ? block : deflateRawSync(JSON.stringify(masked)).toString("base64");
}
