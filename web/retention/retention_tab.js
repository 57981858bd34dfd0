// The admin's section for the organization's retention policy.
import { UNITS, ageText, isShorter, unitFormat, unitOf } from './ages.js';
import { confirmed } from '../lib/confirm.js';
import { make } from '../lib/dom.js';
import { CALL_OPTIONS, button, form, select } from '../lib/forms.js';
import { held } from '../lib/held_calls.js';
import { policies } from './known_policy.js';
import { Outcome } from '../lib/outcome.js';
import { pauseText } from './pause_text.js';
import { section } from '../lib/tabbed_dialog.js';
import { timeText } from '../lib/times.js';
import { numberText, sentences, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */
/** @typedef {import('./ages.js').Policy} Policy */
/** @typedef {import('./ages.js').Policies} Policies */

const AGE_MS_MAX = 100 * UNITS.year;
const PREVIEW_OPTIONS = { ...CALL_OPTIONS, timeoutMs: 60000 }; // it looks at every conversation

/** @type {{key: keyof Policy, id: string, label: string}[]} */
const KINDS = [
  { key: 'publicMaxAgeMs', id: 'retention-public', label: t('Public channels') },
  { key: 'privateMaxAgeMs', id: 'retention-private', label: t('Private channels') },
  { key: 'directMaxAgeMs', id: 'retention-direct', label: t('Direct messages') },
];

/** @param {Policy} policy */
const ageList = (policy) =>
  make(
    'dl',
    { class: 'retention-ages' },
    ...KINDS.flatMap(({ key, label }) => [make('dt', {}, label), make('dd', {}, ageText(Number(policy[key])))]),
  );

/**
 * A unit below a day is offered only if the present age needs it.
 * @param {typeof KINDS[number]} kind
 * @param {number} ageMs
 */
function ageField({ id, label }, ageMs) {
  const [present, presentMs] = unitOf(ageMs);
  /** @type {[string, number][]} */
  const units = Object.entries(UNITS)
    .filter(([name, unitMs]) => unitMs >= UNITS.day || name === present)
    .reverse()
    .map(([name, unitMs]) => [
      unitFormat(name)
        .formatToParts(10)
        .find(({ type }) => type === 'unit')?.value ?? name,
      unitMs,
    ]);
  const unit = select(`${id}-unit`, [[t('for ever'), 0], ...units]);
  unit.setAttribute('aria-labelledby', `${id}-label`);
  unit.value = String(ageMs && presentMs);
  /** @type {HTMLInputElement} */
  const count = make('input', { id, type: 'number', min: '1', required: '', 'aria-labelledby': `${id}-label` });
  count.value = ageMs > 0 ? String(ageMs / presentMs) : '';
  const follow = () => {
    count.disabled = unit.value === '0';
    count.hidden = count.disabled;
    if (!count.disabled) count.max = String(Math.floor((ageMs > AGE_MS_MAX ? ageMs : AGE_MS_MAX) / Number(unit.value)));
  };
  unit.addEventListener('change', follow);
  follow();
  return {
    element: make(
      'div',
      { class: 'field retention-age' },
      make('label', { id: `${id}-label`, for: unit.id }, label),
      make('div', { class: 'field-row' }, count, unit),
    ),
    read: () => String(count.disabled ? 0 : Number(count.value) * Number(unit.value)),
  };
}

/** @param {Policies} known */
const isFinalized = ({ eraseWithinMs }) => Number(eraseWithinMs) > 0;

/** @type {(count: number, known: Policies) => string | false} */
const holdsText = (count, known) =>
  isFinalized(known)
    ? count > 0 &&
      t('Holds cover {count} of these conversations. Their messages disappear too, but are kept for exports.', {
        count: numberText(count),
      })
    : t('Until the upgrade is finalized, any legal hold pauses this.');

/** @param {string} limitMs One of more than a day is rounded up to days. */
const limitText = (limitMs) =>
  ageText(Number(limitMs) > UNITS.day ? Math.ceil(Number(limitMs) / UNITS.day) * UNITS.day : Number(limitMs));

/** @param {Policies} known */
const erasureText = (known) =>
  sentences(
    isFinalized(known)
      ? t('What is deleted for good leaves the servers’ disks within {time}.', { time: limitText(known.eraseWithinMs) })
      : t('Until the upgrade is finalized, deleted data can stay on the servers’ disks.'),
    Number(known.backupsKeptMs) > 0 &&
      t('It leaves the scheduled backups within {time}.', { time: limitText(known.backupsKeptMs) }),
    t('Exports, and backups made by hand, keep it.'),
  );

/**
 * Says what a policy will delete, and resolves to whether the admin wants that.
 * @param {Client} client
 * @param {Policy} policy
 * @param {Policies} known
 */
async function confirmDeleting(client, policy, known) {
  const preview = await client.call('PreviewRetentionPolicy', policy, PREVIEW_OPTIONS);
  const [conversations, onHold] = [Number(preview.conversationCount), Number(preview.heldConversationCount)];
  const pins = Number(preview.pinCount);
  const time = timeText(preview.effectiveUnixMs);
  const loss = t('On {time}, this deletes old messages and their files for good.', { time });
  const counts = t('Conversations: {conversations}. Messages: about {messages}.', {
    conversations: numberText(conversations),
    messages: numberText(Number(preview.messageCount)),
  });
  return confirmed({
    title: t('Delete old messages automatically?'),
    quote: ageList(policy),
    text: sentences(
      conversations > 0
        ? sentences(loss, counts, pins > 0 && t('Pinned messages among them: {count}.', { count: numberText(pins) }))
        : t('This takes effect on {time}. It deletes nothing at first, and then each message that reaches its age.', {
            time,
          }),
      holdsText(onHold, known),
      t('You can take it back until that date.'),
    ),
    action: t('Schedule the deletion'),
  });
}

/** @param {{client: Client}} admin */
export function retentionTab({ client }) {
  const outcome = new Outcome();
  const content = make('div', { id: 'retention' }, make('p', { class: 'part-note' }, t('Loading…')));
  const read = () => client.call('GetRetentionPolicy', {}, CALL_OPTIONS);
  /** @param {Policy} policy */
  const save = async (policy) => draw(await client.call('SetRetentionPolicy', policy, CALL_OPTIONS));

  /** @param {Policies} known */
  const pendingPart = ({ policy, pending, effectiveUnixMs }) => {
    const takeBack = async () => {
      const now = await held('SetRetentionPolicy', read);
      if (!now.pending) {
        draw(now);
        throw new Error(t('That change is not pending any more. This is the policy now.'));
      }
      await save(now.policy);
      outcome.tell(t('The change is taken back.'));
    };
    return make(
      'div',
      { id: 'retention-pending' },
      make('h3', {}, t('Now|the policy in effect')),
      ageList(policy),
      make('h3', {}, t('From {time}', { time: timeText(effectiveUnixMs) })),
      ageList(pending),
      button(t('Take it back'), () => outcome.attempt(takeBack)),
    );
  };

  /** @param {Policy} shown */
  const policyForm = (shown) => {
    const fields = KINDS.map((kind) => ageField(kind, Number(shown[kind.key])));
    const action = async () => {
      const policy = /** @type {Policy} */ (Object.fromEntries(KINDS.map(({ key }, i) => [key, fields[i].read()])));
      const now = await held('SetRetentionPolicy', read); // another admin may have changed it since it was shown
      const deletesMore = KINDS.some(({ key }) => isShorter(Number(policy[key]), Number(now.policy[key])));
      if (deletesMore && !(await confirmDeleting(client, policy, now))) return;
      await save(policy);
      outcome.tell(t('The policy is saved.'));
    };
    return form({ id: 'retention-form', submit: t('Save'), action }, ...fields.map(({ element }) => element));
  };

  /** @param {Policies} known */
  function draw(known) {
    policies.value = known;
    content.replaceChildren(
      pauseText(known) && make('p', { id: 'retention-paused', class: 'part-note' }, pauseText(known)),
      known.pending ? pendingPart(known) : '',
      policyForm(known.pending ?? known.policy),
      make('p', { id: 'retention-erasure', class: 'part-note' }, erasureText(known)),
    );
  }

  outcome.attempt(async () => draw(await read().finally(() => content.replaceChildren())));
  return [
    section(
      '',
      t(
        'How long messages and their files are kept. A channel’s own shorter limit still applies. A change that deletes more waits for 7 days, and people see it coming.',
      ),
      outcome.element,
      content,
    ),
  ];
}
