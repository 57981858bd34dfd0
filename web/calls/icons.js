// The icons of the call's panel. They are not among the document's symbols, which every first visit loads.

const MICROPHONE = 'M7.5 5a2.5 2.5 0 0 1 5 0v4.5a2.5 2.5 0 0 1-5 0zM4.8 9.5a5.2 5.2 0 0 0 10.4 0M10 14.8v2.7';
const CAMERA = 'M2.5 5.5h10v9h-10zM12.5 9l5-2.8v7.6l-5-2.8';
const SLASH = 'M3 3l14 14';

const PATHS = {
  microphone: MICROPHONE,
  muted: MICROPHONE + SLASH,
  camera: CAMERA,
  cameraOff: CAMERA + SLASH,
  screen: 'M2.5 4h15v10h-15zM7 17h6M10 11.5v-5M7.8 8.5 10 6.3l2.2 2.2',
  hangUp: 'M2 10.5c4.3-4.6 11.7-4.6 16 0l-1.7 2.5-3.3-1.2v-2.2c-2-.7-4-.7-6 0v2.2L3.7 13z',
  enlarge: 'M11.5 3.5h5v5M16.5 3.5l-5 5M8.5 16.5h-5v-5M3.5 16.5l5-5',
  shrink: 'M16.5 8.5h-5v-5M16.5 3.5l-5 5M3.5 11.5h5v5M3.5 16.5l5-5',
  fullScreen: 'M3 7.5v-4h4M13 3.5h4v4M17 12.5v4h-4M7 16.5H3v-4',
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export function callIcon(name) {
  const svg = document.createElementNS('http://www.w3.org/2000/svg', 'svg');
  const path = document.createElementNS('http://www.w3.org/2000/svg', 'path');
  svg.setAttribute('class', 'icon');
  svg.setAttribute('viewBox', '0 0 20 20');
  svg.setAttribute('aria-hidden', 'true');
  path.setAttribute('d', PATHS[name]);
  svg.append(path);
  return svg;
}

/**
 * Gives a button without text its name and icon.
 * @param {HTMLElement} button
 * @param {string} label
 * @param {Element} picture
 */
export function labelled(button, label, picture) {
  if (button.title === label) return button; // replacing the icon under the pointer would lose a click
  button.title = label;
  button.setAttribute('aria-label', label);
  button.replaceChildren(picture);
  return button;
}
