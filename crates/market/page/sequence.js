// Shows and saves the sequence diagram of a run. diagram.js, which draws it, comes from the checking kit.

import { Diagram } from './diagram.js';
import { $, html, svg } from './dom.js';
import { name } from './words.js';

const WIDTH = 320;
/** How many steps the page shows. A saved diagram has all. */
const RECENT = 40;

export function showSequence(run, step, ending) {
  $('sequence').replaceChildren(draw(run, Math.max(step - RECENT, 0), step, ending));
}

export function saveSequence(run, step, ending) {
  const [diagram, layout] = [draw(run, 0, step, ending), diagramOf(run.steps, 0)];
  diagram.prepend(svg('rect', { width: '100%', height: '100%', fill: 'var(--card)' }));
  diagram.append(...run.steps[0].servers.flatMap((_, node) => layout.tag(layout.x(node), 11, name(node), 'ink')));
  diagram.setAttribute('font-family', 'sans-serif');
  diagram.setAttribute('width', 2 * WIDTH);
  const colour = (_, variable) => getComputedStyle(document.body).getPropertyValue(variable);
  const text = new XMLSerializer().serializeToString(diagram).replace(/var\((.+?)\)/g, colour);
  html('a', { href: `data:image/svg+xml,${encodeURIComponent(text)}`, download: 'raft-sequence.svg' }).click();
}

function draw({ steps }, after, last, ending) {
  const rows = steps.slice(after + 1, last + 1).map(({ node, flight, note, servers }) => {
    const colour = /forgets|crashes|killed|cut|deletes/.test(note) ? 'no' : { leader: 'yes', candidate: 'ask' }[servers[node].role];
    return { lane: node, arrow: flight && { ...flight, sent: flight.first }, note, colour };
  });
  return diagramOf(steps, after).draw(rows, ending);
}

const diagramOf = (steps, after) => new Diagram({ lanes: steps[0].servers.length, width: WIDTH, pitch: steps.length > 12 ? 32 : 56, after });
