// Writes that did not see each other, and discarded values written again.
const conflictSubject = conflict => `${conflict.path || conflict.state} of ${conflict.grain}`;

function conflictRow(conflict) {
  const side = ({ value, site, write, at }) => h('span', { title: at ? `${write}, ${dateAndTime(at)}` : write },
    value || '—', h('span', { class: 'kind' }, site.toUpperCase()));
  const label = `Bring back ${conflict.discarded.value} as ${conflictSubject(conflict)}`;
  return [moment(conflict.at), conflict.grain, conflict.path || conflict.state, side(conflict.kept), side(conflict.discarded),
    conflict.rule, conflict.isReplayable && actButton('Bring back', 'bring-back', { id: conflict.id }, { kind: 'small', label })];
}

function conflictsCard() {
  const head = heading('conflicts', 'Conflicts', muted('writes that did not see each other'));
  if (!state.conflicts) return [head, notKnown('conflicts')];
  const { items, unknown } = state.conflicts;
  return [head, items.length === 0 ? note('None on record.')
    : table('Conflicts', ['Time', 'Grain', 'What', 'Kept', 'Discarded', 'Rule', ['Way back', 'acts']], items.map(conflictRow)),
  unknown.map(text => note(text))];
}

ACTS['bring-back'] = {
  role: 'operate',
  about: ({ id }) => state.conflicts?.items.find(c => c.id === id),
  question: conflict => ({
    title: `Bring back ${conflictSubject(conflict)}?`, yes: 'Bring back',
    does: `${conflict.discarded.value} is written again, as a new write, in all sites. It replaces what is there now.`,
    callers: 'None move. Whoever reads this one grain sees it.', groups: NONE_MOVES,
    undo: `Write the other value again, through the application. The merge had kept ${conflict.kept.value}.`,
    run: async () => {
      const { fate } = await call('POST', 'admin/conflicts/replay', { grain: conflict.grain, state: conflict.state, id: conflict.id });
      if (fate === 'not-found' || fate === 'not-replayable') throw new Error('The discarded value is not on record any more.');
      return `${conflict.discarded.value} is back as ${conflictSubject(conflict)}.`;
    },
  }),
};
