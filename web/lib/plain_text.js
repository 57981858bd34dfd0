// Lets a parser that knows ASCII read what keyboards and input methods type in other languages.

const ZEROS = [0x660, 0x6f0, 0x966, 0xe50, 0xff10]; // Arabic, Persian, Devanagari, Thai and full-width digits

/** @param {string} digit */
function asciiDigit(digit) {
  const value = ZEROS.map((zero) => digit.charCodeAt(0) - zero).find((offset) => offset >= 0 && offset <= 9);
  return value === undefined ? digit : String(value);
}

/**
 * Has ASCII for spaces, digits and full-width characters. Every character keeps its index.
 * @param {string} text
 */
export const plainText = (text) =>
  text
    .replace(/\p{Zs}/gu, ' ')
    .replace(/\p{Nd}/gu, asciiDigit)
    .replace(/[！-～]/g, (wide) => String.fromCharCode(wide.charCodeAt(0) - 0xfee0));
