// What came after messages and is about them: edits, deletions, reactions and replies. The page takes
// every message of a channel that it reads, in any order and also twice, and asks how a message is now.

// Sizes are in UTF-16 units.
const OVERHEAD = 100; // of a message beside its text
const ABOUT_OVERHEAD = 400; // of the Maps that belong to a message
const EDITS_MAX = 128 * 1024; // of one message; the newest edit is always kept
const UNSHOWN_MAX = 2 * 1024 * 1024; // of all that is about messages that are not shown
const REPLIES_MAX = 1000; // counted for one message
const REPLIERS_MAX = 3; // named beside that count

const sizeOf = ({ text, payload, layout = '', linkPreviews = '' }) => OVERHEAD + (text ?? payload ?? '').length + layout.length + JSON.stringify(linkPreviews).length;
const totalOf = (messages) => [...messages.values()].reduce((sum, message) => sum + sizeOf(message), 0);

const hasSameContent = (a, b) => a.text === b.text && (a.payload ?? '') === (b.payload ?? '') && a.layout === b.layout;

export const isPlain = (message) => !message.kind || message.kind === 'MESSAGE';

// Precedes the name of a webhook. No author's id has it, because a lone surrogate is not valid UTF-8.
export const HOOK_MARK = '\udc00';

// Who wrote a message: a user's id, or a key that no user can have. names.js shows both.
export const authorOf = ({ authorId = '', isFromHook = false }) => (isFromHook ? authorId.replace(/^(hook:)?/, HOOK_MARK) : authorId);

// No other message has its author as its sender.
export const isReminder = ({ authorId = '', senderId = '' }) => senderId !== '' && senderId === authorId;

// Whether a message is not new to a user, because they wrote it.
export const isKnownTo = (message, userId) => authorOf(message) === userId && !isReminder(message);

// Who wrote an edit. It is empty for an author's edit of their own words, but not of what another has sent in their name.
export function editorOf(edit, message) {
  const writer = edit.senderId || authorOf(edit);
  return edit === message || (writer === authorOf(message) && (!message.senderId || isReminder(message))) ? '' : writer;
}

export const isMemberChange = ({ kind }) => kind === 'JOINED' || kind === 'LEFT';

// Without an inbox nobody would learn of a reply that stays in its thread, so it then counts as a message of the
// channel. app.js says which applies.
export const threads = { areApart: () => true };

export const staysInThread = (message) => Boolean(message.isThreadOnly) && threads.areApart();

// In the timeline. An interaction with a type is only for the app.
export const hasRow = (message) => (isPlain(message) && !staysInThread(message) && !message.interaction?.type) || isMemberChange(message);

function repliesOf(about) {
  const all = [...about?.replies ?? []].sort(([a], [b]) => a - b).map(([, reply]) => reply);
  return {
    count: all.length,
    hasMore: about?.hasMoreReplies ?? false,
    authorIds: [...new Set(all.map(({ authorId }) => authorId))].slice(0, REPLIERS_MAX),
    lastUnixMs: Number(all.at(-1)?.timestampUnixMs ?? 0),
  };
}

export class Story {
  #about = new Map(); // sequence -> {edits, reactions, replies, hasMoreReplies, isDeleted, rewritten}, with Maps by sequence
  #targets = new Map(); // sequence of an edit, reaction or reply -> that of its message
  #taken = 0; // size taken since trim() last measured

