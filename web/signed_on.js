// The last step of single sign-on. The document at login/callback carries the result in a <meta> element.
// This stores it and returns to the web UI, replacing the callback's URL in the history.
//
// Whoever has read the provider's URL can authenticate there, and send this browser a link to the callback. The
// browser's cookie then fits, but the link opens in a tab that has not begun the flow.
import './languages/document.js';
import { loadSession, saveSession, tabNotes } from './accounts/session.js';
import { make } from './lib/dom.js';
import { t } from './languages/translate.js';
import { noteSignOn } from './offline/lease.js';

// A first login has matched an account that it may not take. The result has no reason, only the node's message.
const NOT_LINKED = [
  [
    'your account has a password', // not translated: node/services/provisioning/service.c
    t('You have an account already. Log in with its password and connect single sign-on, or ask an admin to link it.'),
  ],
  [
    'an account is prepared', // not translated: likewise
    t(
      'An account is prepared for your address, but this login does not prove that it is yours. Ask an admin to link it.',
    ),
  ],
];

/**
 * Ends the session that this login replaces. The request outlives this document.
 * @param {string | undefined} token
 */
function revoke(token) {
  if (!token) return;
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
  fetch(new URL('raftogram.v1.Accounts/Logout', import.meta.url), {
    method: 'POST',
    headers,
    body: '{}',
    keepalive: true,
  }).catch(() => {});
}

/**
 * @param {string} title
 * @param {string} why
 * @param {...HTMLElement} choices
 */
function show(title, why, ...choices) {
  document.head.append(
    make('meta', { name: 'viewport', content: 'width=device-width, initial-scale=1' }),
    ...['style.css', 'accounts/accounts.css'].map((path) =>
      make('link', { rel: 'stylesheet', href: new URL(path, import.meta.url).href }),
    ),
  );
  document.body.replaceChildren(
    make(
      'main',
      { class: 'login-screen' },
      make(
        'dialog',
        { open: '', 'aria-labelledby': 'login-title', 'aria-describedby': 'login-why' },
        make('h1', { id: 'login-title' }, title),
        make('p', { id: 'login-why' }, why),
        make('form', { class: 'form' }, ...choices),
      ),
    ),
  );
}

/**
 * Asks whether to keep a login that this tab has not begun. Some providers mail a link, which opens a new tab.
 * @param {string} userId
 * @returns {Promise<boolean>}
 */
function isWanted(userId) {
  const accept = make(
    'button',
    { type: 'button', class: 'button' },
    t('Log in as {username}', { username: `@${userId}` }),
  );
  const cancel = make('button', { type: 'button', class: 'button primary' }, t('Cancel'));
  show(
    t('Are you {username}?', { username: `@${userId}` }),
    t('This login did not begin in this tab. If someone sent you the link, cancel: they could read what you write.'),
    accept,
    cancel,
  );
  cancel.focus();
  return new Promise((done) => {
    accept.addEventListener('click', () => done(true));
    cancel.addEventListener('click', () => done(false));
  });
}

/** @returns {Promise<string>} what went wrong, or '' */
async function storeResult() {
  const meta = document.querySelector('meta[name="raftogram-login"]');
  const result = JSON.parse(meta?.getAttribute('content') ?? '{}');
  meta?.remove();
  const isOwn = tabNotes.take('signOnState') === new URLSearchParams(window.location.search).get('state');
  const ticket = tabNotes.take('ticket');
  if (result.identity) {
    if (!isOwn || !ticket) return t('Connecting must end in the tab where it began. Start again.');
    tabNotes.set('offer', JSON.stringify({ ticket, identity: result.identity, name: result.name }));
    return '';
  }
  const [, notLinked] = NOT_LINKED.find(([start]) => result.error?.startsWith(start)) ?? [];
  if (notLinked) return notLinked;
  if (!result.token) return t(`|${result.error}`) || result.error || t('The node sent no result.'); // not translated: scripts/languages/reasons.mjs
  if (result.connected) {
    tabNotes.set('connected', result.connected); // the confirmed identity, which has ended the earlier session
  } else if (isOwn || (await isWanted(result.userId))) {
    revoke(loadSession()?.token);
    noteSignOn();
  } else {
    revoke(result.token);
    return '';
  }
  return saveSession(result)
    ? ''
    : t('This browser does not let the site store a login. Allow site data and try again.');
}

storeResult().then((problem) => {
  tabNotes.set('signOnError', problem);
  if (!problem) tabNotes.set('ended', '');
  const target = new URL('.', import.meta.url);
  target.hash = tabNotes.take('returnTo');
  // Without storage, the next document would not learn of the problem.
  if (tabNotes.get('signOnError') === problem) window.location.replace(target);
  else
    show(
      t('Single sign-on failed'),
      problem,
      make('a', { class: 'button primary', href: target.href }, t('Back to the chat')),
    );
});
