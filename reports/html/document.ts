/** The frame of a page that is complete in one file: it loads nothing. */
import { version } from "../../core/version.ts";
import { type Bar, topBar } from "./frame.ts";
import { Html, html } from "./html.ts";
import { maskedMarkup } from "./masked.ts";
import { frameScript } from "./script.ts";

export interface DocumentParts {
  readonly title: string;
  readonly style: string;
  readonly body: Html;
  readonly bar?: Bar | undefined;
  /** A script besides the one that all pages have. */
  readonly script?: Html;
  /** The number of seconds after which the browser reloads the page. */
  readonly refresh?: number | undefined;
}

/** Tells the pages of this release from those of others. */
export const GENERATOR = html`<meta name="generator" content="Faultline ${version}">`;

export function htmlDocument({ title, style, body, bar, script, refresh }: DocumentParts): string {
  // The policy forbids every request and every script but the page's own, should a value ever slip through.
  const page = html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
${GENERATOR}
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'nonce-report'; img-src data:">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="referrer" content="no-referrer">
${refresh === undefined ? undefined : html`<meta http-equiv="refresh" content="${refresh}">`}<title>${title}</title>
<link rel="icon" href="data:,">
<style>${new Html(style)}</style>
<script nonce="report">${new Html(frameScript())}</script>
</head>
<body>
${topBar(bar)}
<main>${body}
<footer>Faultline ${version}</footer>
</main>
${script === undefined ? undefined : html`<script nonce="report">${script}</script>`}
</body>
</html>
`;
  return maskedMarkup(page.text);
}