  // Adds the sequences of the messages that look different now to the set `changed`.
  take(message, changed) {
    const target = Number(message.targetSequence ?? 0);
    const sequence = Number(message.sequence);
    if (message.isRewritten) this.#rewrite(message, changed);
    if (target === 0 || this.isDeleted(message)) return;
    this.#taken += sizeOf(message);
    changed.add(target);
    const about = this.#aboutOf(target);
    if (message.kind === 'DELETE') {
      this.#delete(target, changed);
    } else if (isPlain(message)) {
      if (message.threadSequence) return; // the cluster counts these
      const isFull = about.replies.size >= REPLIES_MAX && !about.replies.has(sequence);
      about.hasMoreReplies ||= isFull;
      if (isFull) return;
      about.replies.set(sequence, { authorId: authorOf(message), timestampUnixMs: message.timestampUnixMs });
      this.#targets.set(sequence, target);
    } else if (message.kind === 'EDIT' && !about.isDeleted) {
      about.edits.set(sequence, message);
      this.#targets.set(sequence, target);
      while (about.edits.size > 1 && totalOf(about.edits) > EDITS_MAX) {
        const oldest = Math.min(...about.edits.keys());
        for (const map of [about.edits, this.#targets]) map.delete(oldest);
      }
    } else if (message.kind === 'REACTION' && !about.isDeleted) {
      about.reactions.set(sequence, message);
      this.#targets.set(sequence, target);
    }
  }

  // Forgets what is about messages that are not in the set that needed() returns, once that is too much. Returns
  // whether it did.
  trim(needed) {
    if (this.#taken < UNSHOWN_MAX / 2) return false;
    this.#taken = 0;
    const shown = needed();
    const unshown = [...this.#about].filter(([sequence]) => !shown.has(sequence));
    const size = unshown.reduce((sum, [, { edits, reactions, replies, rewritten }]) =>
      sum + ABOUT_OVERHEAD + (rewritten ? sizeOf(rewritten) : 0) + totalOf(edits) + totalOf(reactions) + totalOf(replies), 0);
    if (size <= UNSHOWN_MAX) return false;
    for (const [sequence, { edits, reactions, replies }] of unshown) {
      for (const other of [...edits.keys(), ...reactions.keys(), ...replies.keys()]) this.#targets.delete(other);
      this.#about.delete(sequence);
    }
    return true;
  }

  #aboutOf(sequence) {
    if (!this.#about.has(sequence)) {
      this.#about.set(sequence, { edits: new Map(), reactions: new Map(), replies: new Map(), hasMoreReplies: false, isDeleted: false });
    }
    return this.#about.get(sequence);
  }

  // The message was read with the content of an edit, so its earlier texts no longer exist.
  #rewrite(message, changed) {
    const about = this.#aboutOf(Number(message.sequence));
    if (about.isDeleted) return;
    this.#taken += sizeOf(message);
    about.rewritten = message;
    changed.add(Number(message.sequence));
  }

  // The replies to a deleted message stay.
  #delete(sequence, changed) {
    const target = this.#targets.get(sequence);
    if (target !== undefined) {
      this.#targets.delete(sequence);
      this.#about.get(target).edits.delete(sequence);
      this.#about.get(target).reactions.delete(sequence);
      this.#about.get(target).replies.delete(sequence);
      changed.add(target);
    }
    const about = this.#aboutOf(sequence);
    for (const other of [...about.edits.keys(), ...about.reactions.keys()]) this.#targets.delete(other);
    about.reactions.clear();
    about.edits.clear();
    about.rewritten = undefined;
    about.isDeleted = true;
  }

  isDeleted(message) { return Boolean(message.isDeleted || this.#about.get(Number(message.sequence))?.isDeleted); }

  // Returns a View, which transcript.js describes.
  of(stored) {
    const about = this.#about.get(Number(stored.sequence));
    const isDeleted = this.isDeleted(stored);
    const message = about?.rewritten ?? stored;
    const edits = isDeleted ? [] : [...about?.edits.values() ?? []].sort((a, b) => a.sequence - b.sequence);
    const reactions = new Map();
    const all = isDeleted ? [] : [...about?.reactions ?? []].sort(([a], [b]) => a - b);
    for (const [sequence, { text = '', authorId, senderId }] of all) {
      if (!reactions.has(text)) reactions.set(text, []);
      reactions.get(text).push({ authorId, senderId, sequence });
    }
    const last = edits.at(-1);
    const rewrite = message.isRewritten ? edits.findLast((edit) => hasSameContent(edit, message)) : undefined;
    const versions = rewrite ? edits.slice(edits.indexOf(rewrite)) : edits[0]?.isStreamEnd ? edits : [message, ...edits];
    const changes = isDeleted ? { text: '', payload: undefined, files: [], buttons: [], layout: undefined, linkPreviews: undefined }
      : last && { text: last.text, payload: last.payload, mentioned: last.mentioned, buttons: last.buttons, layout: last.layout, linkPreviews: last.linkPreviews };
    return {
      message: changes ? { ...message, ...changes, ...message.isStreaming && { isStreaming: false } } : message,
      versions: versions.length > 1 ? versions : [],
      isEdited: !isDeleted && (versions.length > 1 || Boolean(message.isRewritten)),
      editedUnixMs: Number(last?.timestampUnixMs ?? 0),
      rewrittenAt: Number(rewrite?.sequence ?? 0),
      version: Number((last ?? message).sequence),
      editorId: editorOf(last ?? message, message),
      isDeleted,
      reactions: [...reactions].map(([text, people]) => ({ text, people })),
      replies: repliesOf(about),
    };
  }
}
