// The message box. It also serves to edit a message, to reply to one, and to write in a thread. drafts.js keeps
// what is written, and compose_status.js says above the box what it is for.
import { ComposeStatus } from './compose_status.js';
import { ComposeTools } from './compose_tools.js';
import { isOfInputMethod } from '../lib/composition.js';
import { directory } from '../people/directory.js';
import { byId, make, setText } from '../lib/dom.js';
import { Drafts, EDITS_MAX } from './drafts.js';
import { byteCount } from '../lib/format.js';
import { onDemand } from '../lib/on_demand.js';
import { asStored, previewsIn } from '../link_previews/carried.js';
import { leadsHere } from '../messages/message_links.js';
import { meetingText } from '../organization/calls.js';
import { alertAbout } from './send_alerts.js';
import { directTypingTo } from '../lib/typing_focus.js';
import { UploadTray } from '../files/upload_tray.js';
import { afterChange } from '../store/effects.js';
import { forgetTakenBack, noteTakenBack } from '../store/attempts.js';
import { commandIn } from './commands.js';
import { mentionFinder } from './typed_mentions.js';
import { toTyped, withEmoji } from '../markup/typed.js';
import { isInFence } from '../writing/lines.js';
import { outgoing } from '../writing/marks.js';
import { assistWriting } from '../writing/writing.js';
import { pollIn } from '../polls/polls.js';
import { withNewOptions } from '../polls/typed_poll.js';
import { withPending } from '../messages/pending_changes.js';
import { tab } from '../store/state.js';
import { byteLength } from '../lib/text.js';
import { commaList, t, tn, tParts } from '../languages/translate.js';

const BYTES_MAX = 65536; // until a node has reported its limit
const CALL_PAUSE_MS = 3000; // within which another click would only split the people between two rooms
const PASTED_MIN = 10; // UTF-16 units; a phone's keyboard pastes as if it typed
const isTouch = window.matchMedia('(pointer: coarse)');
const withPreviewTray = onDemand(() => import('../link_previews/preview_tray.js'), { sheet: new URL('../link_previews/preview_tray.css', import.meta.url), isOptional: true });

export class Composer {
  #client;
  #memory;
  #commands;
  #files;
  #maySend; // (text, again) => whether nothing needs to be asked first
  #onSend; // ({channelId, text, targetSequence, files, linkPreviews}) => whether it was accepted
  #onEdit; // ({channelId, text, targetSequence, original, replaces, keepsEarlier, linkPreviews}) => whether it was accepted
  #onDraft;
  #timeline;
  #form = byId('composer');
  #field = byId('composer-text');
  #button = byId('send-button');
  #count = byId('composer-count');
  #box = make('div', { class: 'compose', id: 'compose' });
  #standIn = make('button', { type: 'button', class: 'compose-stand-in line', hidden: '' }); // while the box is in a thread
  #audience = make('p', { class: 'compose-audience', id: 'composer-audience', role: 'status' });
  #refusal = make('p', { class: 'compose-refusal', id: 'composer-refusal', role: 'status' });
  #status;
  #uploads;
  #tools;
  #previewTray = null;
  #channelId = null;
  #drafts = null; // of the open channel
  #thread = null; // what enterThread() was given
  #terms = { isAllowed: true, label: '', reason: '', refusals: {} }; // see allow()
  #isFull = false;
  #calledAtMs = -CALL_PAUSE_MS;
  #origins = new Map(); // by place, the draft that was found here, which another tab may have begun
  #entered = new Set(); // the places of the commands that are running

