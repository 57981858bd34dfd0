// The fields of the dialogs, and their validation.
import { byteLength, wellFormed } from './text.js';
import { t, tn } from '../languages/translate.js';

// Validates a field: `required` accepts spaces, and `maxlength` does not count bytes. If it is
// invalid, the browser shows the reason beside it.
export function isFilled(field, bytesMax = Infinity) {
  const text = field.value.trim();
  let problem = '';
  if (text === '') problem = t('Spaces alone will not do.');
  else if (byteLength(text) > bytesMax) problem = tn('At most {count} byte, please: this is too long.', 'At most {count} bytes, please: this is too long.', bytesMax, { count: bytesMax });
  field.setCustomValidity(problem);
  return field.reportValidity();
}

// Later input is validated again, because a field may change another one of its form.
export function acquit(form) {
  for (const field of form.querySelectorAll('input')) field.setCustomValidity('');
}

for (const form of document.querySelectorAll('dialog form')) {
  form.addEventListener('input', () => acquit(form));
}

// Not at each input: the halves of a typed emoji may arrive one after the other.
document.addEventListener('submit', ({ target }) => {
  for (const field of target.querySelectorAll('input, textarea')) {
    if (field.value !== wellFormed(field.value)) field.value = wellFormed(field.value);
  }
}, { capture: true });
