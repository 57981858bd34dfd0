// A pseudo-language, and what it reveals on a screen: English, and texts that do not fit.
import { catalogOf } from '../../integration/lib/languages.mjs';

const ASCII = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const LETTERS = 'áḃçḋéḟĝĥíĵķĺṁñóṗɋŕšţúṽŵẋýžÁḂÇĎÉḞĜĤÍĴĶĹṀÑÓṖǪŔŠŢÚṼŴẊÝŽ';
const GROWTH = 0.4;

// Repeats letters, so that each word grows, as in German. Added words would simply wrap.
export function pseudoText(text) {
  let owed = 0.5;
  return text.replace(/\{\w+\}|./g, (piece) => {
    if (piece.length > 1) return piece;
    owed += GROWTH;
    const letter = LETTERS[ASCII.indexOf(piece)];
    if (!letter) return piece;
    const repeats = Math.floor(owed);
    owed -= repeats;
    return letter + letter.toLowerCase().repeat(repeats);
  });
}

export const pseudoCatalog = () =>
  Object.fromEntries(
    Object.entries(catalogOf('en')).map(([key, { one, other }]) => [
      key,
      one ? { one: pseudoText(one), other: pseudoText(other) } : pseudoText(other),
    ]),
  );

const namesIn = (unit) =>
  ['long', 'short'].flatMap((length) =>
    Array.from({ length: 14 }, (_, i) =>
      [{}, { day: 'numeric' }].map((more) =>
        new Date(2030, 0, 1 + 27 * i).toLocaleDateString('de', { [unit]: length, ...more }),
      ),
    ),
  );
const NOT_ENGLISH = new Set(
  [
    namesIn('month'),
    namesIn('weekday'),
    'um Uhr und oder UTC Tag Tage Jahre', // from Intl
    'raftogram raftogramctl ann desk ticket builds deploy Alertmanager', // names and ids
    'admin member bot sender backend monitor backup', // the roles of conf/roles.yaml
    'OR', // in a search
    'Chrome Linux', // the device of a session
  ]
    .join(' ')
    .match(/\p{L}+/gu),
);
// Ids, addresses, syntax, and the message of a call, which the node writes in one of its own languages.
const CODE =
  /\S*([a-z]\d|\d[a-z]|:\/\/)\S*|(?<!\S)[/@][a-z]+|\b(from|in|with|is|has|type|on|during|before|after):\S*|me in 20 minutes to|I have started a call|\| off/gi;

const RULES = {
  ours: `[${LETTERS}]+`,
  // Secrets, and the names of emoji, commands, languages and time zones. Their children are still checked.
  verbatim: `[translate=no], #recovery-codes li, #emoji-list [data-text], .emoji-note, .emoji-note *, .suggestion-sign + bdi,
    #language-choice :not([value=""]), #hours-zone option`,
  strips: '#admin-nav, #people thead tr, .filter-choice, .emoji-tabs', // they scroll sideways by design
};

