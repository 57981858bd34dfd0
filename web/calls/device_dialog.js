// The dialog in which one chooses the microphone, the camera and the speaker.
import { numberText, t } from '../languages/translate.js';
import { openDialog } from '../lib/dialog.js';
import { make } from '../lib/dom.js';
import { field, select } from '../lib/forms.js';

/** @type {[import('./devices.js').Choosable, MediaDeviceKind, string][]} */
const KINDS = [
  ['microphone', 'audioinput', t('Microphone')],
  ['camera', 'videoinput', t('Camera')],
  ['speaker', 'audiooutput', t('Speaker|device')],
];

/** @param {import('./devices.js').Devices} devices */
export function openDevices(devices) {
  const canChooseSpeaker = 'setSinkId' in HTMLMediaElement.prototype;
  const rows = KINDS.filter(([name]) => name !== 'speaker' || canChooseSpeaker).map(([name, kind, label]) => {
    const control = select(`call-${name}`, []);
    control.addEventListener('change', () => devices.choose(name, control.value));
    return { name, kind, control, element: field(label, control) };
  });

  // Until a kind of device is allowed, the browser hides their ids and names.
  async function list() {
    const all = await navigator.mediaDevices.enumerateDevices();
    for (const { name, kind, control } of rows) {
      const found = all.filter((device) => device.kind === kind && !['', 'default'].includes(device.deviceId));
      const options = found.map(({ deviceId, label }, index) =>
        make('option', { value: deviceId }, label || t('Device {number}', { number: numberText(index + 1) })),
      );
      control.replaceChildren(make('option', { value: '' }, t('System default')), ...options);
      control.value = found.find(({ deviceId }) => deviceId === devices.choices.value[name])?.deviceId ?? '';
    }
  }

  const dialog = openDialog('call-devices', t('Devices|of a call'), ...rows.map(({ element }) => element));
  navigator.mediaDevices.addEventListener('devicechange', list);
  dialog.addEventListener('close', () => navigator.mediaDevices.removeEventListener('devicechange', list));
  list();
  return dialog;
}
