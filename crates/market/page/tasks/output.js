// What programs have printed: without a terminal's escape sequences, and kept for the search.

/** ECMA-48's control sequences, such as colours, then links and titles, then the rest. A note can end within one. */
// eslint-disable-next-line no-control-regex
const ESCAPE_SEQUENCE = /\x1b(?:\[[0-?]*[ -/]*(?:[@-~]|$)|\][^\x07\x1b\n]*(?:\x07|\x1b\\|$)|[ -/]*[0-~]|$)/g;

/** Removes escape sequences from the fields of a task that can hold a program's output, and returns the task. */
export function removeColours(task) {
  for (const holder of [task, ...(task.history ?? [])]) {
    for (const field of ['why', 'note', 'stdout', 'stderr', 'result']) {
      if (typeof holder[field] === 'string') holder[field] = holder[field].replace(ESCAPE_SEQUENCE, '');
    }
  }
  return task;
}

/** The notes and output of the tasks' attempts. They can be large, so the store loads them only for a search. */
export class Outputs {
  /** For each task's number: the text in lower case, and the fencing token of the latest attempt that it covers. */
  #entries = new Map();

  /** Whether the task has ended an attempt since its output was added. */
  lacks({ task, history }) {
    return history !== undefined && history.at(-1).token > (this.#entries.get(task)?.token ?? -1);
  }

  add({ task, history = [] }) {
    const text = history.flatMap(({ note, stdout, stderr }) => [note, stdout, stderr]).join('\n').toLowerCase();
    this.#entries.set(task, { text, token: history.at(-1)?.token });
  }

  /** `text` must be in lower case. */
  includes(number, text) {
    return this.#entries.get(number)?.text.includes(text) ?? false;
  }

  /** Forgets all tasks whose numbers are not in this map. */
  retain(tasks) {
    for (const number of this.#entries.keys()) if (!tasks.has(number)) this.#entries.delete(number);
  }
}
