// Checks a language's catalog against the English texts.

/** @typedef {Record<string, string | Record<string, string>>} Catalog */

export const FORMS = ['zero', 'one', 'two', 'few', 'many', 'other'];

/** @type {(text: string) => string} */
const placeholdersOf = (text) => [...new Set(text.match(/\{\w+\}|[{|}]/g))].sort().join(' ');

/** @type {(entry: Catalog[string] | undefined) => [form: string, text: string][]} Without the empty ones, which are missing. */
export const formsOf = (entry) =>
  FORMS.flatMap((form) => {
    const text = (typeof entry === 'string' ? { other: entry } : entry)?.[form];
    return text ? [[form, text]] : [];
  });

/** @type {(tag: string) => string[]} The plural form of each count up to 199, as LANGUAGE_COUNTS has them. */
export function formsByCount(tag) {
  const rules = new Intl.PluralRules(tag);
  return Array.from({ length: 200 }, (_, count) => rules.select(count));
}

/** @type {(tag: string, catalog: Catalog, sources: Map<string, import('./extract.mjs').Source>) => string[]} */
export function findProblems(tag, catalog, sources) {
  const counted = formsByCount(tag);
  const { pluralCategories } = new Intl.PluralRules(tag).resolvedOptions(); // also those for millions, or Weblate's parser shifts them
  return [...sources].flatMap(([key, { one, other }]) => {
    const forms = new Map(formsOf(catalog[key]));
    const lacking = forms.size === 0 ? [] : (one ? pluralCategories : ['other']).filter((form) => !forms.has(form));
    // A form that is for one number may say it in words.
    const differing = [...forms].filter(
      ([form, text]) =>
        placeholdersOf(one && counted.indexOf(form) === counted.lastIndexOf(form) ? `${text}{count}` : text) !==
        placeholdersOf(other),
    );
    return [
      ...lacking.map((form) => `${tag}.json: "${key}" lacks the form "${form}"`),
      ...differing.map(
        ([, text]) => `${tag}.json: "${text}" must have the placeholders of "${other}", and no other {, | or }`,
      ),
    ];
  });
}
