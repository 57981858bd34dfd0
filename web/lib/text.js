// Text as people see it: characters are grapheme clusters, and are never split.

const segmenter = Intl.Segmenter ? new Intl.Segmenter(undefined, { granularity: 'grapheme' }) : null;
const encoder = new TextEncoder();

// Returns the characters of a text. Without a Segmenter, marks stay with their base character.
export function* characters(text) {
  if (segmenter) for (const { segment } of segmenter.segment(text)) yield segment;
  else yield* text.match(/\P{M}\p{M}*|\p{M}+/gu) ?? [];
}

// Replaces each half of a surrogate pair that stands alone, which UTF-8 cannot carry, with U+FFFD.
export const wellFormed = (text) => text.replace(/\p{Surrogate}/gu, '\ufffd');

// Returns the size of a text in UTF-8.
export const byteLength = (text) => encoder.encode(text).length;

export function firstCharacter(text) { return characters(text).next().value ?? ''; }

// Returns the beginning of a text in whole characters, limited in characters, UTF-16 units and
// bytes of UTF-8.
export function cut(text, { charactersMax = Infinity, unitsMax = Infinity, bytesMax = Infinity }) {
  let end = 0;
  let count = 0;
  let bytes = 0;
  for (const character of characters(text.slice(0, unitsMax + 2))) { // the next code point may continue a character
    count += 1;
    bytes += byteLength(character);
    if (count > charactersMax || end + character.length > unitsMax || bytes > bytesMax) break;
    end += character.length;
  }
  return text.slice(0, end);
}
