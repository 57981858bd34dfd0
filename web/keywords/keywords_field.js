// The field in which the user enters their keywords.
import { make } from '../lib/dom.js';
import { field } from '../lib/forms.js';
import { byteLength } from '../lib/text.js';
import { t, tn } from '../languages/translate.js';

const WORDS_MAX = 20;
const BYTES_MAX = 64;

/** @param {string[]} words */
function problemOf(words) {
  if (words.length > WORDS_MAX) return tn('Use at most {count} keyword.', 'Use at most {count} keywords.', WORDS_MAX);
  const word = words.find((one) => byteLength(one) > BYTES_MAX);
  return word
    ? tn(
        '“{word}” is too long: use at most {count} byte.',
        '“{word}” is too long: use at most {count} bytes.',
        BYTES_MAX,
        { word },
      )
    : '';
}

/** @param {string[]} saved */
export function keywordsField(saved) {
  /** @type {HTMLTextAreaElement} */
  const control = make('textarea', {
    id: 'notify-keywords',
    rows: '2',
    dir: 'auto',
    spellcheck: 'false',
    autocapitalize: 'off',
  });
  control.value = saved.join(', ');
  const read = () => {
    const words = control.value.split(/[,，、،\n]/).map((word) => word.replace(/\s+/g, ' ').trim());
    return [...new Set(words.filter(Boolean))];
  };
  control.addEventListener('input', () => control.setCustomValidity(problemOf(read())));
  return { element: field(t('Words or phrases'), control, t('separated by commas')), read };
}
