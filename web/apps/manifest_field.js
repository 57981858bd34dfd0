// The field for a Slack app's manifest. The node reads it, with the reader that raftogramctl has.
import { loadSession } from '../accounts/session.js';
import { commaList, isolate, sentences, t } from '../languages/translate.js';
import { make } from '../lib/dom.js';
import { explain } from '../lib/errors.js';
import { CALL_OPTIONS, button, field } from '../lib/forms.js';
import { reportObstacle } from '../lib/obstacle.js';

/**
 * @typedef {object} Manifest as node/manifest/manifest.h describes it
 * @property {string} botId
 * @property {string} displayName
 * @property {import('./command_editor.js').Command[]} commands
 * @property {{shortcuts: {name: string}[], hasHome: boolean, isAssistant: boolean}} features
 * @property {boolean} onlySends
 * @property {string[]} notes
 */

const FILE_BYTES_MAX = 128 * 1024; // the node takes 64 KiB, which is twice that in UTF-16
const TYPING_PAUSE_MS = 300;

/** @type {Record<string, string>} */
const PROBLEMS = {
  not_found: t('Reading a manifest needs Slack’s API, which is turned off on this server.'),
};

/**
 * @param {string} manifest
 * @returns {Promise<Manifest>}
 */
async function validate(manifest) {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${loadSession()?.token}` };
  const request = {
    method: 'POST',
    headers,
    body: JSON.stringify({ manifest }),
    signal: AbortSignal.timeout(CALL_OPTIONS.timeoutMs),
  };
  const result = await fetch('slack/api/apps.manifest.validate', request)
    .then((response) => response.json())
    .catch(() => ({}));
  if (result.ok) return result.app;
  const detail = result.response_metadata?.messages?.[0].replace('[ERROR] ', '');
  throw new Error(
    PROBLEMS[result.error] ??
      (detail
        ? sentences(t('This manifest cannot be read.'), isolate(detail))
        : (await reportObstacle(!result.error)) || t('Reading a manifest needs a connection. Try again in a moment.')),
  );
}

/** @param {File} file */
async function textOf(file) {
  if (file.size > FILE_BYTES_MAX) throw new Error(t('This file is too large for a manifest.'));
  const bytes = new Uint8Array(await file.arrayBuffer());
  try {
    return new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8', {
      fatal: true,
    }).decode(bytes);
  } catch {
    throw new Error(t('Save this file as UTF-8, and choose it again.'));
  }
}

/** @param {Manifest | null} manifest */
export const manifestNotes = (manifest) =>
  manifest?.notes.length
    ? make(
        'div',
        { class: 'app-warning app-notes' },
        make('p', {}, t('These parts of the manifest are not supported, or need your attention:')),
        make('ul', { dir: 'ltr' }, ...manifest.notes.map((note) => make('li', {}, note))),
      )
    : null;

/** @param {Manifest} manifest */
const summaryOf = ({ features, onlySends }) =>
  make(
    'p',
    { class: 'part-note' },
    sentences(
      t('The manifest was read.'),
      onlySends
        ? t('It does not need to read public channels.')
        : t('It needs a role that reads, which covers the whole history of public channels.'),
      features.hasHome && t('The app has a Home.'),
      features.isAssistant && t('It is an assistant.'),
      features.shortcuts.length &&
        t('Its shortcuts: {names}.', { names: commaList(features.shortcuts.map(({ name }) => name)) }),
    ),
  );

/**
 * @param {string} note
 * @param {(manifest: Manifest) => void} [onRead] is called once for each text
 * @returns {{element: HTMLElement, control: HTMLTextAreaElement, read: () => Promise<Manifest | null>}} read() gives null
 *   without a text
 */
export function manifestField(note, onRead) {
  const control = make('textarea', {
    id: 'app-manifest',
    rows: '3',
    dir: 'ltr',
    spellcheck: 'false',
    autocapitalize: 'none',
  });
  const picker = make('input', { type: 'file', accept: '.json,.yaml,.yml,.txt', hidden: '' });
  const status = make('div', { role: 'status' });
  /** @type {{text: string, manifest: Manifest} | null} */
  let last = null;
  let timer = 0;

  /** @returns {Promise<Manifest | null>} */
  const read = async () => {
    clearTimeout(timer);
    const text = control.value;
    if (last && last.text === text) return last.manifest;
    last = null;
    status.replaceChildren();
    if (!text.trim()) return null;
    const manifest = await validate(text).catch((error) => (control.value === text ? Promise.reject(error) : null));
    if (!manifest || control.value !== text || last) return read();
    last = { text, manifest };
    status.replaceChildren(summaryOf(manifest), manifestNotes(manifest) ?? '');
    onRead?.(manifest);
    return manifest;
  };
  /** @param {Error} error */
  const showError = (error) => status.replaceChildren(make('p', { class: 'app-warning' }, explain(error)));

  control.addEventListener('input', () => {
    clearTimeout(timer);
    timer = window.setTimeout(() => read().catch(showError), TYPING_PAUSE_MS);
  });
  picker.addEventListener('change', async () => {
    await textOf(picker.files[0]).then((text) => {
      control.value = text;
      control.dispatchEvent(new Event('input'));
    }, showError);
    picker.value = ''; // so that the file can be chosen again after a change
  });
  const choose = button(t('Choose a file'), () => picker.click(), 'text-button');
  return {
    element: make(
      'div',
      { class: 'app-manifest' },
      field(t('Slack app manifest'), control, note),
      choose,
      picker,
      status,
    ),
    control,
    read,
  };
}
