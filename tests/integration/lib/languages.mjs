// The shipped translations, so that a corrected one breaks no test.
import { readFileSync } from 'node:fs';

export const catalogOf = (tag) =>
  JSON.parse(new TextDecoder().decode(readFileSync(new URL(`../../../web/languages/${tag}.json`, import.meta.url))));

/** Throws if the catalog lacks the text. */
export function translated(tag, key, values = {}) {
  const entry = catalogOf(tag)[key];
  return (entry[new Intl.PluralRules(tag).select(values.count)] ?? entry).replace(
    /\{(\w+)\}/g,
    (_, name) => values[name],
  );
}
