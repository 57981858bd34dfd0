// Translates index.html. It is imported before any module that adds to the document.
import { isRightToLeft, language, t } from './translate.js';

for (const element of language === 'en' ? [] : document.body.querySelectorAll(':not([data-organization])')) {
  for (const node of [...element.childNodes, ...element.attributes]) {
    if (/^(#text|aria-label|title|placeholder)$/.test(node.nodeName)) {
      node.nodeValue = `${node.nodeValue}`.replace(/\S(.*\S)?/, (text) => t(text)); // not translated: extracted from index.html
    }
  }
}
Object.assign(document.documentElement, { lang: language, dir: isRightToLeft ? 'rtl' : 'ltr' });
