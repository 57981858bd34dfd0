// The first tab of a conversation's details: what it is, its topic, and what can be done with it.
import { isOfInputMethod } from '../lib/composition.js';
import { confirmed } from '../lib/confirm.js';
import { icon, make, setText } from '../lib/dom.js';
import { saveAsMarkdown } from '../export/export.js';
import { CALL_OPTIONS, button, describe, field, form, input } from '../lib/forms.js';
import { TOPIC_BYTES_MAX } from '../lib/format.js';
import { isGuest } from '../guests/guests.js';
import { memory } from '../lib/memory.js';
import { entriesOf, metadataList } from '../lib/metadata_list.js';
import { openMakePrivate } from '../make_private/make_private_dialog.js';
import { lineNodes } from '../markup/markdown.js';
import { showJumpDialog } from '../messages/jump_dialog.js';
import { labelOf } from '../people/channel_names.js';
import { nameElement } from '../people/names.js';
import { openPolicy } from '../policy/policy_dialog.js';
import { policyText, refusalOf } from '../policy/rules.js';
import { pendingText, presentText } from '../retention/ages.js';
import { policies, refreshPolicies } from '../retention/known_policy.js';
import { watch } from '../store/effects.js';
import { sentences, t, tParts } from '../languages/translate.js';
import { explainWrite } from '../lib/errors.js';

/** @typedef {import('./details.js').Details} Details */
/** @typedef {import('./details.js').Channel} Channel */

/** @param {Channel} channel */
function factsOf(channel) {
  const { isPrivate, isDirect, isDefault, isArchived, hasGuests, hasEndUsers } = channel;
  return sentences(
    isDirect
      ? t('A direct message, for the people in it.')
      : isPrivate
        ? t('A private channel, for its members. Admins can see its name.')
        : t('A public channel. People can find and read it without being added.'),
    isDefault && t('New people join it automatically.'),
    isArchived && t('It is archived, so nobody can write in it.'),
    hasEndUsers ? t('A customer can read this conversation.') : hasGuests && t('It has guests.'),
    policyText(channel),
    presentText(channel, policies.value),
    pendingText(channel, policies.value),
  );
}

/** @type {(details: Details, channel: Channel) => Required<import('./details_panel.js').View>} */
function quickButtons(details, { channelId, hasEndUsers }) {
  const { sidebar, timeline } = details.parts;
  /** @type {(id: string, label: string, symbol: string, action: () => unknown) => HTMLElement} */
  const quick = (id, label, symbol, action) => {
    const element = button(label, action);
    element.id = id;
    element.prepend(icon(symbol));
    return element;
  };
  const star = quick('details-star', t('Star|verb'), 'star', () =>
    sidebar.setStarred(channelId, !sidebar.isStarred(channelId)),
  );
  const mute = quick('details-mute', t('Mute|verb'), 'mute', () => details.toggleMute(channelId));
  const jump = quick('details-jump', t('Jump to a date'), 'calendar', () => {
    details.close();
    showJumpDialog(timeline);
  });
  const follow = () => {
    star.hidden = !sidebar.canArrange || hasEndUsers || !details.parts.channels.isListed(channelId);
    star.setAttribute('aria-pressed', String(sidebar.isStarred(channelId)));
    mute.setAttribute('aria-pressed', String(memory.isMuted(channelId)));
  };
  return { content: [make('div', { class: 'details-quick' }, star, mute, jump)], follow };
}

