// Edits the organization's name and logo. SetOrganization replaces both.
import { make, setText } from '../lib/dom.js';
import { CALL_OPTIONS, button, describe, field, form, input } from '../lib/forms.js';
import { previewsSection } from '../link_previews/preview_setting.js';
import { linksSection } from './links_form.js';
import { organization } from './organization.js';
import { SIDE_PIXELS, encodeSquare, loadImage } from '../people/square.js';
import { section } from '../lib/tabbed_dialog.js';
import { whenConnected } from '../lib/connection.js';
import { held } from '../lib/held_calls.js';
import { sentences, t } from '../languages/translate.js';

/** @typedef {import('../raftogram.js').Client} Client */

/** @type {[string, number?][]} */
const ENCODINGS = [['image/png'], ['image/jpeg', 0.9], ['image/jpeg', 0.6], ['image/jpeg', 0.3]];

/**
 * Fits the whole image into a white square, so that it shows on the dark sidebar too.
 * @param {File} file
 * @returns {Promise<string>} in base64
 */
async function logoOf(file) {
  const url = URL.createObjectURL(file);
  try {
    const image = await loadImage(url);
    if (!image) throw new Error(t('This browser cannot read that file as an image. Choose a JPEG, PNG or WebP.'));
    const canvas = make('canvas', { width: SIDE_PIXELS, height: SIDE_PIXELS });
    const scale = SIDE_PIXELS / Math.max(image.naturalWidth, image.naturalHeight);
    const [width, height] = [image.naturalWidth * scale, image.naturalHeight * scale];
    const context = Object.assign(canvas.getContext('2d'), { fillStyle: '#fff', imageSmoothingQuality: 'high' });
    context.fillRect(0, 0, SIDE_PIXELS, SIDE_PIXELS);
    context.drawImage(image, (SIDE_PIXELS - width) / 2, (SIDE_PIXELS - height) / 2, width, height);
    const logo = encodeSquare(canvas, ENCODINGS);
    if (logo) return logo;
    throw new Error(t('This image has too much detail. Choose another one.'));
  } finally {
    URL.revokeObjectURL(url);
  }
}

/**
 * Changes the name or the logo, and keeps the other as the cluster has it now.
 * @param {Client} client
 * @param {{name: string} | {logo: string}} change
 */
async function save(client, change) {
  const { name, logoUrl } = await held('SetOrganization', () => client.call('GetOrganization', {}, CALL_OPTIONS));
  const logo = logoUrl && 'name' in change ? (await client.call('GetLogo', {}, CALL_OPTIONS)).image : '';
  const saved = await client.call('SetOrganization', { name, logo, ...change }, CALL_OPTIONS);
  organization.learn(saved);
  return saved;
}

/**
 * @param {Client} client
 * @param {boolean} hasLogo
 */
function logoSection(client, hasLogo) {
  const problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  const result = make('span', { class: 'form-result', role: 'status' });
  const chooser = make('input', { id: 'logo-file', type: 'file', accept: 'image/*', hidden: '' });
  /** @param {File} [file] none removes the logo */
  const change = async (file) => {
    problem.hidden = true;
    setText(result, '');
    try {
      remove.hidden = !(await save(client, { logo: file ? await logoOf(file) : '' })).logoUrl;
      setText(result, file ? t('Saved.') : t('Removed.'));
    } catch (error) {
      setText(problem, describe(error));
      problem.hidden = false;
    }
    choose.focus();
  };
  const choose = button(t('Choose a logo'), () => chooser.click());
  const remove = button(t('Remove logo'), () => change(), 'text-button');
  remove.hidden = !hasLogo;
  chooser.addEventListener('change', () => {
    const [file] = chooser.files;
    chooser.value = ''; // the same file can be chosen again
    if (file) change(file);
  });
  return section(
    t('Logo'),
    t('A square image works best.'),
    make('div', { class: 'picture-row logo-row' }, organization.logoElement(64), chooser, choose, remove, result),
    problem,
  );
}

/** @param {{client: Client}} admin */
export function organizationTab({ client }) {
  const status = make('p', { class: 'part-note', role: 'status' }, t('Loading…'));
  const element = make('div', {}, status);
  whenConnected(status, () => client.call('GetOrganization', {}, CALL_OPTIONS)).then(
    (current) => {
      organization.learn(current);
      const name = input('organization-name', { autocomplete: 'organization', dir: 'auto', value: current.name });
      const action = async () => {
        await save(client, { name: name.value.trim() });
        return t('Saved.');
      };
      element.replaceChildren(
        section(
          t('Your organization'),
          t(
            'Its name and logo show in the sidebar and on the login screen. Anybody who can reach this server sees them, also without a login.',
          ),
          form({ id: 'organization-form', submit: t('Save name'), action }, field(t('Name'), name)),
        ),
        logoSection(client, current.logoUrl !== ''),
        previewsSection(client, current.hasLinkPreviews),
        linksSection(client, current),
      );
    },
    (error) => setText(status, sentences(t('The name and logo could not be loaded.'), describe(error))),
  );
  return [element];
}
