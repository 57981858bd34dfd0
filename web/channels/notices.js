// Notifications of the browser. Nothing between a message's arrival and its notification waits for a timer or
// a frame, because a hidden tab gets those late or never.
import { labelOf } from '../people/channel_names.js';
import { directory, isEndUser } from '../people/directory.js';
import { groups } from '../groups/known_groups.js';
import { isAttended } from '../lib/attendance.js';
import { ownRegistration } from '../lib/worker_registration.js';
import { isOutsideHours } from '../notifications/hours.js';
import { withPreviews } from '../messages/message_links.js';
import { scanHistory } from '../messages/history_scan.js';
import { catalog } from '../markup/emoji.js';
import { placeOf, threadInAddress } from '../messages/message_rows.js';
import { excerptText } from '../markup/excerpt.js';
import { hasChosenTime } from '../messages/content.js';
import { messageExcerpt } from '../messages/excerpts.js';
import { nameText } from '../people/names.js';
import { NoticeClaims } from './notice_claims.js';
import { areNoticesOn } from './notice_settings.js';
import { showSystemNotice } from './system_notice.js';
import { isCallMessage } from '../organization/calls.js';
import { isAddressed } from '../references.js';
import { isQuiet } from '../people/status.js';
import { authorOf, isKnownTo, isReminder, staysInThread, threads } from '../lib/story.js';
import '../push/shown.js';
import '../push/sounded.js';
import { slices } from '../store/state.js';
import { sleep } from '../client/timing.js';
import { t } from '../languages/translate.js';

const TEXT_MAX = 200; // characters
const EMOJI_WAIT_MS = 2000; // if the page's node does not respond
const ITEMS_MAX = 20; // of the inbox, at a time
const RECENT_MS = 5 * 60000; // in a channel that has just appeared, older messages are history

// Loads the names and emoji that a text needs: a notification cannot be redrawn when they arrive.
async function prepare({ text = '', mentioned }) {
  const emoji = /:[\w+-]+:/.test(text) && Promise.race([catalog.load(), sleep(EMOJI_WAIT_MS)]);
  await Promise.all([emoji, ...(mentioned?.userIds ?? []).map((id) => directory.account(id) || directory.load(id))]);
}

/** @type {(name: string, text: string) => string} */
const bodyOf = (name, text) => (text ? t('{name}: {text}', { name, text }) : t('{name}: a new message', { name }));

export class Notices {
  #client;
  #memory;
  #person;
  #claims = new NoticeClaims();
  #progress = new Map(); // channelId -> {seen, last, notBeforeMs, isBusy}: messages up to `seen` are dealt with
  #shown = new Map(); // channelId -> {notice, sequence, checked, isChecking}: up to `checked` nothing changes that message
  #openChannelId = null;
  #inbox = { changes: -1, isBusy: false, known: null }; // `known`: the unread items at the last look
  #inboxShown = new Map(); // address of an item -> {channelId, notice, text}

  constructor({ client, memory, person }) {
    this.#client = client;
    this.#memory = memory;
    this.#person = person;
  }

