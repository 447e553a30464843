// The audit trail: the last changes on the front page, and the whole of it at ?view=changes. Every view of it has an address.
const HISTORY_PAGE = 50;
const ACTIONS = {
  'site.drain': 'drained site', 'site.undrain': 'undrained site',
  'traffic.put': 'changed the traffic policy:', 'traffic.adopt': 'took over the traffic policy',
  'traffic.shift': 'shifted traffic to', 'traffic.shift.force': 'forced a shift of traffic to',
  'traffic.shift.stop': 'stopped the shift', 'traffic.shift.back': 'took the shift back',
  'failover.set': 'set fail-over', 'fault.start': 'began a fault:', 'fault.end': 'ended fault',
  'outbox.replay': 'replayed parked events', 'outbox.drop': 'dropped parked events',
  'replication.replay': 'replayed parked changes', 'replication.drop': 'dropped parked changes', 'replication.repair': 'repaired',
  'ownership.move': 'moved ownership:', 'ownership.force': 'forced a take-over:', 'conflict.replay': 'brought back a discarded value:',
  'drill.run': 'began the drill', 'drill.abort': 'stopped the drill',
};
const OUTCOMES = { intended: ['under way', 'warn'], refused: ['refused', 'down'], unknown: ['not known', 'warn'] };
const pageQuery = new URLSearchParams(location.search);
const isHistoryShown = pageQuery.get('view') === 'changes';
const historyLink = values => `?${new URLSearchParams({ view: 'changes', ...values })}`;

// A name as the audit log has it, as a person's name and what vouches for it.
function person(name) {
  const [, kind, rest] = /^(key|user|console):(.+)$/.exec(name) ?? [];
  if (kind) return [rest, { key: 'own key', user: 'single sign-on', console: 'admin key, name not checked' }[kind]];
  return { console: ['Admin key', 'in the console'], bearer: ['Admin key', 'by a command'] }[name] ?? [name];
}

function actorCell(actor) {
  const [, name = actor, address] = /^(.+)@([\d.:a-f%]+|local)$/i.exec(actor) ?? [];
  const [who, proof] = person(name);
  return [who, ' ', h('span', { class: 'kind' }, [proof, address].filter(Boolean).join(', '))];
}

function changeInWords({ action, target, new: after }) {
  const detail = action === 'fault.start' ? faultName({ kind: after?.kind ?? 'fault', target })
    : action !== 'traffic.put' ? target
    : `${plural(after?.rules?.length ?? 0, 'rule')}, weights ${pairsInWords(after?.weights ?? {}) || 'off'}`;
  return `${ACTIONS[action] ?? action.replace('failover.', 'fail-over, ')} ${detail}`;
}

function changesTable(entries) {
  const row = entry => [
    entry.id ? h('a', { href: historyLink({ id: entry.id }) }, dateAndTime(entry.at)) : dateAndTime(entry.at),
    actorCell(entry.actor), [changeInWords(entry), ' ', h('code', { class: 'kind' }, entry.action)],
    [OUTCOMES[entry.outcome] ? pill(...OUTCOMES[entry.outcome]) : 'done', ' ', muted(entry.detail)]];
  return table('Changes', [['When', 'time'], ['Who', 'long'], ['What', 'long'], 'Outcome'], entries.map(row));
}

function auditCard() {
  const { items } = state.audit;
  return [heading('audit', 'Changes', spring(), h('a', { href: historyLink() }, 'Whole history')),
    items.length === 0 ? note('None yet.') : changesTable(items)];
}

// ---- the whole history ----
// A day is the browser's, from its first moment to its last.
function historyQuestion() {
  const midnight = (name, daysLater) => {
    const at = new Date(`${pageQuery.get(name)}T00:00`);
    at.setDate(at.getDate() + daysLater);
    return at.toJSON();
  };
  const values = { since: midnight('from', 0), until: midnight('to', 1), last: HISTORY_PAGE };
  for (const name of ['text', 'id', 'before']) values[name] = pageQuery.get(name);
  return new URLSearchParams(Object.entries(values).filter(([, value]) => value));
}

function historyPage({ items, next }) {
  const { before, ...filter } = Object.fromEntries(pageQuery);
  const stateOf = (title, value) => value && [h('h3', null, title), h('pre', null, JSON.stringify(value, null, 2))];
  return [items.length === 0 ? note('No such change in the log of this gateway.') : changesTable(items),
    filter.id && items.map(entry => [stateOf('Before', entry.old), stateOf('After', entry.new)]),
    h('div', { class: 'row' }, filter.id && h('a', { href: historyLink() }, 'All changes'),
      before && h('a', { href: historyLink(filter) }, 'Newest'),
      next && h('a', { href: historyLink({ ...filter, before: next }) }, 'Older'))];
}

function otherHistories() {
  const peers = state.traffic.peers.filter(peer => reachable(peer.report?.adminUrl));
  return [`Each gateway keeps what was done through it. This is the log of ${state.traffic.gateway}.`,
    peers.map(({ report }) => [' ', h('a', { href: reachable(report.adminUrl) + historyLink() }, `Log of ${report.name}`)])];
}

async function showHistory() {
  document.title = `Changes · ${document.title}`;
  for (const input of $('history-form').querySelectorAll('input')) input.value = pageQuery.get(input.name) ?? '';
  show('history-list', await call('GET', 'admin/audit/history?' + historyQuestion())
    .then(historyPage, error => h('p', { class: 'bad' }, sentence(reasonOf(error)))));
}

$('history-form').addEventListener('submit', event => {
  event.preventDefault();
  location.assign(historyLink(Object.fromEntries([...new FormData(event.target)].filter(([, value]) => value))));
});
