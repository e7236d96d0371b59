import { afterEach, expect, it, vi } from "vitest";
import { forgetSecrets, masker } from "../../core/secrets/declared.ts";
import { htmlDocument } from "./document.ts";
import { embedded, extracted, html } from "./html.ts";

afterEach(() => {
  vi.unstubAllEnvs();
  forgetSecrets();
});

const pageWith = (text) =>
  htmlDocument({
    title: text,
    style: ".invalid{color:red}",
    body: html`<p class="invalid" title="for ${text}">${text} <b>or ${text}.</b></p>${embedded("data", { note: `for ${text}`, n: 123456 })}`,
  });

it.each(["4f9a1c77e2d05b38", `a<b>&"c'1`, "123456", "swordfish", "invalid"])(
  "masks %s in a page's text, attributes and data, and leaves its structure alone",
  (secret) => {
    const expected = pageWith("***");
    vi.stubEnv("MY_SECRET", secret);
    expect(pageWith(secret)).toBe(expected);
    expect(extracted(pageWith(secret), "data", 100)).toEqual({ note: "for ***", n: 123456 });
  },
);

it("leaves a plain word where programs read it", () => {
  vi.stubEnv("DB_PASSWORD", "shop");
  const data = { shop: "shop", page: "store/shop/index.html", command: "faultline suite shop.yaml" };
  expect(masker().data({ ...data, password: "shop", url: "app:shop@db" })).toEqual({
    ...data,
    password: "***",
    url: "app:***@db",
  });
});
