// The button that changes the theme. theme.js applies the stored one before the first paint.
import { part, setText } from '../lib/dom.js';
import { memory } from '../lib/memory.js';
import { t } from '../languages/translate.js';

const systemIsDark = window.matchMedia('(prefers-color-scheme: dark)');

function showTheme() {
  const isDark = (document.documentElement.dataset.theme ?? (systemIsDark.matches ? 'dark' : 'light')) === 'dark';
  setText(part('theme-button-text'), isDark ? t('Change to the light theme') : t('Change to the dark theme'));
  return isDark;
}

/** @param {string} theme */
export function setTheme(theme) {
  document.documentElement.dataset.theme = theme;
  memory.theme = theme;
  showTheme();
}

/** @param {import('../app.js').Parts} parts */
export function startThemeSwitch({ attention }) {
  part('theme-button').addEventListener('click', () => {
    const theme = showTheme() ? 'light' : 'dark';
    setTheme(theme);
    attention.keepTheme(theme);
  });
  systemIsDark.addEventListener('change', showTheme);
  showTheme();
}
