// A sequence diagram: a lane for each node, a row for each step. It needs no style sheet, so that it can be saved.

import { count, svg } from './elements.js';

/** Shortens a text to this many characters. */
export function shortened(text, most) {
  const characters = [...text];
  return characters.length > most ? `${characters.slice(0, most - 1).join('')}…` : text;
}

export class Diagram {
  /**
   * All sizes are in pixels. `pitch` is the height of a row, `margin` the free space on the left, and `letter` the width
   * of a character. The first row is the step that follows `after`.
   */
  constructor({ lanes, width, pitch, after = 0, margin = 0, letter = 6 }) {
    Object.assign(this, { lanes, width, pitch, after, margin, letter });
  }

  /** The middle of a lane, or without one, of all lanes. */
  x(lane) {
    return this.margin + (this.width - this.margin) * (Number.isInteger(lane) ? (lane + 0.5) / this.lanes : 0.5);
  }

  y(step) {
    return (step - this.after - 1) * this.pitch + 34;
  }

  /**
   * A row has a `lane`, and perhaps a `note` with its `colour`. Its `arrow`, if any, has a `label`, a `colour`, the lane
   * that it comes `from`, the step in which it was `sent`, and whether it is `lost` or still `pending`. The `ending`
   * follows the last row.
   */
  draw(rows, ending, endingColour = 'no') {
    const last = this.after + rows.length;
    const height = this.y(last) + 60;
    const lines = Array.from({ length: this.lanes }, (_, lane) => svg('path', { d: `M${this.x(lane)} 0V${height}`, stroke: 'var(--line)' }));
    const [labels, notes] = [[], []];
    rows.forEach(({ lane, arrow, note, colour }, index) => {
      const step = this.after + 1 + index;
      const [x, y] = [this.x(lane), this.y(step)];
      if (arrow) {
        const [line, label] = this.#arrow(x, note ? y - 14 : y, arrow, step);
        lines.push(line);
        labels.push(label);
      }
      notes.push(note ? this.tag(x, y, note, colour ?? 'quiet') : svg('circle', { cx: x, cy: y, r: 2, fill: 'var(--quiet)' }));
    });
    if (ending) notes.push(this.tag(this.x(), this.y(last) + 40, ending, endingColour));
    const attributes = { viewBox: `0 0 ${this.width} ${height}`, 'font-size': 11, 'text-anchor': 'middle', role: 'img' };
    return svg('svg', { ...attributes, 'aria-label': `Sequence diagram of ${count(last, 'step')}` }, lines, labels, notes);
  }

  tag(middle, y, words, colour) {
    const { text, width } = this.#fitted(words, 14);
    const x = this.#inside(middle, width);
    return [
      svg('rect', { x: x - width / 2, y: y - 9, width, height: 18, rx: 9, fill: `var(--${colour})` }),
      svg('text', { x, y: y + 4, fill: 'var(--card)', 'font-weight': 600 }, text),
    ];
  }

  #arrow(x, y, { from, sent, colour, label, lost, pending }, step) {
    const [fromX, fromY] = [this.x(from), this.y(sent)];
    const [stroke, direction] = [`var(--${lost ? 'no' : colour})`, Math.sign(x - fromX) || 1];
    const transform = `translate(${x} ${y}) scale(${direction} 1)`;
    const line = svg('g', { stroke, fill: 'none', 'stroke-width': 1.3, class: 'arrow', 'data-step': step },
      svg('path', { d: `M${fromX} ${fromY}Q${fromX + (x - fromX) / 5} ${y} ${x} ${y}`, 'stroke-dasharray': lost || pending ? 3 : 0, opacity: 0.65 }),
      svg('path', { d: lost ? 'M-4-4 4 4M-4 4 4-4' : 'M-8-4 0 0-8 4', transform }),
    );
    const { text, width } = this.#fitted(label, 0);
    const middle = this.#inside(x - Math.max(30, width / 2 + 10) * direction, width);
    const halo = { stroke: 'var(--card)', 'stroke-width': 4, 'paint-order': 'stroke', 'stroke-linejoin': 'round' };
    return [line, svg('text', { x: middle, y: y - (this.pitch < 40 ? 2 : 7), fill: stroke, ...halo }, text)];
  }

  /** As much of a text as fits into the diagram, and its width. */
  #fitted(words, padding) {
    const text = shortened(words, Math.floor((this.width - this.margin - padding - 4) / this.letter));
    return { text, width: [...text].length * this.letter + padding };
  }

  /** Moves the middle of something this wide away from the edges. */
  #inside(middle, width) {
    return Math.min(Math.max(middle, this.margin + width / 2 + 2), this.width - width / 2 - 2);
  }
}
