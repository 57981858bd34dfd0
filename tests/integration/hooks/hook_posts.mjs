// Random posts in the formats of Slack, Discord, Teams and Grafana. Every field that a person would see there has words
// of its own. The fields are those of the formats' documentation.

/** @returns {{body: object, words: string[]}} */
export function randomPost(seed) {
  let state = seed * 7919 + 1;
  const below = (count) => {
    state = (Math.imul(state, 1103515245) + 12345) >>> 0;
    return (state >>> 12) % count;
  };
  const words = [];
  const word = () => words[words.push(`s${seed}w${words.length}x`) - 1];
  const oneOf = (...makers) => makers[below(makers.length)]();
  const some = (make) => Array.from({ length: 1 + below(3) }, make);
  // Each member is there or not.
  const any = (makers) =>
    Object.fromEntries(
      Object.entries(makers)
        .filter(() => below(2))
        .map(([name, make]) => [name, make()]),
    );
  const text = () =>
    some(() =>
      oneOf(
        word,
        word,
        () => `*${word()}*`,
        () => `\`${word()}\``,
        () => `[${word()}]`,
        () => `${word()}\n`,
        () => `${word()} | é & <`,
      ),
    ).join(' ');
  const url = () => `https://example.com/${word()}`;

  const mrkdwn = () =>
    oneOf(
      text,
      () => `<${url()}|${word()}> ${text()}`,
      () => `\`\`\`${word()} ${word()}\`\`\``,
    );
  const plain = () => ({ type: 'plain_text', text: text() });
  const object = () => oneOf(plain, () => ({ type: 'mrkdwn', text: mrkdwn() }));
  const button = () => ({ type: 'button', text: plain(), url: url() });
  const element = () =>
    oneOf(button, () => ({
      type: 'checkboxes',
      options: some(() => ({ text: object(), ...any({ description: plain }) })),
    }));
  const image = () => ({ type: 'image', image_url: url(), alt_text: word() });
  const run = () =>
    oneOf(
      () => ({ type: 'text', text: `${text()} `, style: any({ bold: () => true, code: () => true }) }),
      () => ({ type: 'link', url: url(), text: word() }),
      () => ({ type: 'emoji', name: word() }),
    );
  const section = (type = 'rich_text_section') => ({ type, elements: some(run) });
  const richText = () => ({
    type: 'rich_text',
    elements: some(() =>
      oneOf(
        section,
        () => section('rich_text_quote'),
        () => ({ type: 'rich_text_preformatted', elements: [{ type: 'text', text: text() }] }),
        () => ({ type: 'rich_text_list', style: 'bullet', elements: some(() => section()) }),
      ),
    ),
  });
  const card = () => ({
    type: 'card',
    ...any({ title: object, subtitle: object, body: object, hero_image: image, actions: () => some(button) }),
  });
  const block = () =>
    oneOf(
      richText,
      image,
      card,
      () => ({ type: 'header', text: plain() }),
      () => ({
        type: 'section',
        ...any({ text: object, fields: () => some(object), accessory: () => oneOf(element, image) }),
      }),
      () => ({ type: 'context', elements: some(object) }),
      () => ({ type: 'actions', elements: some(element) }),
      () => ({ type: 'markdown', text: text() }),
      () => ({ ...image(), title: plain() }),
      () => ({
        type: 'table',
        rows: some(() => some(() => oneOf(richText, () => ({ type: 'raw_text', text: text() })))),
      }),
      () => ({
        type: 'data_table',
        caption: text(),
        rows: some(() => some(() => ({ type: 'raw_text', text: text() }))),
      }),
      () => ({
        type: 'task_card',
        title: text(),
        ...any({
          details: richText,
          output: richText,
          sources: () => some(() => ({ type: 'url', url: url(), text: word() })),
        }),
      }),
      () => ({
        type: 'video',
        title: plain(),
        ...any({ title_url: url, description: plain, author_name: word, provider_name: word }),
      }),
      () => ({ type: 'input', label: plain(), ...any({ hint: plain, element }) }),
      () => ({ type: 'carousel', elements: some(card) }),
    );
  const attachment = () =>
    any({
      pretext: mrkdwn,
      author_name: text,
      title: text,
      title_link: url,
      text: mrkdwn,
      footer: text,
      image_url: url,
      fields: () => some(() => any({ title: text, value: mrkdwn })),
      actions: () => some(() => ({ type: 'button', text: word(), url: url() })),
      blocks: () => some(block),
    });
  const slack = () => ({
    ...oneOf(
      () => ({ text: mrkdwn(), ...any({ title: text }) }),
      () => ({ text: 'fallback', blocks: some(block) }),
      () => ({ text: mrkdwn(), blocks: [block(), { type: 'of_the_future' }] }),
    ),
    ...any({ attachments: () => some(attachment) }),
  });

  const component = () =>
    oneOf(
      () => ({ type: 10, content: text() }),
      () => ({ type: 1, components: some(() => ({ type: 2, style: 5, label: word(), url: url() })) }),
      () => ({ type: 12, items: some(() => ({ media: { url: url() }, description: word() })) }),
      () => ({
        type: 9,
        components: [{ type: 10, content: text() }],
        accessory: { type: 2, label: word(), url: url() },
      }),
    );
  const discord = () =>
    any({
      content: text,
      thread_name: word,
      components: () => some(() => oneOf(component, () => ({ type: 17, components: some(component) }))),
      poll: () => ({ question: { text: text() }, answers: some(() => ({ poll_media: { text: text() } })) }),
      embeds: () =>
        some(() =>
          any({
            author: () => any({ name: text, url }),
            title: text,
            url,
            description: text,
            image: () => ({ url: url() }),
            fields: () => some(() => ({ name: text(), value: text() })),
            footer: () => ({ text: text() }),
          }),
        ),
    });

  const openUri = () => ({ '@type': 'OpenUri', name: word(), targets: [{ os: 'default', uri: url() }] });
  const messageCard = () => ({
    '@type': 'MessageCard',
    ...any({
      title: text,
      text,
      potentialAction: () => some(openUri),
      sections: () =>
        some(() =>
          any({
            title: text,
            activityTitle: text,
            activitySubtitle: text,
            activityText: text,
            text,
            potentialAction: () => some(openUri),
            facts: () => some(() => ({ name: text(), value: text() })),
            images: () => some(() => ({ image: url(), title: word() })),
          }),
        ),
    }),
  });
  const leaf = () =>
    oneOf(
      () => ({ type: 'TextBlock', text: text(), ...any({ weight: () => 'Bolder' }) }),
      () => ({ type: 'RichTextBlock', inlines: some(() => oneOf(text, () => ({ type: 'TextRun', text: text() }))) }),
      () => ({ type: 'FactSet', facts: some(() => ({ title: text(), value: text() })) }),
      () => ({ type: 'Image', url: url(), altText: word() }),
      () => ({ type: 'CodeBlock', codeSnippet: text() }),
      () => ({ type: 'ActionSet', actions: [{ type: 'Action.OpenUrl', title: word(), url: url() }] }),
    );
  const items = () => ({ items: some(leaf) });
  const adaptiveCard = () => ({
    type: 'AdaptiveCard',
    body: some(() =>
      oneOf(
        leaf,
        () => ({ type: 'Container', ...items() }),
        () => ({ type: 'ColumnSet', columns: some(items) }),
        () => ({ type: 'Table', rows: some(() => ({ cells: some(items) })) }),
      ),
    ),
    ...any({ actions: () => [{ type: 'Action.ShowCard', title: word(), card: { body: some(leaf) } }] }),
  });
  const heroCard = () =>
    any({
      title: text,
      subtitle: text,
      text,
      buttons: () => some(() => ({ type: 'openUrl', title: word(), value: url() })),
    });
  const teams = () => ({
    type: 'message',
    ...any({ text }),
    attachments: some(() =>
      oneOf(
        () => ({ contentType: 'application/vnd.microsoft.card.adaptive', content: adaptiveCard() }),
        () => ({ contentType: 'application/vnd.microsoft.card.hero', content: heroCard() }),
      ),
    ),
  });

  const grafana = () => ({
    ...any({
      title: () => oneOf(text, () => `[FIRING:1] ${text()}`),
      message: () => oneOf(text, () => `**Firing**\n\nValue: B=1\n${text()}`),
    }),
    alerts: some(() => ({
      labels: { alertname: word(), [word()]: text() },
      annotations: any({ summary: text, description: text, runbook_url: url, impact: text }),
      ...any({ generatorURL: url, panelURL: url, dashboardURL: url, silenceURL: url }),
      ...oneOf(
        () => ({ values: { [word()]: 1.5 } }),
        () => ({ valueString: text() }),
      ),
    })),
  });

  const formats = [slack, slack, slack, discord, messageCard, adaptiveCard, teams, grafana];
  return { body: formats[seed % formats.length](), words };
}
