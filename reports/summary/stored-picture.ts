/** Reads the picture of a finding back from a stored page, which may be all that is left of the finding's run. */
import { Html, html } from "../html/html.ts";

/** Marks the picture on a finding's card, so that `pictureIn` finds it. */
export function storedPicture(picture: Html): Html {
  return html`<!--picture-->${picture}<!--/picture-->`;
}

const MARKED = /(?<=<!--picture-->).*(?=<!--\/picture-->)/s;

/** The elements of pictures. None of them can load, link to or run anything. */
const ELEMENTS =
  "b|br|button|circle|code|dd|div|dl|dt|figcaption|figure|g|i|li|line|mark|ol|p|path|pre|rect|samp|span|svg|table|tbody|td|text|th|thead|time|tr|tspan|ul";
const INERT = new RegExp(
  String.raw`<!--\w+-->|<title>[^<>]*</title>|</?(?:${ELEMENTS})(?:\s+(?!on|href|form)[a-z][\w-]*(?:="[^"<>]*")?)*\s*/?>`,
  "gi",
);

/** A stored page is untrusted, so the result is undefined if the picture has any markup that pictures do not use. */
export function pictureIn(page: string, id: string): Html | undefined {
  const card = page
    .split('<article class="finding ')
    .slice(1)
    .find((each) => id !== "" && each.slice(0, each.indexOf(">")).includes(html` id="${id}"`.text));
  const [content = ""] = card?.split("</article>") ?? [];
  const [picture] = MARKED.exec(content) ?? [];
  return picture === undefined || picture.replace(INERT, "").includes("<") ? undefined : new Html(picture);
}
