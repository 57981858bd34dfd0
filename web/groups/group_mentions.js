// A group's mention in a message.
import { withoutControls } from '../lib/bidi.js';
import { make } from '../lib/dom.js';
import { plural } from '../lib/format.js';
import { directory } from '../people/directory.js';
import { groups } from './known_groups.js';
import { afterChange } from '../store/effects.js';

/** @param {import('./known_groups.js').Group} group */
export const groupSummary = ({ groupId, name, memberIds }) =>
  `${name && name !== groupId ? withoutControls(name) : 'Group'} · ${plural(memberIds.length, 'person', 'people')}`;

/** @param {Element} element */
function fill(element) {
  element.classList.toggle('is-me', groups.includes(element.getAttribute('data-group') ?? '', directory.ownUserId));
}

/**
 * app.js opens the group's card at a click.
 * @param {string} groupId
 */
export function groupMention(groupId) {
  const element = make('a', { class: 'reference', href: `#/@${groupId}`, 'data-group': groupId, 'aria-haspopup': 'dialog' }, `@${groupId}`);
  fill(element);
  return element;
}

afterChange(() => groups.version, () => document.querySelectorAll('a[data-group]').forEach(fill));
