import { expect, it } from "vitest";
import { Html } from "../html/html.ts";
import { pictureIn, storedPicture } from "./stored-picture.ts";

const card = (id, picture) =>
  `<article class="finding invalid" id="${id}">${picture && storedPicture(new Html(picture)).text}</article>`;

it("finds the picture of the right finding", () => {
  const picture = '<svg viewBox="0 0 1 1"><path d="M0 0"/><text>a &lt; b</text></svg>';
  const page = card("F-1", "") + card("F-2", picture);
  expect(["F-1", "F-2", "F-3"].map((id) => pictureIn(page, id)?.text)).toEqual([
    undefined,
    picture,
    undefined,
  ]);
});

it.each([
  '<script nonce="report">f()</script>',
  '<svg onload="f()"></svg>',
  "<svg/ONLOAD=f()>",
  '<a href="elsewhere.html">a</a>',
  '<button formaction="/">a</button>',
  "<style>p{}</style>",
  "<<b>script>",
  '<p title="',
])("takes no picture that has %s", (markup) => {
  expect(pictureIn(card("F-1", markup), "F-1")).toBeUndefined();
});