/** @type {typeof quickButtons} */
function topicPart(details, { channelId }) {
  const { channels, conversations } = details.parts;
  const refusal = make('p', { class: 'part-note' });
  const words = make('p', { id: 'details-topic', class: 'topic', dir: 'auto' });
  const text = input(
    'topic-text',
    { dir: 'auto', autocomplete: 'off', spellcheck: 'true' },
    { bytesMax: TOPIC_BYTES_MAX },
  );
  /** @param {boolean} isEditing */
  const turn = (isEditing) => {
    editor.hidden = !isEditing;
    reader.hidden = isEditing;
    text.value = channels.topicOf(channelId).replace(/\s+/g, ' ');
    text.setCustomValidity('');
    (isEditing ? text : edit).focus();
  };
  const edit = button('', () => turn(true), 'text-button');
  edit.id = 'topic-button';
  const reader = make(
    'div',
    {},
    make('div', { class: 'details-row' }, make('h3', {}, t('Topic')), edit),
    words,
    refusal,
  );
  const editor = form(
    {
      id: 'topic-form',
      submit: t('Save'),
      action: () => details.setTopic(channelId, text.value).then(() => turn(false)),
    },
    field(t('Topic'), text, t('everybody here sees it under the name')),
  );
  editor.querySelector('[type=submit]')?.after(button(t('Cancel'), () => turn(false), 'text-button'));
  editor.hidden = true;
  editor.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== 'Escape' || isOfInputMethod(event)) return;
    event.preventDefault(); // the panel stays
    turn(false);
  });
  const element = make('section', { class: 'part' }, reader, editor);
  /** @param {Channel} channel */
  const follow = (channel) => {
    const { topic = '' } = channel;
    edit.hidden = !channels.isLoaded || !conversations.allows('curate', channelId);
    setText(refusal, refusalOf(channel, 'curating'));
    element.hidden = edit.hidden && !topic;
  };
  watch(
    () => channels.topicOf(channelId),
    (topic) => {
      words.replaceChildren(...lineNodes(topic));
      setText(edit, topic ? t('Edit the topic') : t('Add a topic'));
    },
  );
  return { content: [element], follow };
}

/** @type {typeof quickButtons} */
function metadataPart(details, { channelId }) {
  const element = make('section', { class: 'part', id: 'details-metadata', hidden: '' });
  watch(
    () => entriesOf(details.parts.channels.about(channelId)?.metadata),
    (entries) => {
      element.hidden = entries.length === 0;
      element.replaceChildren(make('h3', {}, t('From the application')), metadataList(entries) ?? '');
    },
  );
  return { content: [element], follow() {} };
}

/** @typedef {(details: Details, channel: Channel) => [title: string, note: string] | false} Offer false: it is not offered */

