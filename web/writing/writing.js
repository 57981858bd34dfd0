// Connects the message box to lists, the preview and pasting. The last two load on demand.
import { listStep } from './lines.js';
import { onDemand } from '../lib/on_demand.js';
import { replaceIn } from '../lib/replacement.js';

const withAids = onDemand(() => import('./writing_aids.js'), { isOptional: true });

/** @param {import('./writing_aids.js').Box} box */
export function assistWriting(box) {
  const { field, signal } = box;
  /** @type {import('./writing_aids.js').WritingAids | undefined} */
  let aids;
  /** @param {(ready: import('./writing_aids.js').WritingAids) => void} use */
  const aided = (use) =>
    aids ? use(aids) : withAids(({ WritingAids }) => signal?.aborted || use((aids ??= new WritingAids(box))));
  let wantsPlain = false;
  for (const type of ['input', 'replace'])
    field.addEventListener(type, () => {
      if (aids || field.value) aided((ready) => ready.changed(type));
    });
  // Android's keyboards do not say which key was pressed.
  field.addEventListener('beforeinput', (event) => {
    const key = /^insert(LineBreak|Paragraph)/.test(event.inputType) ? '\n' : event.data;
    const step = event.cancelable && (key === '\n' || key === ' ') && listStep(field, key);
    if (!step) return;
    event.preventDefault();
    replaceIn(field, step);
    if (field.selectionEnd === field.value.length) field.scrollTop = field.scrollHeight;
  });
  window.addEventListener(
    'keydown',
    ({ shiftKey, ctrlKey, metaKey }) => {
      wantsPlain = shiftKey && (ctrlKey || metaKey);
    },
    { signal },
  );
  window.addEventListener(
    'keyup',
    () => {
      wantsPlain = false;
    },
    { signal },
  );
  field.addEventListener('paste', (event) => {
    if (event.defaultPrevented || wantsPlain) return;
    const { value, selectionStart, selectionEnd } = field;
    const [plain, html, editor] = ['text/plain', 'text/html', 'vscode-editor-data'].map(
      (type) => event.clipboardData?.getData(type) ?? '',
    );
    aided((ready) =>
      ready.paste(
        event,
        { value, selectionStart, selectionEnd },
        { plain: plain.replace(/\r\n?/g, '\n'), html, editor },
      ),
    );
  });
}
