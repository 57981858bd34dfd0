// Choices that follow from a seed alone.
export function randomOf(seed) {
  let state = seed * 7919;
  const below = (count) => {
    state = (Math.imul(state, 1103515245) + 12345) >>> 0;
    return (state >>> 12) % count;
  };
  return { below, pick: (list) => list[below(list.length)] };
}
