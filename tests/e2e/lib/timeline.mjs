// Waits for the timeline of the web UI.

const NEAR_PX = 800; // web/messages/timeline.js: this close to an edge the next page is read

// Nothing moves by itself any more: no older page is being read, and two frames are the same.
export async function settled(page) {
  const seen = await page.evaluateHandle(() => ({ place: '' }));
  await page.waitForFunction(
    ({ seen, near }) => {
      const region = document.querySelector('#timeline');
      const edge = document.querySelector('#timeline-edge').textContent;
      const isReading = region.scrollTop < near && edge.startsWith('Loading');
      const before = seen.place;
      seen.place = `${region.scrollTop}/${region.scrollHeight}`;
      return region.getAttribute('aria-busy') === 'false' && !isReading && seen.place === before;
    },
    { seen, near: NEAR_PX },
  );
}