  // Withdraws the notifications of the channels for whose id `isLost` is true.
  forget(isLost) {
    for (const channelId of [...this.#progress.keys()].filter(isLost)) this.#progress.delete(channelId);
    this.#claims.forget(isLost);
    this.#close(isLost);
    this.#closeItems(({ channelId }) => isLost(channelId));
  }

  // Notifies of what no channel counts: replies, and mentions in channels that the user has not joined.
  async lookInbox(channels) {
    const inbox = this.#inbox;
    if (inbox.isBusy) return;
    inbox.isBusy = true;
    try {
      while (inbox.changes !== channels.inbox.changes) {
        const { changes, unread } = channels.inbox;
        const { items } = unread > 0 ? await this.#client.call('ListInbox', { unreadOnly: true, limit: ITEMS_MAX }) : { items: [] };
        const texts = new Map(items.map(({ channelId, message, text }) => [placeOf(channelId, message), text]));
        this.#closeItems(({ text }, place) => texts.get(place) !== text);
        const news = inbox.known ? items.filter(({ channelId, message }) => !inbox.known.has(placeOf(channelId, message))) : [];
        Object.assign(inbox, { changes, known: texts });
        for (const item of news.reverse()) await this.#tellItem(item, channels);
      }
    } catch {
      // The next change tries again.
    }
    inbox.isBusy = false;
  }

  // A channel keeps one notification, so a message that also mentions the user makes no second one.
  async tellKeyword({ channelId, message }, channels) {
    const [channel, progress] = [channels.get(channelId), this.#progress.get(channelId)];
    const isInView = isAttended() && channelId === this.#openChannelId;
    if (message.isThreadOnly) await this.#tellItem({ channelId, message, text: message.text, reason: 'KEYWORD' }, channels);
    else if (channel && progress && areNoticesOn() && !isInView) await this.#tell(channel, progress, [{ ...message, hasKeyword: true }], Number(message.sequence));
  }

  async #tellItem({ channelId, message, text, editorId, reason }, channels) {
    const isMuted = this.#memory.isMuted(channelId);
    const tellsAll = channels.get(channelId)?.isDirect || (this.#memory.noticeLevelIn(channelId) === 'all' && !isAttended());
    const isCounted = !message.isThreadOnly && channels.isListed(channelId) && !isMuted && (reason !== 'REPLY' || tellsAll);
    const passesMute = reason === 'MENTION' && this.#isPushed; // as it does for push
    if (isCounted || !areNoticesOn() || (isMuted && !passesMute) || !await this.#isRecent(channelId, message)) return;
    const [me, sequence, place] = [this.#person.name, Number(message.sequence), placeOf(channelId, message)];
    const isOpen = message.isThreadOnly ? threadInAddress() === Number(message.threadSequence) : true;
    const isInView = isAttended() && channelId === this.#openChannelId && isOpen;
    await Promise.all([channels.learn([channelId]), message.isFromHook || directory.load(message.authorId), prepare({ ...message, text })]);
    const isMine = await this.#claims.inTurn(me, place, async ({ all }) => {
      if (all < sequence) await this.#claims.claim(me, place, 'all', sequence);
      return all < sequence;
    });
    if (!isMine || isInView || await this.#isSilent(me)) return;
    if (await this.#hasSounded({ channelId, sequence, isThreadOnly: message.isThreadOnly, tag: place })) return;
    if (document.getElementById('app').hidden) return;
    const author = nameText(authorOf(message));
    const label = labelOf({ name: channels.nameOf(channelId), isPrivate: channels.isPrivate(channelId) });
    const body = bodyOf(author, excerptText(messageExcerpt({ message: { ...message, text }, editorId }, TEXT_MAX)));
    const title = reason === 'KEYWORD' ? label : reason === 'REPLY' ? t('{name} replies in {channel}', { name: author, channel: label }) : t('{name} mentions you in {channel}', { name: author, channel: label });
    const notice = this.#notify(title, { body, tag: place, data: place });
    this.#inboxShown.set(place, { channelId, notice, text });
  }

  // A streamed answer counts from its end. In the inbox it looks like any edited message, which has no payload.
  async #isRecent(channelId, message) {
    const isRecent = ({ timestampUnixMs }) => Number(timestampUnixMs) >= Date.now() - RECENT_MS;
    if (isRecent(message) || message.payload || message.text) return isRecent(message);
    const { messages } = await this.#client.call('ReadRelated', { channelId, targetSequences: [message.sequence] }, { retry: true });
    return isRecent(messages.find(({ isStreamEnd }) => isStreamEnd) ?? message);
  }

  // A reminder's time is the user's own choice, so their hours do not hold it back.
  async #isSilent(me, message = {}) { return (await Promise.all([isQuiet(me), !hasChosenTime(message) && isOutsideHours(this.#client)])).includes(true); }

  get #isPushed() { return this.#memory.pushUserId !== '' && this.#memory.pushUserId === this.#person.name; }

  // Whether push was first, as it is when the tab has slept. Otherwise push will be silent.
  async #hasSounded(sound) { return this.#isPushed && await globalThis.claimSound(sound) !== ''; }

  #closeItems(isMeant) {
    for (const [place, shown] of this.#inboxShown) {
      if (!isMeant(shown, place)) continue;
      shown.notice?.close?.();
      this.#inboxShown.delete(place);
      this.#close((tag) => tag === place);
    }
  }

  // Looks for channels with new messages.
  look(channels, openChannelId) {
    this.#openChannelId = openChannelId;
    const isOn = areNoticesOn();
    const isHere = isAttended();
    for (const channel of slices.counts.values()) {
      const { channelId, marks, unread } = channel;
      const last = marks?.last ?? channel.lastSequence; // as far as the counts go
      if (!this.#progress.has(channelId)) {
        this.#progress.set(channelId, channels.isNew(channelId) ? { seen: 0, last: 0, notBeforeMs: Date.now() - RECENT_MS } : { seen: last, last });
      }
      this.#review(channel);
      const progress = this.#progress.get(channelId);
      if (last <= progress.last) continue;
      progress.last = last;
      const isInView = isHere && channelId === openChannelId;
      if (isOn && isHere) this.#claims.claim(this.#person.name, channelId, isInView ? 'all' : 'ordinary', last);
      const wantsAll = !isHere && this.#memory.noticeLevelIn(channelId) === 'all';
      const mayAddress = channel.isDirect || channels.about(channelId)?.hasEndUsers || !marks || marks.mentions > 0;
      const mayHaveReplies = marks && !threads.areApart() && marks.last - marks.read > marks.unread; // the cluster counts none
      const mayNotify = mayHaveReplies || (unread > 0 && (wantsAll || mayAddress));
      if (isOn && !isInView && !this.#memory.isMuted(channelId) && mayNotify) this.#catchUp(channels.get(channelId), progress);
      else if (!progress.isBusy) progress.seen = last;
    }
  }

  // Closes a channel's notification once its message is read, edited, deleted or purged.
  async #review(channel) {
    const { channelId } = channel;
    const shown = this.#shown.get(channelId);
    if (!shown) return;
    const { unread, firstSequence, lastSequence } = slices.counts.get(channelId) ?? channel;
    if ((shown.isThreadOnly ? this.#readUpTo(channel) >= shown.sequence : unread === 0) || shown.sequence < firstSequence) {
      this.#close((other) => other === channelId);
    } else if (!shown.isChecking && shown.checked < lastSequence) {
      shown.isChecking = true;
      const scan = await scanHistory(this.#client, channelId, shown.checked, lastSequence).catch(() => null);
      shown.isChecking = false;
      if (!scan || this.#shown.get(channelId) !== shown) return; // the channel's next change tries again
      shown.checked = lastSequence;
      if (scan.changed.has(shown.sequence)) this.#close((other) => other === channelId);
      else this.#review(channel);
    }
  }

  async #catchUp(channel, progress) {
    if (progress.isBusy) return;
    progress.isBusy = true;
    try {
      while (progress.seen < progress.last) {
        const { seen, last } = progress;
        const after = Math.max(seen, this.#readUpTo(channel));
        const { messages, ends } = await scanHistory(this.#client, channel.channelId, after, last);
        const complete = [...messages.filter(({ isStreaming }) => !isStreaming), ...ends.filter(({ targetSequence }) => Number(targetSequence) > this.#readUpTo(channel))];
        progress.seen = last;
        await this.#tell(channel, progress, complete.sort((a, b) => b.sequence - a.sequence), last);
      }
    } catch {
      // The channel's next change tries again.
    }
    progress.isBusy = false;
  }

  #readUpTo({ channelId }) { return Math.max(slices.counts.get(channelId)?.marks?.read ?? 0, this.#memory.markIn(channelId)); }

  // Of the new messages, newest first, shows the newest one that addresses the user, or else the newest one.
  async #tell(channel, progress, messages, checked) {
    const { channelId, isDirect } = channel;
    const me = this.#person.name;
    const rings = (message) => isDirect && isCallMessage(message);
    const news = messages.filter((message) => !rings(message) && !staysInThread(message) && !message.isImported && !message.aboutChannelId &&
      !isKnownTo(message, me) && !this.#memory.isOwn(message) && Number(message.timestampUnixMs) >= (progress.notBeforeMs ?? 0));
    await groups.loadMentioned(news);
    const isToUser = ({ authorId }) => isDirect || isEndUser(authorId);
    const mention = news.find((message) => isToUser(message) || isAddressed(directory.asReadBy(message, me), me));
    if (news.length === 0) return;
    const entry = await this.#claims.inTurn(me, channelId, async ({ all, ordinary }) => {
      const done = Math.max(all, this.#readUpTo(channel));
      const wantsAll = this.#memory.noticeLevelIn(channelId) === 'all' && !isAttended();
      const message = Number(mention?.sequence) > done ? mention
        : news[0].hasKeyword && Number(news[0].sequence) > done ? news[0]
        : wantsAll && Number(news[0].sequence) > Math.max(done, ordinary) ? news[0] : null;
      if (message) await this.#claims.claim(me, channelId, 'all', Number(news[0].sequence));
      return message;
    });
    const chosen = entry?.isStreamEnd ? { ...entry, sequence: entry.targetSequence } : entry;
    if (!chosen || await this.#isSilent(me, chosen)) return;
    const range = { first: Number(news.at(-1).sequence), last: Number(news[0].sequence) };
    if (await this.#hasSounded({ channelId, sequence: Number(chosen.sequence), range, tag: channelId })) return;
    if (!chosen.isFromHook && !directory.account(chosen.authorId)) await directory.load(chosen.authorId);
    await prepare(chosen);
    let reminded;
    if (isReminder(chosen)) await withPreviews((module) => { reminded = module.remindedExcerpt(this.#client, chosen.text ?? ''); });
    reminded = await reminded;
    if (this.#progress.get(channelId) !== progress) return; // logged out or removed meanwhile
    const author = nameText(authorOf(chosen));
    let title = labelOf({ ...channel, name: channel.name || channelId });
    if (isReminder(chosen)) title = t('Reminder');
    else if (isDirect) title = channel.memberIds.length > 2 ? t('{name} writes to you and others', { name: author }) : t('{name} writes to you', { name: author });
    else if (entry === mention && !isToUser(entry)) title = t('{name} mentions you in {channel}', { name: author, channel: title });
    const words = excerptText(reminded ?? messageExcerpt({ message: chosen, editorId: chosen.editorId }, TEXT_MAX));
    const notice = this.#notify(title, { body: reminded ? words : bodyOf(author, words), tag: channelId, data: placeOf(channelId, chosen), renotify: true });
    this.#shown.set(channelId, { notice, sequence: Number(chosen.sequence), checked, isChecking: false, isThreadOnly: chosen.isThreadOnly });
    this.#review(channel);
  }

  #notify(title, content) {
    this.#shown.get(content.tag)?.notice?.close?.(); // Safari ignores the tag
    return showSystemNotice(title, content);
  }

  async #close(isMeant) {
    for (const channelId of [...this.#shown.keys()].filter(isMeant)) {
      this.#shown.get(channelId).notice?.close?.();
      this.#shown.delete(channelId);
    }
    globalThis.closeNotices(await ownRegistration(), ({ tag, data }) => isMeant(data?.tag ?? tag));
  }
}
