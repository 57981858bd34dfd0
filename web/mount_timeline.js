// Mounts the features of the messages and threads.

export function mountTimeline() {}
