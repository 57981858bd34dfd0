// Creates a link for each person of a list who has never logged in.
import { openDialog } from '../lib/dialog.js';
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, copyButton, describe, field, form, input, select } from '../lib/forms.js';
import { inviteLink } from './invite_address.js';
import { linkTable } from './link_table.js';
import { peoplePage } from '../people/people_search.js';
import { DAY_MS } from '../lib/times.js';
import { held } from '../lib/held_calls.js';
import { sentences, t, tn } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('../raftogram.js').User & {link: string}} Row */

const CALLS_AT_ONCE = 10;
const TOO_MANY = t(
  'An admin can have 1,000 open invites. Go on when these are used or have expired, or let another admin go on.',
);

/**
 * Yields the links in the order of the ids, without a gap, so that another run can begin after the last.
 * @param {Client} client
 * @param {{userIds: Set<string>, after: string, ttlMs: string}} choice
 * @returns {AsyncGenerator<Row>}
 */
async function* createLinks(client, { userIds, after, ttlMs }) {
  let cursor = after;
  do {
    const { items, next } = await held('CreateInvite', () => peoplePage(cursor, '', 'UNCLAIMED'));
    const users = items.filter(({ userId, isDisabled }) => userIds.has(userId) && !isDisabled);
    while (users.length > 0) {
      const batch = users.splice(0, CALLS_AT_ONCE);
      const results = await Promise.allSettled(
        batch.map(({ userId }) => client.call('CreateInvite', { userId, ttlMs }, CALL_OPTIONS)),
      );
      for (const [i, result] of results.entries()) {
        if (result.status === 'rejected') throw result.reason;
        yield {
          ...batch[i],
          link: inviteLink({ code: result.value.code, userId: batch[i].userId }, client.hello?.publicUrl),
        };
      }
    }
    cursor = next;
  } while (cursor);
}

/** @param {Row[]} rows */
function tableToCopy(rows) {
  const table = make(
    'textarea',
    { id: 'claim-table', readonly: '', rows: '6', wrap: 'off', dir: 'ltr', spellcheck: 'false' },
    linkTable(rows),
  );
  table.addEventListener('focus', () => table.select());
  const copy = copyButton(table.value, () => table.focus(), t('Copy the table'));
  return make(
    'div',
    { class: 'secret' },
    field(
      tn('{count} link', '{count} links', rows.length),
      table,
      t('Paste them into a spreadsheet now. They are not shown again.'),
    ),
    copy,
  );
}

/**
 * @param {Client} client
 * @param {Set<string>} userIds those who have claimed their account meanwhile are left out
 */
export function openClaimLinks(client, userIds) {
  const lifetime = select(
    'claim-lifetime',
    [14, 7, 30].map((days) => [tn('{count} day', '{count} days', days), days * DAY_MS]),
  );
  const after = input('claim-after', { autocomplete: 'off', autocapitalize: 'none', dir: 'ltr' });
  const progress = make('p', { class: 'part-note' });
  const action = async () => {
    /** @type {Row[]} */
    const rows = [];
    let problem = '';
    try {
      for await (const row of createLinks(client, {
        userIds,
        after: after.value.trim().replace(/^@/, ''),
        ttlMs: lifetime.value,
      })) {
        if (!dialog.open) return;
        setText(
          progress,
          tn(
            '{count} link so far. Keep this dialog open.',
            '{count} links so far. Keep this dialog open.',
            rows.push(row),
          ),
        );
      }
    } catch (/** @type {any} */ error) {
      problem = error.reason === 'TOO_MANY_TOKENS' ? TOO_MANY : describe(error);
    }
    setText(progress, '');
    if (rows.length === 0) throw new Error(problem || t('Nobody in this list is waiting for a link.'));
    asking.replaceWith(
      tableToCopy(rows),
      problem
        ? make(
            'p',
            { class: 'part-news', role: 'alert' },
            sentences(
              t('These are not all: the next run should begin after {username}.', { username: rows.at(-1)?.userId }),
              problem,
            ),
          )
        : '',
    );
    /** @type {HTMLElement | null} */ (dialog.querySelector('.secret button'))?.focus();
  };
  const asking = form(
    { id: 'claim-form', submit: t('Create links'), action },
    field(t('Expire after'), lifetime),
    field(t('Begin after the username'), after, t('optional, to continue an earlier run')),
    progress,
  );
  const note = t(
    'One link for each unclaimed account in the list, unless it is disabled. Whoever opens a link gets that account and its private conversations, so send each person only their own.',
  );
  const dialog = openDialog('claim-dialog', t('Create claim links'), make('p', { class: 'part-note' }, note), asking);
  lifetime.focus();
}
