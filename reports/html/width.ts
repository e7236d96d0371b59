/** How many columns a text takes in a terminal. */

const WIDE =
  /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff01-\uff60\u{20000}-\u{3fffd}\p{Emoji_Presentation}]/u;
const NO_WIDTH = /[\p{Mn}\p{Cf}]/u;

/** Chinese, Japanese and Korean letters take two columns, and a combining accent takes none. */
export function widthOf(text: string): number {
  return [...text].reduce((sum, each) => sum + (NO_WIDTH.test(each) ? 0 : WIDE.test(each) ? 2 : 1), 0);
}

/** The longest beginning of `text` that fits into `columns`. It has at least one character. */
export function beginningOf(text: string, columns: number): string {
  let [fitting, used] = ["", 0];
  for (const character of text) {
    used += widthOf(character);
    if (used > columns && fitting !== "") break;
    fitting += character;
  }
  return fitting;
}
