// The part that draws apps' blocks and views.
import { Assistants } from '../assistants/assistants.js';
import { Streams } from '../streams/streams.js';
import { openAppList } from './app_list.js';
import { Home } from './home.js';
import { Layouts } from './layouts.js';
import { Shortcuts } from './shortcuts.js';
import { Triggers } from './triggers.js';

export class Views {
  #parts;

  /**
   * @param {import('../app.js').Parts} parts
   * @param {{previousId: string}} visited
   */
  constructor(parts, visited) {
    this.#parts = parts;
    this.layouts = new Layouts(parts);
    this.triggers = new Triggers(parts);
    this.home = new Home(parts);
    this.shortcuts = new Shortcuts(parts);
    this.streams = new Streams(parts);
    this.assistants = new Assistants(parts, visited);
    parts.apps.onRefresh = () => {
      for (const follower of [this.layouts, this.home, this.shortcuts]) follower.refresh();
    };
  }

  /** @param {string} botId with whom the open conversation is; empty: with none */
  enter(botId) {
    for (const follower of [this.home, this.assistants]) follower.enter(botId);
  }

  browse() {
    openAppList(this.#parts, this);
  }
}
