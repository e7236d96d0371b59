import { execFileSync } from "node:child_process";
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

it("leaves a plain word only where programs read it", () => {
  vi.stubEnv("DB_PASSWORD", "shop");
  const names = { shop: 1, system: "shop", page: "store/shop/index.html", plan: { database: "shop" } };
  expect(masker().data({ ...names, password: "shop", url: "app:shop@db", value: "shop" })).toEqual({
    ...names,
    password: "***",
    url: "app:***@db",
    value: "***",
  });
  const link = htmlDocument({ title: "", style: "", body: html`<a href="../shop/n1.log">shop</a>` });
  expect(link).toContain('<a href="../shop/n1.log">***</a>');
});

it.each([
  "npx faultline suite shop.yaml --system shop",
  "npx faultline run --plan 'a store/shop/plan.json' --store 'a shop' --set a='\"/shop\"'",
  "cat /srv/shop/a shop/b c/my-shop-1",
])("prints a variable for a plain word, so that a shell reads %s as before", (line) => {
  vi.stubEnv("DB_PASSWORD", "shop");
  const wordsOf = (text) => execFileSync("sh", ["-c", `printf '%s\\n' ${text}`], { encoding: "utf8" });
  expect(masker().text(line)).not.toContain("shop");
  expect(wordsOf(masker().text(line))).toBe(wordsOf(line));
});
