// Keeps the frame inside the part of the window that an on-screen keyboard leaves. Chromium and Firefox shrink the
// window themselves (interactive-widget in index.html). Safari only shrinks and moves the visual viewport.

const LOW_PX_MAX = 480;

export function followViewport() {
  const viewport = window.visualViewport;
  if (!viewport) return;
  const { style, classList } = document.documentElement;
  const update = () => {
    // Zooming in shrinks the visual viewport too, and must not change the layout.
    const isCovered = viewport.scale < 1.01 && viewport.height < document.documentElement.clientHeight - 1;
    style.setProperty('--app-height', isCovered ? `${viewport.height}px` : '');
    style.setProperty('--app-top', isCovered ? `${viewport.offsetTop}px` : '');
    classList.toggle('is-low', (isCovered ? viewport.height : document.documentElement.clientHeight) <= LOW_PX_MAX);
  };
  viewport.addEventListener('resize', update);
  viewport.addEventListener('scroll', update);
  update();
}
