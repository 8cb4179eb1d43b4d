// Parts that several views use. elements.js comes from the checking kit.

import { $, html } from './elements.js';

export * from './elements.js';

/** A copy of a template in index.html, with the parts that its slots name. */
export function template(id) {
  const copy = $(id).content.cloneNode(true);
  for (const slot of copy.querySelectorAll('slot')) slot.replaceWith(template(`part-${slot.name}`));
  return copy;
}

/** Fills a box with a verdict. It is left alone if nothing is new, or screen readers would repeat it. */
export function verdict(box, mood, headline, text) {
  box.className = `verdict ${mood}`;
  if (box.textContent !== `${headline} ${text}`) box.replaceChildren(html('strong', {}, headline), ` ${text}`);
}

/** A large number with its name, for a `dl`. */
export const figure = (name, value, note, kind = '') =>
  html('div', { class: kind }, html('dt', {}, name), html('dd', {}, html('b', {}, value), note));

/** Shows a message at the top of the page, or removes it. */
export function notice(text = '') {
  $('notice').textContent = text;
  $('notice').hidden = !text;
}

export const listed = (words) =>
  words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
