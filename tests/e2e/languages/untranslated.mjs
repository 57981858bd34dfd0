// Finds texts of the web UI that bypass the catalog, and calls of t() that could not be translated.
//   node tests/e2e/languages/untranslated.mjs FILE...
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parse } from 'acorn';

const TEXTS_OF = new Map([
  ['t', 1],
  ['tParts', 1],
  ['tn', 2],
  ['tnParts', 2],
]);
const EXEMPT = /\/[/*] .*not translated: \S/;
const SHOWN_KEY = /^(aria-?([lL]abel|[dD]escription)|title|placeholder|alt|label|textContent|innerText|submit)$/;
const CODE_KEY =
  /^(class|className|look|rel|style|autocomplete|aria-(describedby|labelledby|keyshortcuts)|rootMargin|authorization|d|viewBox)$/;
const CODE_CALL =
  /^(querySelector(All)?|closest|matches|matchMedia|call|RegExp|RangeError|DOMException|watchPointer|includes|startsWith|endsWith)$/;
const SHOWN_CALL = /^(replaceChildren|replaceWith|prepend|createTextNode|confirm|alert|setCustomValidity)$/;
const CLASSES = /^[a-z -]*(\bbutton\b|[a-z]-[a-z§])[a-z§ -]*$/;
const KEYS = /^(Enter|Escape|Tab|Backspace|Shift|Control|Alt|Meta)$/;
const PROSE =
  /(^|[ “(])[A-Z][a-z’]+($|[ .,:…?!])|(^| )[a-z’]+,? [a-z§“][a-z’]*($|[ .,:…§])|§,? \(?[a-z]{2,}($|[ .,)])|^[,.:]? \(?[a-z]{2,}[ )]?$/;

const nameOf = (node) => node?.property?.name ?? node?.name ?? node?.value;
const placeholdersOf = (text) => [...text.matchAll(/\{(\w+)\}/g)].map(([, name]) => name);

/** Returns 'shown', 'code' or 'unknown' for the child of `node` under `key`, where `use` is that of the node. */
function useOf(node, key, index, use) {
  const byKey = (name) => (SHOWN_KEY.test(name) ? 'shown' : CODE_KEY.test(name) ? 'code' : 'unknown');
  const callee = nameOf(node.callee);
  if (
    key === 'key' ||
    key === 'source' ||
    (node.type === 'SwitchCase' && key === 'test') ||
    /^([=!]==|in)$/.test(node.operator) ||
    key === 'quasi'
  )
    return 'code';
  if (key === 'test') return 'unknown';
  if (/^(Conditional|Logical|Binary)Expression$|^TemplateLiteral$/.test(node.type)) return use;
  if (node.type === 'Property' || node.type === 'AssignmentExpression') return byKey(nameOf(node.key ?? node.left));
  if (key !== 'arguments') return 'unknown';
  if (callee === 'setAttribute') return index === 1 ? byKey(node.arguments[0].value) : 'code';
  if (CODE_CALL.test(callee)) return 'code';
  const isShown =
    {
      make: index > 1,
      setText: index === 1,
      icon: index === 1,
      button: index === 0,
      field: true,
      Option: index === 0,
      append: index > 0 || node.arguments.length === 1,
    }[callee] ?? SHOWN_CALL.test(callee);
  return isShown === true ? 'shown' : 'unknown';
}

function problemOfCall({ arguments: all }, count) {
  const texts = all.slice(0, count);
  if (!texts.every(({ raw }) => /^['"]/.test(raw))) return 'the text must be one literal in quotes';
  const values = all[count === 2 ? 3 : 1] ?? { properties: [] };
  if (!values.properties?.every(({ key }) => key)) return '';
  const given = values.properties.map(({ key }) => nameOf(key));
  const used = texts.flatMap(({ value }) => placeholdersOf(value));
  const odd = [
    ...used.filter((name) => !given.includes(name) && (count === 1 || name !== 'count')),
    ...given.filter((name) => !used.includes(name)),
  ];
  return odd.length > 0 ? `the text and its values differ in ${odd.join(', ')}` : '';
}

const isSentence = ({ callee, arguments: all }) =>
  /^(explain|describe)/.test(callee?.name) || (TEXTS_OF.has(callee?.name) && /[.?!…](\||$)/.test(all[0].value));

const isLabeledByValue = ({ properties = [] }) =>
  properties.some(({ key, value }) => nameOf(key) === 'type' && /^(submit|button)$/.test(value.value)) &&
  properties.some(({ key, value }) => nameOf(key) === 'value' && value.raw);

/** A sentence stands alone, or beside others in sentences(), which knows how a language separates them. */
function problemOfGlue(node) {
  if (node.type === 'NewExpression' && TEXTS_OF.has(node.arguments[0]?.callee?.name) && !isSentence(node.arguments[0]))
    return 'an error must be a whole sentence';
  if (
    TEXTS_OF.has(node.callee?.name) &&
    node.arguments.at(-1).properties?.some(({ value }) => value && isSentence(value))
  )
    return 'a sentence is no placeholder';
  if (node.operator === '+' && [node.left, node.right].some((side) => TEXTS_OF.has(side?.callee?.name)))
    return 'use one text with placeholders';
  if (node.arguments?.[0]?.value === 'input' && isLabeledByValue(node.arguments[1] ?? {}))
    return 'outside the catalog: a button’s value';
  const isSpaced = node.type === 'TemplateLiteral' && node.quasis.some(({ value }) => value.raw === ' ');
  return isSpaced && node.expressions.some(isSentence) ? 'join sentences with sentences()' : '';
}

function problemOfLocale({ callee, arguments: [first] }) {
  const takesLocale = /^(toLocale(Date|Time)?String|(DateTime|Number|List|RelativeTime)Format)$/.test(nameOf(callee));
  return takesLocale && (first ? first.name === 'undefined' || first.elements : nameOf(callee) !== 'DateTimeFormat')
    ? 'pass `locale`'
    : '';
}

/** Returns a line for each problem. `// not translated: REASON` exempts its line. */
export function findUntranslated(source) {
  const lines = source.split('\n');
  const found = [];
  const report = (
    {
      loc: {
        start: { line },
      },
    },
    problem,
  ) => problem && !EXEMPT.test(lines[line - 1]) && found.push(`${line}: ${problem}`);
  (function visit(node, use) {
    const textCount = TEXTS_OF.get(node.callee?.name) ?? 0;
    const text =
      node.quasis?.map(({ value }) => value.raw).join('§') ?? (typeof node.value === 'string' ? node.value : '');
    const isProse =
      use === 'shown'
        ? /(?<!\\\w*)[a-z]{2}/i.test(text)
        : use !== 'code' && PROSE.test(text) && !CLASSES.test(text) && !KEYS.test(text);
    if (isProse) report(node, `outside the catalog: ${text}`);
    if (node.callee) report(node, textCount ? problemOfCall(node, textCount) : problemOfLocale(node));
    report(node, problemOfGlue(node));
    for (const [key, value] of Object.entries(node)) {
      [value].flat().forEach((child, i) => {
        if (child?.type && (key !== 'arguments' || i >= textCount)) visit(child, useOf(node, key, i, use));
      });
    }
  })(parse(source, { ecmaVersion: 'latest', sourceType: 'module', locations: true }), 'unknown');
  return found;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const file of process.argv.slice(2))
    for (const line of findUntranslated(readFileSync(file, 'utf8'))) console.log(`${file}:${line}`);
}
