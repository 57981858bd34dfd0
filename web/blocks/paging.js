// Lets people page and count with a bot's buttons in a quick run of clicks (see lib/second_click.js).

let versions = 0;

/**
 * For each change of what a bot shows. It leaves out the buttons that decide something, which are coloured, and those whose
 * label is repeated, since that of the next row may have moved under the pointer.
 * @param {string} place the same for all versions
 * @param {HTMLElement[]} buttons
 */
export function allowPaging(place, buttons) {
  versions += 1;
  const labels = buttons.map(({ textContent }) => textContent);
  buttons.forEach((button, i) => {
    const isPaging =
      !button.matches('.primary, .danger') && labels.indexOf(labels[i]) === labels.lastIndexOf(labels[i]);
    button.setAttribute('name', `${place} ${isPaging ? labels[i] : versions}`);
    button.dataset.repeats = String(versions);
  });
}
