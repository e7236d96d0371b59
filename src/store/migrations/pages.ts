/** The little that is read back from stored pages. */
import { Html } from "../../../reports/html/html.ts";
import { storedPicture } from "../../../reports/summary/stored-picture.ts";

/** The first pages did not name their generator, and had this element in its place. */
const POLICY =
  /^(<!doctype html>\s+<html lang="en">\s+<head>\s+<meta charset="utf-8">\s+)(?=<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; (?:script-src 'nonce-report'; )?img-src data:">)/;

/** The beginning of a file, which names Faultline as its generator if it is a page of any release. */
export function withGenerator(head: string): string {
  return head.replace(POLICY, '$1<meta name="generator" content="Faultline 0">');
}

const CARD = '<article class="finding ';
/** Up to release 0.7, a picture had no marks, and was followed by the script or the commands. */
const UNMARKED =
  /<div class="(?:evidence|scroll)">.*?(?=(?:<p class="muted">[^<]*<\/p>)?<pre>|<div class="repeat">|<\/details>|<\/article>|$)/s;

/** The page of a campaign, with marks around the picture of each finding. */
export function withMarkedPictures(page: string): string {
  const [start = "", ...cards] = page.split(CARD);
  const marked = cards.map((card) =>
    card.includes("<!--picture-->")
      ? card
      : card.replace(UNMARKED, (text) => storedPicture(new Html(text)).text),
  );
  return [start, ...marked].join(CARD);
}

/** Releases 0.4 and 0.5 marked an interrupted night only by the command on its page, and stored no readings. */
export function isPageOfInterruptedNight(page: string, hasReadings: boolean): boolean {
  return !hasReadings && page.includes("--resume");
}
