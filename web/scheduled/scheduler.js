// The part that loads on demand: "Send later", reminders, "Scheduled" in the sidebar, and the line above the message box.
import { sleep } from '../client/timing.js';
import { alertWith } from '../compose/send_alerts.js';
import { sentences, t, tn } from '../languages/translate.js';
import { QUEUED, queuedNote } from '../lib/connection.js';
import { icon, make, part, setText } from '../lib/dom.js';
import { UNHELD } from '../lib/held_calls.js';
import { wellFormed } from '../lib/text.js';
import { withEmoji } from '../markup/typed.js';
import { forwardQuery, markdownUrl } from '../messages/message_links.js';
import { actions } from '../store/actions.js';
import { follow } from '../store/effects.js';
import { session, tab } from '../store/state.js';
import { outgoing } from '../writing/marks.js';
import { channelReminder, takeChannel } from './channel_reminder.js';
import { loadZones, nowMs } from './clock.js';
import { repeatText } from './repeats.js';
import { askTime, checkFiles, textBox } from './schedule_dialog.js';
import { withRemindWords } from './scheduled.js';
import { ScheduledList } from './scheduled_list.js';
import { ScheduledPanel } from './scheduled_panel.js';
import { fullText, shortText } from './zoned_time.js';

/** @typedef {import('./time_picker.js').When} When */

const NOTE_MS = 8000;
const WORDS_WAIT_MS = 5000;

/** @param {import('./scheduled_list.js').Item[]} items of one conversation or thread */
function hintOf(items) {
  if (items.some(({ failure }) => failure)) return t('A scheduled message was not sent.');
  if (items.length === 0) return '';
  const time = shortText(items[0].unixMs);
  return items.length === 1
    ? t('A message is scheduled for {time}.', { time })
    : tn(
        '{count} message is scheduled, the first for {time}.',
        '{count} messages are scheduled, the first for {time}.',
        items.length,
        { time },
      );
}

export class Scheduler {
  parts;
  list;
  #panel;
  #count = make('span');
  #button = make(
    'button',
    { type: 'button', class: 'place-row', id: 'scheduled-button', hidden: '' },
    icon('clock'),
    t('Scheduled|list of messages'),
    this.#count,
  );
  #hintText = make('span');
  #hint = make(
    'button',
    { type: 'button', class: 'draft-hint', id: 'scheduled-hint', hidden: '' },
    icon('clock'),
    this.#hintText,
  );

  /** @param {import('../app.js').Parts} parts */
  constructor(parts) {
    this.parts = parts;
    this.list = new ScheduledList(parts);
    this.#panel = new ScheduledPanel(this);
    part('places').after(this.#button); // their strip has no room for a sixth
    part('composer').before(make('div', { 'aria-live': 'polite' }, this.#hint));
    this.#button.addEventListener('click', () => this.#panel.toggle());
    this.#hint.addEventListener('click', () => this.#panel.open());
    part('composer-text').addEventListener('replace', () => this.#draw());
    follow(() => this.#draw());
  }

  /** @type {(unixMs: number, hasFiles: boolean) => Promise<When | false>} `unixMs` is suggested. */
  askSendTime(unixMs, hasFiles) {
    return askTime(
      this.parts.client,
      { title: t('Schedule for later'), submit: t('Schedule|verb'), unixMs },
      async (when) => {
        checkFiles(when, hasFiles);
        return when;
      },
    );
  }

  /** @param {string} typed what follows /remind. Resolves to what to tell, or to false if the user has cancelled. */
  async remind(typed) {
    const { client, channels } = this.parts;
    /** @type {typeof import('./remind_words.js') | undefined} Without it, the dialog asks. */
    let words;
    const loading = withRemindWords((module) => {
      words = module;
    });
    const [zones, { channelId, rest }] = await Promise.all([
      loadZones(client),
      takeChannel(typed, channels),
      Promise.race([loading, sleep(WORDS_WAIT_MS)]),
    ]);
    const { text = rest, unixMs = 0, repeat, isSure = false } = words?.readReminder(rest, nowMs(), zones) ?? {};
    /** @type {(final: string, when: When) => Promise<string | false>} */
    const save = channelId ? channelReminder(this, channelId) : (final, when) => this.#setReminder(final, when);
    if (isSure) return save(text, { unixMs, repeat });
    const box = textBox(text);
    const notes =
      !repeat && words?.isRepeated(rest)
        ? [make('p', { class: 'part-note' }, t('If it is to repeat, choose that under “Repeat”.'))]
        : [];
    const labels = channelId
      ? {
          title: t('Schedule for later'),
          submit: t('Schedule|verb'),
          label: t('Your message in {channel}', { channel: channels.nameOf(channelId) }),
        }
      : { title: t('Remind me'), submit: t('Set reminder'), label: t('About|what a reminder is about') };
    return askTime(client, { ...labels, unixMs, repeat, box, notes }, (when) => save(box.value, when));
  }

  /** @param {string} address of a message. The reminder has none of its text, which may be deleted meanwhile. */
  async remindOf(address) {
    const box = textBox('');
    const link = `[${t('Open the message')}](${markdownUrl(forwardQuery() + address)})`;
    const outcome = await askTime(
      this.parts.client,
      { title: t('Remind me about this message'), submit: t('Set reminder'), label: t('Note (optional)'), box },
      (when) => this.#setReminder(box.value, when, link),
    );
    if (!outcome) return;
    const note = alertWith(outcome);
    note.classList.add('is-scheduled');
    if (outcome === QUEUED) queuedNote(note);
    else
      setTimeout(() => {
        if (!note.matches(':hover, :focus-within')) note.remove();
      }, NOTE_MS);
  }

  /** @param {import('../store/actions.js').Action} action */
  sendReminder({ key, args: { text, unixMs, repeat } }) {
    return this.list.store(
      { message: { authorId: tab.name, text, clientMessageId: key }, isReminder: true, repeat },
      unixMs,
      UNHELD,
    );
  }

  /** @type {(typed: string, when: When, link?: string) => Promise<string>} */
  async #setReminder(typed, { unixMs, repeat }, link = '') {
    const text = wellFormed([outgoing(withEmoji(typed.trim())), link].filter(Boolean).join('\n\n'));
    if (!text) throw new Error(t('Enter what to remind you of.'));
    return (await actions.append('remind', { text, unixMs, repeat }))
      ? sentences(t('You will be reminded on {date}.', { date: fullText(unixMs) }), repeat && repeatText(repeat))
      : QUEUED;
  }

  #draw() {
    const { items } = this.list;
    const { isOpen, cancelled } = this.#panel;
    const { channelId, thread } = this.parts.composer.place;
    this.#button.hidden = !isOpen.value && !session.hasScheduled && items.length + cancelled.value.length === 0;
    this.#button.setAttribute('aria-expanded', String(isOpen.value));
    this.#count.className = items.some(({ failure }) => failure) ? 'count is-urgent' : 'scheduled-count';
    setText(this.#count, String(items.length || ''));
    const here = items.filter(
      ({ message }) => message.channelId === channelId && (!thread || Number(message.targetSequence) === thread),
    );
    this.#hint.hidden = here.length === 0;
    setText(this.#hintText, hintOf(here));
  }
}
