// Chooses the user's picture. It is cropped and scaled here, so neither the original nor its metadata is uploaded.
import { directory } from '../people/directory.js';
import { make, setText } from '../lib/dom.js';
import { button, describe, field } from '../lib/forms.js';
import { avatar } from '../people/names.js';
import { askAndDo } from '../lib/question.js';
import { MIDDLE, drawSquare, encodeSquare, loadImage, sideOf } from '../people/square.js';
import { actions } from '../store/actions.js';
import { queuedNote } from '../lib/connection.js';
import { t } from '../languages/translate.js';

/** @typedef {import('../people/square.js').Crop} Crop */

const QUALITIES = [0.85, 0.6, 0.3];
const ZOOM_MAX = 5;
const KEY_STEP = 0.05; // of the square's side
/** @type {Record<string, [number, number] | undefined>} */
const KEY_MOVES = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

/**
 * @param {HTMLCanvasElement} canvas
 * @returns {string} a JPEG, which every browser can write, in base64
 */
function encode(canvas) {
  const image = encodeSquare(
    canvas,
    QUALITIES.map((quality) => ['image/jpeg', quality]),
  );
  if (image) return image;
  throw new Error(t('This picture has too much detail. Zoom in, or choose another one.'));
}

/**
 * A preview that is moved by dragging or by the arrow keys, and a slider that zooms it.
 * @param {HTMLImageElement} image
 * @returns {{canvas: HTMLCanvasElement, zoom: HTMLInputElement}}
 */
function cropper(image) {
  /** @type {Crop} */
  const crop = { ...MIDDLE };
  /** @type {HTMLCanvasElement} */
  const canvas = make('canvas', {
    class: 'crop',
    tabindex: '0',
    role: 'img',
    'aria-label': t('Preview. The arrow keys move the picture.'),
  });
  const zoom = make('input', { id: 'picture-zoom', type: 'range', min: '1', max: ZOOM_MAX, step: '0.05', value: '1' });
  /** @type {(right: number, down: number) => void} both are fractions of the square's side */
  const move = (right, down) => {
    const side = sideOf(image, crop);
    /** @type {(at: number, by: number, length: number) => number} */
    const moved = (at, by, length) =>
      length > side ? Math.min(1, Math.max(0, at - (by * side) / (length - side))) : at;
    crop.x = moved(crop.x, right, image.naturalWidth);
    crop.y = moved(crop.y, down, image.naturalHeight);
    drawSquare(image, crop, canvas);
  };
  let last = { clientX: 0, clientY: 0 };
  canvas.addEventListener('pointerdown', (event) => {
    canvas.setPointerCapture(event.pointerId);
    last = event;
  });
  canvas.addEventListener('pointermove', (event) => {
    if (!canvas.hasPointerCapture(event.pointerId)) return;
    move((event.clientX - last.clientX) / canvas.clientWidth, (event.clientY - last.clientY) / canvas.clientHeight);
    last = event;
  });
  canvas.addEventListener('keydown', (event) => {
    const step = KEY_MOVES[event.key];
    if (!step) return;
    event.preventDefault();
    move(step[0] * KEY_STEP, step[1] * KEY_STEP);
  });
  zoom.addEventListener('input', () => {
    crop.zoom = Number(zoom.value);
    move(0, 0);
  });
  move(0, 0);
  return { canvas, zoom };
}

/**
 * @param {File} file
 * @param {(image: string) => Promise<void>} save
 */
async function edit(file, save) {
  const url = URL.createObjectURL(file);
  try {
    const image = await loadImage(url);
    if (!image) throw new Error(t('This browser cannot read that file as an image. Choose a JPEG, PNG or WebP.'));
    const { canvas, zoom } = cropper(image);
    await askAndDo(
      {
        id: 'picture',
        title: t('Your picture'),
        text: t('Drag it into place.'),
        submit: t('Save picture'),
        action: () => save(encode(canvas)),
      },
      canvas,
      field(t('Zoom|noun'), zoom),
    );
  } finally {
    URL.revokeObjectURL(url);
  }
}

/**
 * @param {{userId: string}} options
 * @returns {HTMLElement}
 */
export function pictureEditor({ userId }) {
  const queued = make(
    'div',
    { class: 'part-note', 'aria-live': 'polite' },
    actions.get('picture', '') ? queuedNote() : null,
  );
  const problem = make('p', { class: 'form-error', role: 'alert', hidden: '' });
  const chooser = make('input', { id: 'picture-file', type: 'file', accept: 'image/*', hidden: '' });
  /** @param {string} image */
  const save = async (image) => {
    queued.replaceChildren((await actions.submit('picture', '', { image })) ? '' : queuedNote());
    remove.hidden = image === '';
  };
  /** @param {() => Promise<void>} change */
  const attempt = async (change) => {
    problem.hidden = true;
    try {
      await change();
    } catch (error) {
      setText(problem, describe(error));
      problem.hidden = false;
    }
    choose.focus();
  };
  const choose = button(t('Choose a picture'), () => chooser.click());
  const remove = button(t('Remove picture'), () => attempt(() => save('')), 'text-button');
  remove.hidden = !directory.account(userId)?.avatarUrl;
  chooser.addEventListener('change', () => {
    const [file] = chooser.files;
    chooser.value = ''; // the same file can be chosen again
    if (file) attempt(() => edit(file, save));
  });
  return make(
    'div',
    {},
    make('div', { class: 'picture-row' }, avatar(userId), chooser, choose, remove),
    queued,
    problem,
  );
}
