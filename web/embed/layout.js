// The elements of the embedded chat. They have the ids and classes of index.html, by which the shared parts find them.
import { icon, make } from '../lib/dom.js';
import { isRightToLeft, language, t } from '../languages/translate.js';

/** @type {(name: string, id: string, attributes?: object, ...children: (Node | string)[]) => HTMLElement} */
const named = (name, id, attributes, ...children) => make(name, { id, class: id, ...attributes }, ...children);

export function drawLayout() {
  Object.assign(document.documentElement, { lang: language, dir: isRightToLeft ? 'rtl' : 'ltr' });
  const timeline = named(
    'section',
    'timeline',
    { tabindex: '0', 'aria-label': t('Messages') },
    named('p', 'timeline-edge'),
    named('ol', 'messages', { role: 'list' }),
    named('ol', 'outbox', { class: 'messages outbox', role: 'list', 'aria-label': t('Messages on their way') }),
  );
  const composer = named(
    'form',
    'composer',
    { autocomplete: 'off' },
    named('textarea', 'composer-text', { rows: '1', dir: 'auto', 'aria-label': t('Message'), disabled: '' }),
    named('button', 'send-button', { 'aria-label': t('Send'), disabled: '' }, icon('send')),
  );
  document.body.append(
    named(
      'div',
      'app',
      { class: 'conversation' },
      named('p', 'banner', { role: 'status' }),
      named(
        'div',
        'timeline-frame',
        {},
        timeline,
        named('button', 'jump', { type: 'button', hidden: '' }, icon('down'), named('span', 'jump-text')),
      ),
      named('div', 'direct-note'),
      named('p', 'typing', { role: 'status', dir: 'auto' }),
      named('div', 'compose', {}, named('p', 'compose-notice', { role: 'status' }), composer),
    ),
    named('div', 'announcer', { class: 'visually-hidden', role: 'log', 'aria-label': t('New messages') }),
  );
}