// Runs in the page. Of a modal dialog it reads only that.
function readScreen({ ours, verbatim, strips }) {
  const SLACK_PX = 0.1; // any more becomes an ellipsis
  const pen = new OffscreenCanvas(1, 1).getContext('2d');
  const nameOf = (element) =>
    element.id
      ? `#${element.id}`
      : `#${element.closest('[id]')?.id} ${[element.localName, ...element.classList].join('.')}`;
  const isBeside = (rect, box) => rect.left < box.left - SLACK_PX || rect.right > box.right + SLACK_PX;
  // A font's box is taller than its letters.
  const isAboveOrBelow = (rect, box) =>
    rect.top + rect.height / 4 < box.top || rect.bottom - rect.height / 4 > box.bottom;

  function misfitOf(rects, parent, isText) {
    let [scrollsX, scrollsY, isInnermost] = [false, false, isText];
    const leaves = (box) =>
      rects.some((rect) => (!scrollsX && isBeside(rect, box)) || (!scrollsY && isAboveOrBelow(rect, box)));
    let misfit = '';
    for (let element = parent; element; element = element.parentElement) {
      const { display, clipPath, opacity, overflowX, overflowY, position } = getComputedStyle(element);
      if (clipPath === 'inset(50%)' || opacity === '0' || element.matches('.skip')) return ''; // for screen readers
      if (display === 'inline' || display === 'contents') continue;
      scrollsX ||= element.matches(strips);
      scrollsY ||= overflowY === 'auto' || overflowY === 'scroll';
      const clips = overflowX !== 'visible';
      if ((clips || isInnermost || element.matches('button')) && leaves(element.getBoundingClientRect()))
        misfit ||= `${clips ? 'cut off by' : 'overflows'} ${nameOf(element)}`;
      isInnermost &&= display.startsWith('inline');
      if (position === 'fixed') break;
    }
    return misfit || (leaves(document.documentElement.getBoundingClientRect()) ? 'outside the viewport' : '');
  }

  // A text of ours counts with its numbers and dates, but without the names in it.
  const rectsOfOurs = (node) =>
    (node.data.match(ours) ? [...node.data.matchAll(/\p{sc=Cyrillic}/u.test(node.data) ? ours : /\S+/g)] : []).flatMap(
      ({ 0: word, index }) => {
        const range = new Range();
        range.setStart(node, index);
        range.setEnd(node, index + word.length);
        return [...range.getClientRects()];
      },
    );

  // A placeholder or an option has no rectangles to ask for.
  function fitsField(field, text) {
    const { paddingLeft, paddingRight, whiteSpace } = getComputedStyle(field);
    const { fontWeight, fontSize, fontFamily } = getComputedStyle(field, field.placeholder && '::placeholder');
    if (field.matches('select') && whiteSpace === 'normal') return field.scrollHeight <= field.clientHeight;
    pen.font = `${fontWeight} ${fontSize} ${fontFamily}`;
    const arrowPx = field.matches('select') ? 16 : 0;
    const lines = field.matches('textarea') ? field.rows : 1;
    const { width } = pen.measureText(text.match(new RegExp(`.*${ours}`))?.[0] ?? '');
    return (
      width <= lines * (field.clientWidth - parseFloat(paddingLeft) - parseFloat(paddingRight) - arrowPx) + SLACK_PX
    );
  }

  const root =
    document.activeElement.closest('dialog:modal') ??
    [...document.querySelectorAll('dialog:modal')].at(-1) ??
    document.body;
  const texts = [['title', document.title]];
  const misfits = [];
  for (const element of [root, ...root.querySelectorAll(':not(svg *)')]) {
    if (!(element.closest('select') ?? element).checkVisibility({ visibilityProperty: true })) continue;
    const nodes = [...element.childNodes].filter((node) => node instanceof Text && node.data.trim());
    const labels = ['aria-label', 'aria-description', 'title', 'placeholder', 'alt', 'label'].map((name) =>
      element.getAttribute(name),
    );
    const contents = ['::before', '::after'].map(
      (part) => getComputedStyle(element, part).content.match(/^"(.*)"/)?.[1],
    );
    for (const text of [...nodes.map(({ data }) => data), ...labels, ...contents])
      if (text && !element.matches(verbatim)) texts.push([nameOf(element), text]);
    const report = (misfit, text) =>
      misfit && misfits.push(`${nameOf(element)}: ${misfit}: ${text.trim().slice(0, 60)}`);
    for (const node of nodes) report(misfitOf(rectsOfOurs(node), element, true), node.data);
    if (element.matches('button, input, select'))
      report(misfitOf([element.getBoundingClientRect()], element, false), 'the control');
    if (contents.join().match(ours) && element.scrollWidth > element.clientWidth)
      report('overflows', contents.join(''));
    const inField = element.matches(':placeholder-shown') ? element.placeholder : element.selectedOptions?.[0]?.text;
    if (inField && !fitsField(element, inField)) report('too long for its field', inField);
  }
  return { texts, misfits };
}

/** Resolves to a line for each finding on the page's present screen. */
export async function inspect(page) {
  const { texts, misfits } = await page.evaluate(readScreen, RULES);
  const isEnglish = (text) =>
    text
      .replace(CODE, ' ')
      .match(/\p{L}+/gu)
      ?.some((word) => /[a-z]{2}/i.test(word) && !NOT_ENGLISH.has(word));
  return [
    ...texts.filter(([, text]) => isEnglish(text)).map(([name, text]) => `${name}: English: ${text}`),
    ...misfits,
  ];
}
