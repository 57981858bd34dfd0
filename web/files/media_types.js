// Which files are video and audio.

// Never XML, as in video/x+xml, or a playlist: a browser would run or fetch what they name if their URL were opened.
const MEDIA =
  /^(video|audio)\/(?:x-)?(?:mp4|m4[av]|quicktime|3gpp|webm|matroska|ogg|opus|mpeg|mp3|aac|flac|wave?|vnd\.wave)$/;

/** @param {{contentType: string}} file */
export const essenceOf = ({ contentType }) => contentType.split(';')[0].trim().toLowerCase();

/**
 * The element that plays a file: 'video', 'audio' or none.
 * @param {{contentType: string}} file
 */
export const playerOf = (file) => MEDIA.exec(essenceOf(file))?.[1];