/** @type {{offer: Offer, run: (details: Details, channel: Channel) => Promise<unknown>}[]} */
const CHOICES = [
  {
    offer: ({ parts: { conversations } }, { channelId }) =>
      conversations.allows('read', channelId) && [t('Save as Markdown'), t('Some days of it, as a text file')],
    run: ({ parts: { client, channels } }, { channelId, isPrivate }) =>
      saveAsMarkdown({
        client,
        channelId,
        title: labelOf({ name: channels.nameOf(channelId), isPrivate }),
      }),
  },
  {
    offer: ({ parts: { login, conversations } }, channel) =>
      login.subject !== '' &&
      !channel.isArchived &&
      conversations.allows('set_policy', channel.channelId) && [
        t('Choose who can post'),
        policyText(channel) ? t('It is restricted now') : t('For example, make it a channel for announcements'),
      ],
    run: async (details, channel) =>
      openPolicy({ client: details.parts.client, channel, onDone: (changed) => details.changed(changed) }),
  },
  {
    offer: ({ parts: { conversations } }, { channelId }) =>
      conversations.allows('make_private', channelId) && [
        t('Make it private'),
        t('Only the people you choose keep it'),
      ],
    run: ({ parts: { client, channels, onMoved } }, channel) =>
      openMakePrivate({
        client,
        channel,
        onDone(moved) {
          channels.add(moved, true);
          onMoved(channel.channelId, moved.channelId);
        },
      }),
  },
  {
    offer: ({ parts: { attention, conversations } }, { channelId, isPrivate, isArchived, isDefault }) =>
      attention.isOn &&
      !isPrivate &&
      !isArchived &&
      conversations.allows('manage', channelId) &&
      (isDefault
        ? [t('Remove from the default channels'), t('New people no longer join it automatically')]
        : [t('Make it a default channel'), t('New people join it automatically')]),
    run: async (details, { channelId, isDefault }) =>
      details.changed(
        (await details.parts.client.call('SetChannelDefault', { channelId, isDefault: !isDefault }, CALL_OPTIONS))
          .channel,
      ),
  },
  {
    offer: ({ parts: { attention, conversations } }, { channelId, isArchived }) =>
      attention.isOn &&
      conversations.allows('archive', channelId) &&
      (isArchived
        ? [t('Unarchive the channel'), t('It returns to the sidebars of its members')]
        : [t('Archive the channel'), t('It can still be read and searched')]),
    async run(details, { channelId, isPrivate, isArchived }) {
      const { client, channels } = details.parts;
      const title = t('Archive {channel}?', { channel: labelOf({ name: channels.nameOf(channelId), isPrivate }) });
      if (
        !isArchived &&
        !(await confirmed({
          title,
          text: t('It leaves everybody’s sidebar, and nobody can write in it. This can be undone.'),
          action: t('Archive|verb'),
        }))
      )
        return;
      const { channel } = await client.call('ArchiveChannel', { channelId, isArchived: !isArchived }, CALL_OPTIONS);
      details.close();
      channels.add(channel);
    },
  },
  {
    offer({ parts: { attention, channels, conversations } }, { channelId, isPrivate, isDirect }) {
      if (isPrivate && !isDirect)
        return conversations.isMember && [t('Leave the channel'), t('Only a member can add you again')];
      return (
        attention.isOn &&
        channels.isListed(channelId) &&
        (isDirect
          ? [t('Close the conversation'), t('It returns with its next message')]
          : [
              t('Leave the channel'),
              isGuest()
                ? t('You cannot return by yourself')
                : t('You can still read it, and mentions of you reach your inbox'),
            ])
      );
    },
    run: (details, { channelId }) => details.leave(channelId),
  },
];

/** @type {typeof quickButtons} */
function choicesPart(details, opened) {
  let channel = opened;
  const problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  const rows = CHOICES.map(({ offer, run }) => {
    const [title, note] = [make('b'), make('small')];
    const choice = button(
      '',
      () => {
        problem.hidden = true;
        run(details, channel).catch((error) => {
          setText(problem, explainWrite(t('That did not work.'), error, describe(error)));
          problem.hidden = false;
          problem.scrollIntoView({ block: 'nearest' });
        });
      },
      'row-button',
    );
    choice.append(make('span', { class: 'row-text' }, title, ' ', note));
    return { offer, title, note, row: make('li', {}, choice) };
  });
  const element = make(
    'section',
    { class: 'part' },
    make('ul', { class: 'details-choices' }, ...rows.map(({ row }) => row)),
    problem,
  );
  /** @param {Channel} current */
  const follow = (current) => {
    channel = current;
    for (const { offer, title, note, row } of rows) {
      const words = offer(details, channel) || ['', ''];
      row.hidden = words[0] === '';
      setText(title, words[0]);
      setText(note, words[1]);
    }
    element.hidden = rows.every(({ row }) => row.hidden);
  };
  return { content: [element], follow };
}

/** @type {typeof quickButtons} */
export function aboutTab(details, opened) {
  refreshPolicies(details.parts.client);
  const facts = make('p');
  const creator = opened.creatorId
    ? make('p', { class: 'part-note' }, ...tParts('Created by {name}', { name: nameElement(opened.creatorId) }))
    : null;
  const [quick, ...others] = [quickButtons, topicPart, metadataPart, choicesPart].map((build) =>
    build(details, opened),
  );
  return {
    content: [
      make('section', { class: 'part' }, facts, creator, ...quick.content),
      ...others.flatMap(({ content }) => content),
    ],
    follow(channel) {
      setText(facts, factsOf(channel));
      for (const { follow } of [quick, ...others]) follow(channel);
    },
  };
}
