// Where pictures are kept between visits. The offline copy sets this before pictures.js has loaded.

/** @typedef {{get(avatarUrl: string): Promise<Blob | undefined>, put(avatarUrl: string, blob: Blob): unknown}} PictureStorage */
/** @type {PictureStorage | undefined} */
let storage;

/** @param {PictureStorage} given of the offline copy */
export function keepPicturesIn(given) {
  storage = given;
}

export const pictureStorage = () => storage;
