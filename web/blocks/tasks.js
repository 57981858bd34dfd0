// Draws the steps of an agent: the blocks `plan` and `task_card`.
import { t } from '../languages/translate.js';
import { icon, make } from '../lib/dom.js';
import { drawEach, linkNodes, wordNodes } from './inline.js';
import { isObject, objectsOf, rowOf, textOf } from './json.js';
import { richNodes } from './rich_text.js';
import { paragraph } from './texts.js';

/** @typedef {(block: import('./json.js').Json, context: {budget: import('./inline.js').Budget}) => HTMLElement} Drawer */

const SIGNS = {
  pending: ['clock', t('Waiting|task')],
  in_progress: ['more', t('In progress|task')],
  complete: ['check', t('Done|task')],
  error: ['alert', t('Failed|task')],
};

/** @type {Drawer} */
export function taskElement({ title, status, details, output, sources }, { budget }) {
  const [name, label] = rowOf(SIGNS, status) ?? SIGNS.pending;
  const words = (/** @type {string} */ text) => wordNodes(text, budget);
  return make(
    'div',
    { class: 'block-task' },
    icon(name, label),
    make(
      'div',
      {},
      paragraph(words(textOf(title))),
      ...[details, output].filter(isObject).map((block) => paragraph(richNodes(block, budget), 'block-small')),
      ...drawEach(objectsOf(sources), budget, ({ url, text }) =>
        paragraph(linkNodes(url, textOf(text), words), 'block-small'),
      ),
    ),
  );
}

/** @type {Drawer} */
export const planElement = ({ title, tasks }, context) =>
  make(
    'div',
    { class: 'block-plan', role: 'group', 'aria-label': t('Steps') },
    textOf(title) ? paragraph(wordNodes(textOf(title), context.budget), 'block-title') : null,
    ...drawEach(objectsOf(tasks), context.budget, (task) => taskElement(task, context)),
  );