  constructor({ client, memory, timeline, person, files, commands, maySend, onSend, onEdit, onType, onDraft }) {
    this.#commands = commands;
    this.#maySend = maySend;
    this.#onEdit = onEdit;
    this.#timeline = timeline;
    this.#client = client;
    this.#memory = memory;
    this.#onSend = onSend;
    this.#onDraft = onDraft;
    const actionsOf = (edit) => [[t('Resume'), () => this.edit(edit)], [t('Discard'), () => this.#discardEdit(edit)]];
    this.#status = new ComposeStatus({ timeline, person, actionsOf });
    this.#files = files;
    this.#uploads = new UploadTray({ client, files, field: this.#field });
    files.addEventListener('change', () => this.#changed());
    this.#form.before(this.#standIn, this.#box);
    this.#box.append(...this.#status.elements, this.#audience, this.#refusal, this.#form);
    this.#field.before(this.#uploads.element);
    this.#tools = new ComposeTools(this.#field, this.#uploads, () => this.#postMeeting());
    this.#field.after(this.#tools.element);
    this.#field.addEventListener('input', ({ inputType }) => {
      if (!this.#drafts) return;
      const isPasted = inputType === 'insertFromPaste' || this.#field.value.length >= this.#drafts.text.length + PASTED_MIN;
      if (this.#drafts.text === '' && !this.#drafts.edit) forgetTakenBack(memory, this.place); // the same words, typed anew, are a new message
      const key = `${this.#channelId} ${this.place.thread}`;
      if (!this.#drafts.edit && !this.#origins.has(key)) this.#origins.set(key, this.#drafts.text);
      this.#drafts.text = this.#field.value;
      this.#status.withdrawQuestion();
      this.#showPreviews(isPasted ? 'pasted' : 'typed');
      this.#changed();
      this.#onDraft();
      if (commands.isMessage(this.#field.value) && !this.#drafts.edit) onType();
    });
    assistWriting({ field: this.#field, host: this.#box, message: () => this.#message(), mentionFinder, attach: (pictures) => this.#uploads.take(pictures) });
    this.#field.addEventListener('keydown', (event) => this.#pressed(event));
    this.#form.addEventListener('submit', (event) => {
      event.preventDefault();
      this.submit();
    });
    byId('about-cancel').addEventListener('click', () => this.cancel());
    this.#standIn.addEventListener('click', () => {
      if (this.#mayPost) this.#returnToChannel();
      else this.#thread.onClose();
      this.focus();
    });
    client.on('hello', () => this.#changed());
    timeline.addEventListener('change', () => this.refresh());
    afterChange(() => directory.version, () => this.refresh());
    directTypingTo(this.#field, () => timeline.isCovered && !this.#field.closest('.side-panel'));
  }

  get isAllowed() { return !this.#field.disabled; }

  // Where the box is.
  get place() { return { channelId: this.#channelId, thread: this.#drafts?.thread ?? 0 }; }

  /** @returns {Drafts | null} */
  get drafts() { return this.#drafts; }

  get #mayPost() { return this.#terms.isAllowed && !this.#terms.refusals.channel; }

  // After the stored drafts of the open channel have changed.
  reload() {
    this.#drafts = this.#drafts.reloaded();
    this.#render({ takesFocus: false });
  }

  attach(place, files) { return this.#uploads.add(place, files, (problem) => this.tell(place, problem)); }

  show(channelId) {
    this.#moveHome();
    this.#channelId = channelId;
    this.#drafts = channelId === null ? null : new Drafts(this.#memory, channelId);
    if (channelId === null) this.allow({ isAllowed: this.#terms.isAllowed, label: '' }); // the name may be private
    this.#status.notify('');
    this.#render({ takesFocus: channelId !== null && !isTouch.matches });
  }

  // Shows the present text of the message that is edited or replied to.
  refresh() {
    const edit = this.#drafts?.edit;
    if (this.#timeline.isCurrent && this.#timeline.channelId === this.#channelId) {
      this.#drafts?.forgetOriginals((sequence, text) => {
        const present = this.#present(sequence);
        return present.isGone || (present.isRewritten && present.text !== text);
      });
    }
    if (edit && !this.#drafts.edit) {
      this.#status.notify(t('The edit was discarded.'));
      this.#render({ takesFocus: false });
    } else {
      this.#status.render(this.#drafts);
    }
  }

  // Says something about a message: above the box if that is where it was written, and otherwise on top of the page.
  tell(place, text) {
    if (this.#isAt(place)) this.#status.notify(text);
    else alertAbout(place, text);
  }

  // The files stay with their drafts.
  forgetFiles(isLost) { for (const upload of this.#files.drafts) if (isLost(upload.record.channelId)) upload.stop(); }

  // Adds text and files, such as those that another app has shared, to the draft of a conversation, which need not be
  // open. Resolves to whether all files were taken and the browser has stored them; otherwise the user is told.
  receive({ channelId, text = '', files = /** @type {File[]} */ ([]) }) {
    const place = { channelId, thread: 0 };
    if (channelId === this.#channelId) {
      this.#returnToChannel();
      this.insert(text);
    } else {
      const drafts = new Drafts(this.#memory, channelId);
      drafts.pauseEdit();
      drafts.text = [drafts.text, text].filter(Boolean).join('\n');
    }
    return this.attach(place, files);
  }

  // `message`: {sequence, text, hasFiles, version, linkPreviews}. Returns whether the edit has begun.
  edit(message) {
    const hasBegun = this.#drafts.beginEdit({ stored: message.text, ...message, text: toTyped(message.text), linkPreviews: asStored(message.linkPreviews ?? []) });
    this.#render();
    if (!hasBegun) this.#status.notify(tn('Finish or discard your {count} unfinished edit first.', 'Finish or discard one of your {count} unfinished edits first.', EDITS_MAX));
    return hasBegun;
  }

  reply({ sequence, authorId = '' }) {
    this.#drafts.pauseEdit();
    if (sequence !== this.#drafts.thread) {
      this.#returnToChannel();
      this.#drafts.replyTo = { sequence, authorId };
    }
    this.#render();
  }

  // Moves the box into `host`, where it writes replies to `sequence`. onLeave() tells that the box returns to the
  // channel, and onClose() asks to close the thread.
  // placing() returns a reply's `inThread` and `alsoInChannel`, and onSent() follows each.
  enterThread({ sequence, host, ...callbacks }) {
    if (!this.#drafts) return;
    this.#drafts.thread = sequence;
    this.#thread = callbacks;
    this.#standIn.hidden = false;
    host.append(this.#box);
    this.#render({ takesFocus: !isTouch.matches });
  }

  leaveThread() {
    if (!this.#drafts?.thread) return;
    const takesFocus = this.#box.contains(document.activeElement);
    this.#drafts.thread = 0;
    this.#moveHome();
    this.#render({ takesFocus });
  }

  // Puts text back that was deleted.
  insert(text) {
    this.#drafts.pauseEdit();
    this.#drafts.text = [this.#drafts.text, text].filter(Boolean).join('\n');
    this.#render();
  }

  // Takes back an entry of the outbox, with its target if that still exists.
  rewrite(entry) {
    const { kind, text, targetSequence, reason, uploads, sendUnixMs, isInDoubt, files = [] } = entry;
    const hasTarget = targetSequence > 0 && !['TARGET_NOT_FOUND', 'CLUSTER_CHANGED'].includes(reason);
    const isEdit = kind === 'EDIT' && hasTarget && !this.#drafts.has(targetSequence);
    if (isEdit && this.#drafts.beginEdit({ sequence: targetSequence, text: '', stored: text, version: this.#present(targetSequence).version ?? entry.replaces, linkPreviews: this.#present(targetSequence).linkPreviews })) {
      this.#drafts.edit.seen = this.#present(targetSequence).text;
      this.#drafts.text = toTyped(text);
      this.#render();
    } else {
      if (kind || targetSequence !== this.#drafts.thread) this.#returnToChannel();
      if (!kind && hasTarget && !this.#drafts.replyTo) this.reply({ sequence: targetSequence });
      this.insert(toTyped(text));
      if (sendUnixMs) this.#drafts.sendUnixMs = sendUnixMs;
    }
    if (isInDoubt && !kind) noteTakenBack(this.#memory, { ...entry, ...this.place });
    for (const upload of this.#files.of({ uploads })) upload.update({ ...this.place, sendUnixMs, clusterId: this.#memory.clusterId });
    this.#status.notify(files.length > 0 ? t('Attach again: {files}', { files: commaList(files.map(({ name }) => name)) }) : '');
  }

  // Reports that an entry has been discarded. With `copies`, the promise of its files, it offers to take that back.
  discarded(entry, copies) {
    const doubt = entry.isInDoubt ? t('It will not be sent again, but it may have arrived already.') : '';
    if (!copies) this.#status.notify(doubt);
    else this.#status.notify(doubt || (entry.uploads ? t('The unsent message was discarded.') : t('The unsent text was discarded.')), [t('Undo'), async () => {
      this.rewrite(entry);
      this.#uploads.add({ ...this.place, sendUnixMs: entry.sendUnixMs }, await copies);
    }]);
  }

  // Begins to address somebody.
  mention(name) {
    const { text } = this.#drafts;
    this.#drafts.text = `${text}${/(^|\s)$/u.test(text) ? '' : ' '}@${name} `;
    this.#render();
  }

  cancel() {
    if (this.#drafts.edit) {
      this.#discardEdit(this.#drafts.edit);
      return;
    }
    this.#drafts.replyTo = null;
    this.#render();
  }

  focus() { (this.isAllowed ? this.#field : byId('timeline')).focus(); }

  // Sets whether the input is enabled, and for which channel. `reason` says why it is not. `refusals`: {channel, thread},
  // why the channel's policy forbids new messages there; edits stay open. `audience` warns of who reads them.
  allow({ isAllowed, label, reason = '', refusals = {}, audience = '' }) {
    const wasAllowed = this.isAllowed;
    this.#terms = { isAllowed, label, reason, refusals };
    this.#standIn.replaceChildren(...(isAllowed && !refusals.channel ? tParts('Message {conversation}|verb', { conversation: make('bdi', {}, label) }) : [(!isAllowed && reason) || t('Close the thread')]));
    setText(this.#audience, audience);
    this.#label();
    if (this.isAllowed !== wasAllowed) this.#changed();
  }

  // A full outbox accepts no more messages.
  set isFull(isFull) {
    if (this.#isFull === isFull) return;
    this.#isFull = isFull;
    this.#changed();
  }

  // askTime(suggestedMs, hasFiles) resolves to when it is to be sent, as {unixMs, repeat}, or to false.
  submit(askTime) {
    this.#tools.finish();
    if (this.#button.disabled || !this.#drafts) return;
    const draft = this.#drafts.text;
    const written = this.#field.value.trimEnd();
    const place = { ...this.place };
    if (this.#drafts.edit) {
      this.#submitEdit(written);
      return;
    }
    this.#entered.add(place);
    const send = this.#senderHere(place);
    this.#commands.enter(withEmoji(written), {
      get channelId() { return place.channelId; },
      written,
      thread: place.thread,
      isInThread: place.thread !== 0,
      hasFiles: this.#files.at(place).length > 0,
      isStillOpen: () => this.#isAt(place),
      isLater: Boolean(askTime),
      post: (text) => {
        const post = () => this.#post(place, draft, outgoing(text));
        if (askTime) this.#postLater({ ...place }, draft, outgoing(text), askTime);
        else if (!this.#isAt(place) || !this.#sendUnixMs) post();
        else this.#status.ask(t('This message was meant for later.'), [t('Choose a time'), () => byId('later-button').click()], [t('Send now'), post]);
      },
      postResult: (text) => {
        if (this.#isAt(place) && this.#drafts.text === draft) return this.#post(place, draft, outgoing(text));
        send(text);
        this.#clear(place, draft);
      },
      clear: () => this.#clear(place, draft),
      ask: (...notice) => this.#status.ask(...notice),
      tell: (text) => this.tell(place, text),
    }).finally(() => this.#entered.delete(place));
  }

  // Returns a function that later sends a text from where the box is now, and leaves the draft alone.
  #senderHere(place) {
    const { thread } = place;
    const placing = { thread, targetSequence: thread, files: [], ...(thread && this.#thread.placing()) };
    return (text) => {
      if (!this.#onSend({ channelId: place.channelId, text: outgoing(text), ...placing })) this.tell(place, t('Your message was not sent: too many others are waiting.'));
    };
  }

  async #postMeeting() {
    if (!this.#drafts || performance.now() - this.#calledAtMs < CALL_PAUSE_MS) return;
    this.#calledAtMs = performance.now();
    const { place } = this;
    const send = this.#senderHere(place);
    await meetingText(this.#client).then(send, ({ message }) => this.tell(place, message));
  }

  // A provisional conversation has got its real id.
  started(oldId, newId) { for (const place of this.#entered) if (place.channelId === oldId) place.channelId = newId; }

  // The message in the box, and the text that would be sent. Most commands send none.
  #message() {
    const written = this.#field.value.trimEnd();
    const edit = this.#drafts?.edit;
    const { command, rest } = (!edit && commandIn(written)) || {};
    const isDirect = ['dm', 'msg'].includes(command?.name);
    const typed = isDirect ? rest.replace(/^\S+\s*/, '') : command?.run ? '' : written;
    const text = outgoing(withEmoji(rest && command?.write ? command.write(rest) : typed), edit?.stored ?? edit?.original);
    const wasPoll = Boolean(edit && pollIn(edit.stored ?? edit.original));
    return { typed, text: wasPoll ? withNewOptions(text) : text, wasPoll };
  }

  #submitEdit(written) {
    const { edit } = this.#drafts;
    const { sequence, original } = edit;
    const refusal = this.#commands.refusalOfEdit(written, original);
    this.#status.notify(refusal);
    if (refusal) return;
    const { text, wasPoll } = this.#message();
    if (wasPoll && !pollIn(text) && edit.asText !== text) {
      this.#status.ask(t('This is no longer a poll. A poll has 2 to 10 options, whose numbers stay in order.'), [t('Save as text'), () => {
        edit.asText = text;
        this.submit();
      }]);
      return;
    }
    // Only the earlier text shows that the votes still hold, and the new one has all of it.
    const keepsEarlier = wasPoll && `${text}\n`.startsWith(`${this.#present(sequence).text}\n`);
    const kept = edit.linkPreviews ?? [];
    const linkPreviews = this.#previewTray?.previews ?? kept;
    const isChanged = written !== original.trimEnd() || JSON.stringify(linkPreviews) !== JSON.stringify(kept);
    if (isChanged && (this.#asksIfOvertaken(edit, text) || !this.#onEdit({ channelId: this.#channelId, text, targetSequence: sequence, original, keepsEarlier, linkPreviews, replaces: this.#present(sequence).version ?? edit.version }))) return;
    this.#drafts.dropEdit(sequence);
    this.#memory.announceSent({ owner: tab.name, ...this.place, text: edit.text, edit });
    this.#render();
  }

  // How a message reads now, with the edits that are on their way. The text is undefined while it loads.
  #present(sequence) {
    const { view, isGone } = this.#timeline.quoteOf(sequence);
    const message = view && withPending(view, this.#channelId, { withNewest: true }).message;
    return { isGone: isGone || view?.isDeleted, isRewritten: message?.isRewritten, version: view?.version, text: message && (message.text ?? ''), linkPreviews: message && asStored(previewsIn(message)) };
  }

  #asksIfOvertaken(edit, text) {
    const present = this.#present(edit.sequence);
    const discard = [t('Discard my edit'), () => this.#discardEdit(edit)];
    if (present.isGone) {
      this.#status.ask(t('The message was deleted while you were editing it.'), [t('Keep as a draft'), () => {
        this.#drafts.dropEdit(edit.sequence);
        this.insert(edit.text);
      }], discard);
    } else if ([undefined, text, edit.seen ?? edit.stored ?? edit.original].includes(present.text)) {
      return false;
    } else {
      this.#status.ask(t('The message was changed while you were editing it. Replace the newer text?'), [t('Replace|text of a message'), () => {
        edit.seen = present.text;
        edit.version = present.version;
        this.submit();
      }], discard);
    }
    return true;
  }

  async #postLater(place, draft, text, askTime) {
    if (!this.#uploads.check()) return;
    this.#entered.add(place);
    const when = await askTime(this.#sendUnixMs, this.#files.at(place).length > 0).finally(() => this.#entered.delete(place));
    if (!when) return;
    if (this.#isAt(place) && this.#drafts.text === draft) this.#post(place, draft, text, when);
    else this.tell(place, t('Your message was not scheduled, because its text or conversation changed in the meantime.'));
  }

  #post(place, draft, text, when) {
    if (!this.#isAt(place) || this.#drafts.text !== draft || !this.#maySend(text, () => this.#post(place, draft, text, when))) return;
    const message = { channelId: place.channelId, text, ...(place.thread && this.#thread.placing()), targetSequence: this.#targetSequence };
    this.#status.notify('');
    this.#field.focus();
    if (!this.#uploads.check()) return;
    if (!this.#onSend({ ...message, thread: place.thread, sendUnixMs: when?.unixMs, repeat: when?.repeat, files: this.#files.at(place), linkPreviews: this.#previewTray?.previews })) {
      this.tell(place, t('Your message was not sent: too many others are waiting.'));
      return;
    }
    forgetTakenBack(this.#memory, place);
    if (place.thread) this.#thread.onSent();
    this.#clear(place, draft, { withTarget: true });
  }

  #clear({ channelId, thread }, draft, options) {
    const isOpen = channelId === this.#channelId;
    (isOpen ? this.#drafts : new Drafts(this.#memory, channelId)).clear(thread, draft, options);
    const key = `${channelId} ${thread}`;
    this.#memory.announceSent({ owner: tab.name, channelId, thread, text: draft, origin: this.#origins.get(key) });
    this.#origins.delete(key);
    if (isOpen) this.#render({ takesFocus: false }); // the user may be typing elsewhere by now
  }

  #isAt({ channelId, thread }) { return channelId === this.#channelId && thread === this.place.thread; }

  get #sendUnixMs() { return this.#drafts?.sendUnixMs || this.#files.sendTimeAt(this.place) || 0; }

  get #targetSequence() { return this.#drafts.thread || (this.#drafts.replyTo?.sequence ?? 0); }

  #pressed(event) {
    if (isOfInputMethod(event) || !this.#drafts) return;
    const isAbout = this.#drafts.edit || this.#drafts.replyTo;
    const isUp = event.key === 'ArrowUp' && !event.altKey && !event.shiftKey && this.#field.value === '';
    const own = isUp && !isAbout ? this.#timeline.lastOwn : null;
    if (event.key === 'Escape' && isAbout) this.cancel();
    else if (own) this.edit(own);
    // On a touch screen Enter inserts a line break, as users expect there; the button sends.
    else if (event.key === 'Enter' && !event.shiftKey && !isTouch.matches && (event.ctrlKey || event.metaKey || !isInFence(this.#field))) this.submit();
    else return;
    event.preventDefault();
    event.stopPropagation(); // this Escape does not also close the thread
  }

  #discardEdit(edit) {
    const { sequence, text, original } = edit;
    this.#drafts.dropEdit(sequence);
    this.#render();
    if (text === original) return;
    this.#status.notify(t('The edit was discarded.'), [t('Undo'), () => {
      if (!this.edit({ ...edit, text: original })) return;
      this.#drafts.text = text;
      this.#status.notify('');
      this.#render();
    }]);
  }

  #returnToChannel() {
    if (this.#drafts.thread) this.#thread?.onLeave();
    this.leaveThread();
  }

  #moveHome() {
    if (!this.#standIn.hidden) this.#standIn.after(this.#box);
    this.#standIn.hidden = true;
  }

  // ---- drawing ------------------------------------------------------------------------------------

  // Puts the text of the drafts into the box.
  #render({ takesFocus = true } = {}) {
    const text = this.#drafts?.text ?? '';
    if (this.#field.value !== text) this.#field.value = text;
    this.#field.dispatchEvent(new Event('replace')); // for the suggestions
    this.#form.classList.toggle('is-editing', Boolean(this.#drafts?.edit));
    this.#uploads.show(this.place);
    this.#showPreviews('replaced');
    this.#standIn.dataset.draft = this.place.thread ? this.#drafts.previewOf(0) : '';
    this.#status.withdrawQuestion();
    this.refresh();
    this.#label();
    this.#changed();
    this.#onDraft();
    if (takesFocus) this.#field.focus();
  }

  // A command such as /dm sends its text elsewhere, so it gets none.
  #showPreviews(change) {
    const field = this.#field;
    if (!this.#previewTray && !field.value.includes('://')) return;
    const draft = () => {
      const edit = this.#drafts?.edit;
      return { ...this.place, edit, text: edit || this.#commands.isMessage(field.value) ? this.#message().text : '' };
    };
    withPreviewTray(({ PreviewTray }) => {
      this.#previewTray ??= new PreviewTray({ client: this.#client, field, draft, isOwn: leadsHere });
      this.#previewTray.update(change);
    });
  }

  #label() {
    const { isAllowed, label, reason, refusals } = this.#terms;
    const { thread, edit } = this.#drafts ?? {};
    const refusal = (isAllowed && !edit && refusals[thread ? 'thread' : 'channel']) || '';
    const isDisabled = !isAllowed || refusal !== '';
    if (isDisabled && this.#form.contains(document.activeElement)) byId(thread ? 'thread' : 'timeline')?.focus();
    setText(this.#refusal, !isAllowed && this.#field.value ? reason : refusal); // a draft hides the placeholder
    this.#field.disabled = isDisabled;
    this.#field.placeholder = !isAllowed ? reason : thread ? t('Reply in this thread') : t('Message {conversation}|verb', { conversation: label });
  }

  #changed() {
    const edit = this.#drafts?.edit;
    this.#form.style.minHeight = `${this.#form.offsetHeight}px`; // or measuring would scroll the messages away from their end
    this.#field.style.height = 'auto';
    if (this.#field.value !== '') this.#field.style.height = `${this.#field.scrollHeight}px`;
    this.#form.style.minHeight = '';
    const bytes = byteLength(this.#field.value);
    const bytesMax = Number(this.#client.hello?.maxPayloadBytes) || BYTES_MAX;
    const isLong = bytes > bytesMax;
    this.#count.hidden = bytes < bytesMax * 0.8;
    this.#count.classList.toggle('is-over', isLong);
    if (!this.#count.hidden) setText(this.#count, t('{size} of {total}', { size: byteCount(bytes), total: byteCount(bytesMax) }));
    const isEmpty = this.#field.value.trim() === '' && !(edit ? edit.hasFiles : this.#files.at(this.place).length > 0);
    this.#button.disabled = isLong || this.#isFull || !this.isAllowed || isEmpty;
    byId('later-button').disabled = this.#button.disabled;
    this.#uploads.render({ isAllowed: this.isAllowed, isEditing: Boolean(edit) });
  }
}
