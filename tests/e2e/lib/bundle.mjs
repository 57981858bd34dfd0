// The web UI as the build has bundled it.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { BUILD } from '../../integration/lib/cluster.mjs';

export const BUNDLE = join(BUILD, 'frontends/http/bundle');

export const CATALOG = /\/\w\w(-\w+)?\.json$/;

const PDFJS = /\/(pdf|pdf_worker|\w+_nowasm_fallback)\.js$/;

// The paths of the versioned files that a reader of English needs, unless they open a PDF.
export const bundledFiles = (folder = BUNDLE) =>
  readdirSync(folder, { recursive: true })
    .filter((path) => path.includes('/') && !CATALOG.test(path) && !PDFJS.test(path))
    .map((path) => `/${path}`);
