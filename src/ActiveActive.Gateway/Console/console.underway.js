// The fourth question: what is under way, how far it is, and how it is stopped.
function task({ id, title, text, done, of, buttons }) {
  return h('li', { id: `task-${id}`, class: 'task' }, h('p', null, h('strong', null, title), ' ', muted(text)),
    of > 0 && progress(title, done, of), h('div', { class: 'row' }, buttons));
}

// A site whose store was empty or restored fetches what it lacks. There is no stopping that, and no need to.
function fetchTasks() {
  return siteIds().flatMap(site => (reportOf(site)?.received ?? []).filter(origin => origin.statePending > 0).map(origin => ({
    id: `fetch-${site}-${origin.origin}`, title: `${siteTitle(site)} fetches the state of ${siteName(origin.origin)}`,
    text: `${plural(origin.statePending, 'partition')} to go; it ends by itself`,
  })));
}

const underWay = () => [...failoverTasks(), ...drillTasks(), ...shiftTasks(), ...fetchTasks(), ...faultTasks()];

function underWayCard() {
  const tasks = underWay(), areDrillsKnown = state.drills && !state.drills.unknown;
  return [heading('underway', 'What is under way'),
    tasks.length > 0 ? h('ul', { class: 'list' }, tasks.map(task)) : areDrillsKnown && h('p', null, 'Nothing.'),
    !areDrillsKnown && note('It is not known whether a drill runs.')];
}
