'use strict';
// Everything shown comes from the admin endpoints and reaches the page as text nodes and attributes only.
const PERIOD = 1000, HIDDEN_PERIOD = 10000, REQUEST_TIMEOUT = 8000;
const state = { world: null, traffic: null, replication: null, replicationError: null, ownership: null, ownershipError: null, asking: false, faults: null, faultsOff: null, audit: [], at: 0, error: null, notice: null, busy: new Set(), draft: null };
const $ = id => document.getElementById(id);

// ---- elements ----
const SVG = 'http://www.w3.org/2000/svg';
const SVG_TAGS = new Set(['svg', 'path', 'line']);
function h(tag, attributes, ...children) {
  const element = SVG_TAGS.has(tag) ? document.createElementNS(SVG, tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {}))
    if (value !== null && value !== undefined && value !== false) element.setAttribute(name, value === true ? '' : String(value));
  element.append(...children.flat(3).filter(c => c !== null && c !== undefined && c !== false).map(c => c instanceof Node ? c : document.createTextNode(String(c))));
  return element;
}

// Turns what is there into what is wanted, keeping elements that stay, and with them focus and what is being typed.
function patch(there, wanted) {
  const old = [...there.childNodes], next = [...wanted.childNodes];
  next.forEach((node, i) => {
    const before = old[i];
    if (!before) return there.append(node);
    if (before.nodeType !== node.nodeType || before.nodeName !== node.nodeName || before.id !== node.id) return before.replaceWith(node);
    if (node.nodeType === Node.TEXT_NODE) { if (before.data !== node.data) before.data = node.data; return; }
    for (const { name } of [...before.attributes]) if (!node.hasAttribute(name)) before.removeAttribute(name);
    for (const { name, value } of [...node.attributes]) if (before.getAttribute(name) !== value) before.setAttribute(name, value);
    if (node.hasAttribute('value') && before !== document.activeElement && before.value !== node.getAttribute('value')) before.value = node.getAttribute('value');
    if (node.dataset?.width) before.style.width = node.dataset.width;
    patch(before, node);
  });
  old.slice(next.length).forEach(n => n.remove());
}
const show = (id, ...children) => patch($(id), h('div', null, ...children));

// ---- words ----
const TONE = { up: 'up', ready: 'up', degraded: 'warn', starting: 'warn', paused: 'warn', partitioned: 'warn', drained: 'warn', active: 'warn', down: 'down', failed: 'down' };
const pill = (text, tone) => h('span', { class: `pill ${tone ?? TONE[text] ?? ''}` }, text);
const number = (value, digits = 0) => (value ?? 0).toLocaleString('en', { maximumFractionDigits: digits });
const rate = value => number(value, value < 10 ? 1 : 0);
const clock = text => new Date(text).toLocaleTimeString('en-GB');
const sum = values => values.reduce((a, b) => a + b, 0);
const serverNow = () => Date.now() + (state.skew ?? 0);
const seconds = milliseconds => { const s = Math.max(0, Math.ceil(milliseconds / 1000)); return s < 90 ? `${s} s` : `${Math.ceil(s / 60)} min`; };
const plural = (n, one, many) => `${n} ${n === 1 ? one : many}`;
// An address on every interface is reached by the name this page was reached by.
function link(url) {
  try {
    const parsed = new URL(url);
    if (['0.0.0.0', '[::]'].includes(parsed.hostname)) parsed.hostname = location.hostname;
    return ['http:', 'https:'].includes(parsed.protocol) ? parsed.href : null;
  } catch { return null; }
}

// ---- what the gateways say together ----
function gateways() {
  if (!state.traffic) return [];
  return [{ name: state.traffic.gateway, reachable: true, sites: state.traffic.sites },
    ...state.traffic.peers.map(p => ({ name: p.report?.name ?? p.peer, reachable: p.reachable, error: p.error, sites: p.report?.sites ?? [] }))];
}
function flow(site) {
  const views = gateways().filter(g => g.reachable).map(g => g.sites.find(s => s.site === site)?.calls).filter(Boolean);
  const calls = Array(60).fill(0), failures = Array(60).fill(0);
  for (const view of views) { view.calls.forEach((n, i) => calls[i] += n); view.failures.forEach((n, i) => failures[i] += n); }
  const total = sum(views.map(v => v.callsPerSecond));
  return { calls, failures, perSecond: total, failed: sum(views.map(v => v.failuresPerSecond)),
    mean: total > 0 ? sum(views.map(v => v.meanMilliseconds * v.callsPerSecond)) / total : 0 };
}

// ---- sites ----
function spark({ calls, failures }) {
  const peak = Math.max(1, ...calls), y = n => (31 - n / peak * 29).toFixed(2);
  const points = calls.map((n, i) => `${i},${y(n)}`);
  return h('svg', { class: 'spark', viewBox: '0 0 59 32', preserveAspectRatio: 'none', role: 'img',
    'aria-label': `Calls per second in the last minute: now ${calls.at(-1)}, at most ${Math.max(...calls)}; ${sum(failures)} failed` },
  h('line', { class: 'base', x1: 0, x2: 59, y1: 31, y2: 31 }),
  h('path', { class: 'area', d: `M0,31 L${points.join(' L')} L59,31 Z` }),
  h('path', { class: 'line', d: `M${points.join(' L')}` }),
  failures.map((n, i) => n > 0 && h('line', { class: 'fail', x1: i, x2: i, y1: 31, y2: Math.min(28, y(n)) })));
}
function figures(f) {
  const figure = (label, value, unit, bad) => h('div', null, h('dt', null, label), h('dd', { class: `num ${bad ? 'bad' : ''}` }, value, h('span', { class: 'unit' }, unit)));
  return h('dl', { class: 'figures' }, figure('Calls', rate(f.perSecond), '/s'), figure('Failed', rate(f.failed), '/s', f.failed > 0), figure('Mean', number(f.mean, 1), 'ms'));
}
const ACTS = { silo: [['pause', 'Pause'], ['stall', 'Stall'], ['kill', 'Kill']], other: [['pause', 'Pause'], ['kill', 'Kill']] };
function acts(process) {
  if (!state.faults || process.pid === null || process.pid === undefined) return null;
  const isSelf = process.name === state.traffic?.gateway;
  return (ACTS[process.kind] ?? ACTS.other).map(([kind, label]) => h('button', {
    type: 'button', class: `small ${kind === 'kill' ? 'danger' : ''}`, 'data-do': 'fault', 'data-kind': kind, 'data-target': process.name,
    'aria-label': `${label} ${process.name}`, disabled: isSelf || process.status === 'down' || state.busy.has(process.name), title: isSelf ? 'This page is served by it' : null }, label));
}
function processes(site) {
  const world = state.world;
  const rows = [...world.silos, ...world.gateways, ...world.stores, ...world.hubs, ...world.arbiters].filter(p => p.site === site);
  return h('div', { class: 'scroll' }, h('table', null,
    h('thead', null, h('tr', null, h('th', { scope: 'col' }, 'Process'), h('th', { scope: 'col' }, 'State'), h('th', { scope: 'col', class: 'if-wide' }, 'Address'),
      h('th', { scope: 'col', class: 'num if-middling' }, 'Pid'), h('th', { scope: 'col', class: 'num if-widest' }, 'Restarts'), state.faults && h('td', { class: 'corner' }))),
    h('tbody', null, rows.map(p => h('tr', { id: `process-${p.name}` },
      h('td', null, h('span', { class: 'name' }, p.name), !p.name.startsWith(p.kind) && h('span', { class: 'kind' }, p.kind)), h('td', null, pill(p.status)),
      h('td', { class: 'if-wide' }, h('code', null, p.endpoint.replace(/^https?:\/\//, '') || '—')), h('td', { class: 'num if-middling' }, p.pid ?? '—'),
      h('td', { class: 'num if-widest' }, p.restarts || '—'), state.faults && h('td', { class: 'acts' }, acts(p)))))));
}
function siteCard(site, index) {
  const own = state.traffic?.sites.find(s => s.site === site.site), f = flow(site.site), dashboard = site.dashboard && link(site.dashboard);
  const sites = state.traffic?.sites ?? [], isLast = sites.filter(s => !s.drained).length <= 1;
  return h('article', { class: 'card site', id: `site-${site.site}`, 'data-index': index % 2, 'aria-labelledby': `site-title-${site.site}` },
    h('div', { class: 'head' }, h('h2', { id: `site-title-${site.site}` }, `Site ${site.site.toUpperCase()}`), pill(site.status), own?.drained && pill('drained'), own?.share < 100 && pill(`${own.share} % of its callers`, 'warn'),
      h('span', { class: 'spring' }), dashboard && h('a', { href: dashboard, target: '_blank', rel: 'noopener noreferrer' }, 'Orleans dashboard'),
      own && h('button', { type: 'button', 'data-do': own.drained ? 'undrain' : 'drain', 'data-site': site.site, disabled: state.busy.has(`drain-${site.site}`) || (!own.drained && isLast),
        title: !own.drained && isLast ? 'The last site that is not drained' : null, 'aria-label': `${own.drained ? 'Undrain' : 'Drain'} site ${site.site.toUpperCase()}` }, own.drained ? 'Undrain' : 'Drain')),
    h('div', { class: 'flow' }, figures(f), spark(f)),
    h('div', { class: 'seen' }, h('span', { class: 'muted' }, 'Health as seen by'), gateways().map(g => h('span', null, g.name,
      g.reachable ? pill(g.sites.find(s => s.site === site.site)?.health ?? 'unknown') : pill('no answer', 'down')))),
    gateways().map(g => [g.name, g.sites.find(s => s.site === site.site)?.trouble]).filter(([, trouble]) => trouble).map(([name, trouble]) => h('p', { class: 'muted' },
      pill(`${plural(trouble.calls, 'call', 'calls')} went elsewhere`, 'warn'), ` through ${name} since ${clock(trouble.since)}: ${trouble.detail}`)),
    processes(site.site));
}

// ---- replication ----
const age = milliseconds => milliseconds < 1000 ? `${number(milliseconds)} ms` : seconds(milliseconds);
const bytes = n => n < 10_000 ? `${number(n)} B` : n < 10_000_000 ? `${number(n / 1000)} kB` : `${number(n / 1_000_000)} MB`;
function replicationSite(entry) {
  const name = h('th', { scope: 'row' }, `Site ${entry.site.toUpperCase()}`), report = entry.report;
  if (!report) return h('tr', null, name, h('td', { colspan: 6 }, pill('unknown', 'down'), ' ', h('span', { class: 'muted' }, entry.unknown)));
  const { outbox, parked, lostIfDied: lost, store, silentSilos } = report;
  const notes = [lost.total > 0 && lost.confirmedMillisecondsAgo > 5000 && pill(`not confirmed for ${age(lost.confirmedMillisecondsAgo)}`, 'warn'),
    !store.isPowerSafe && pill('not safe across power loss', 'warn'), parked.fullPartitions.length > 0 && pill(`${plural(parked.fullPartitions.length, 'partition waits', 'partitions wait')}: too many parked`, 'down'),
    silentSilos.length > 0 && pill(`no answer of ${silentSilos.join(', ')}`, 'warn'), outbox.fullestPartition > 0.8 * outbox.partitionLimit && pill('outbox nearly full', 'down')].filter(Boolean);
  const types = lost.types.map(t => `${t.type} ${number(t.outboxGrains + t.unconfirmedEvents)}`).join(', ');
  return h('tr', null, name, h('td', { class: 'num' }, number(store.grains)), h('td', { class: 'num' }, number(outbox.grains)), h('td', { class: 'num if-middling' }, outbox.oldestMilliseconds > 0 ? age(outbox.oldestMilliseconds) : '—'),
    h('td', { class: `num ${parked.events > 0 ? 'bad' : ''}` }, number(parked.events)),
    h('td', { class: `num ${lost.total > 0 ? 'strong' : ''}`, title: types || null }, `${lost.isComplete ? '' : 'at least '}${number(lost.total)}`), h('td', null, notes.length > 0 ? notes : pill('as it should be', 'up')));
}
function replicationDirections(sites) {
  return sites.filter(s => s.report).flatMap(s => s.report.received.flatMap(origin => (origin.types.length > 0 ? origin.types : [null]).map(t => h('tr', null,
    h('th', { scope: 'row' }, `${origin.origin.toUpperCase()} → ${s.site.toUpperCase()}`), h('td', null, t ? t.type : h('span', { class: 'muted' }, 'nothing yet')),
    h('td', { class: 'num' }, t && t.applied > 0 ? `${number(t.lagP50)} ms` : '—'), h('td', { class: 'num' }, t && t.applied > 0 ? `${number(t.lagP99)} ms` : '—'),
    h('td', { class: 'num if-middling' }, t ? number(t.applied) : '—'), h('td', { class: 'num if-wide' }, t ? number(t.duplicates) : '—'), h('td', { class: 'num if-middling' }, t ? number(t.conflicts) : '—'), h('td', { class: 'num if-widest' }, t ? bytes(t.bytes) : '—'),
    h('td', { class: 'num' }, origin.gaps > 0 || origin.statePending > 0 ? [number(origin.gaps), origin.statePending > 0 && [' ', pill(`${plural(origin.statePending, 'partition', 'partitions')} to receive`, 'warn')]] : '—')))));
}
function replicationCard() {
  const head = h('div', { class: 'head' }, h('h2', { id: 'replication-title' }, 'Replication'));
  const sites = state.replication?.sites;
  if (!sites) return [head, h('p', { class: 'empty' }, state.replicationError ?? 'Not known yet.')];
  const column = (text, shown) => h('th', { scope: 'col', class: shown }, text);
  return [head, state.replicationError && h('p', { class: 'empty' }, state.replicationError),
    h('div', { class: 'scroll' }, h('table', null, h('thead', null, h('tr', null, column('Site'), column('Grains', 'num'), column('Waiting', 'num'), column('Oldest', 'num if-middling'),
      column('Parked', 'num'), column('Lost if it died now', 'num'), column('State'))), h('tbody', null, sites.map(replicationSite)))),
    h('div', { class: 'scroll' }, h('table', null, h('thead', null, h('tr', null, column('Direction'), column('Grain type'), column('Lag p50', 'num'), column('p99', 'num'),
      column('Applied', 'num if-middling'), column('Duplicates', 'num if-wide'), column('Conflicts', 'num if-middling'), column('Bytes', 'num if-widest'), column('Gaps', 'num'))), h('tbody', null, replicationDirections(sites))))];
}

// ---- ownership ----
function ownershipSite(site, groups, names) {
  const own = groups.filter(g => g.isLive && g.owner === site), others = groups.length - own.length;
  const away = own.filter(g => g.preferredSite && g.preferredSite !== site).length, alone = own.filter(g => g.inSync.length < names.length).length;
  const leases = own.map(g => g.leaseRemainingMs).filter(l => l !== null && l !== undefined), silos = new Set(own.map(g => g.holder));
  const notes = [away > 0 && pill(`${plural(away, 'group', 'groups')} of another site`, 'warn'), alone > 0 && pill(`${plural(alone, 'group is', 'groups are')} in this site’s store only`, 'warn')].filter(Boolean);
  return h('tr', null, h('th', { scope: 'row' }, `Site ${site.toUpperCase()}`), h('td', { class: 'num' }, number(own.length)), h('td', { class: 'num if-middling' }, own.length > 0 ? number(silos.size) : '—'),
    h('td', { class: 'num if-middling' }, leases.length > 0 ? age(Math.min(...leases)) : '—'), h('td', null, notes.length > 0 ? notes : pill('as it should be', 'up')),
    h('td', { class: 'acts' }, h('button', { type: 'button', class: 'small', 'data-do': 'own', 'data-site': site, disabled: others === 0 || state.busy.has('own'), 'aria-label': `Move all groups to site ${site.toUpperCase()}` }, 'Move all here')));
}
function ownershipCard() {
  const head = notes => h('div', { class: 'head' }, h('h2', { id: 'ownership-title' }, 'Ownership'), notes);
  const groups = state.ownership?.groups;
  if (!groups) return [head(), h('p', { class: 'empty' }, state.ownershipError ?? 'Not known yet.')];
  if (groups.length === 0) return [head(), h('p', { class: 'empty' }, state.ownership.unknown.join(' ') || 'No groups were created.')];
  const names = state.world?.sites.map(s => s.site) ?? [], lost = groups.filter(g => !g.isLive).length;
  const column = (text, shown) => h('th', { scope: 'col', class: shown }, text);
  return [head([pill(plural(groups.length, 'group', 'groups'), 'plain'), lost > 0 && pill(`${plural(lost, 'group has', 'groups have')} no owner`, 'down')]),
    state.ownershipError && h('p', { class: 'empty' }, state.ownershipError), state.ownership.unknown.map(u => h('p', { class: 'muted' }, u)),
    h('div', { class: 'scroll' }, h('table', null, h('thead', null, h('tr', null, column('Site'), column('Owns', 'num'), column('Silos', 'num if-middling'), column('Shortest lease', 'num if-middling'), column('State'),
      h('td', { class: 'corner' }))), h('tbody', null, names.map(site => ownershipSite(site, groups, names)))))];
}

// ---- policy ----
function policyCard() {
  const policy = state.traffic?.policy;
  if (!policy) return [h('h2', { id: 'policy-title' }, 'Traffic policy'), h('p', { class: 'empty' }, 'Not known yet.')];
  const names = state.traffic.sites.map(s => s.site), isOn = Object.keys(policy.weights).length > 0;
  const weights = state.draft ?? Object.fromEntries(names.map(n => [n, isOn ? policy.weights[n] ?? 0 : 100])), total = sum(Object.values(weights));
  const versions = gateways().length > 1 && state.traffic.peers.every(p => p.report && p.report.policy.version.counter === policy.version.counter && p.report.policy.version.origin === policy.version.origin);
  return [
    h('div', { class: 'head' }, h('h2', { id: 'policy-title' }, 'Traffic policy'), pill(isOn ? 'weighted' : 'each caller’s own site', 'plain'), h('span', { class: 'spring' }),
      h('span', { class: 'muted num' }, policy.version.counter === 0 ? 'never changed' : `version ${policy.version.counter} of ${policy.version.origin}`)),
    h('div', { class: 'weights' }, names.map(name => h('div', { class: 'weight' },
      h('label', { for: `weight-${name}` }, `Site ${name.toUpperCase()}`),
      h('input', { type: 'range', id: `weight-${name}`, min: 0, max: 100, step: 5, value: Math.min(100, weights[name]), 'data-weight': name }),
      h('input', { type: 'number', id: `weight-number-${name}`, min: 0, max: 1000, value: weights[name], 'data-weight': name, 'aria-label': `Weight of site ${name.toUpperCase()}` }),
      h('span', { class: 'share num muted' }, total > 0 && (isOn || state.draft) ? `${Math.round(weights[name] * 100 / total)} %` : '—')))),
    h('div', { class: 'row' },
      h('button', { type: 'button', class: 'primary', 'data-do': 'weights', disabled: total === 0 || (!state.draft && isOn) || state.busy.has('weights') }, 'Apply weights'),
      h('button', { type: 'button', 'data-do': 'home', disabled: (!isOn && !state.draft) || state.busy.has('weights') }, 'Send callers to their own site'),
      state.draft && h('button', { type: 'button', class: 'ghost', 'data-do': 'discard' }, 'Discard')),
    gateways().length > 1 && h('p', { class: 'muted' }, versions ? 'All gateways route by this version.' : 'Not all gateways have confirmed this version.'),
  ];
}

// ---- faults ----
function faultsCard() {
  const title = h('h2', { id: 'faults-title' }, 'Faults');
  if (state.faultsOff) return [title, h('p', { class: 'empty' }, state.faultsOff)];
  if (!state.faults) return [title, h('p', { class: 'empty' }, 'Not known yet.')];
  const sites = state.world?.sites.map(s => s.site) ?? [], now = serverNow();
  const button = (kind, target, label, danger) => h('button', { type: 'button', class: danger ? 'danger' : null, 'data-do': 'fault', 'data-kind': kind, 'data-target': target, disabled: state.busy.has(target) }, label);
  const active = state.faults.filter(f => f.state === 'active'), over = state.faults.filter(f => f.state !== 'active').slice(-4).reverse();
  const item = f => h('li', null, pill(f.state === 'active' ? f.kind : f.state, f.state === 'failed' ? 'down' : f.state === 'active' ? 'warn' : ''),
    h('span', null, f.state !== 'active' && `${f.kind} `, h('strong', null, f.target)), f.detail && h('span', { class: 'muted' }, f.detail), h('span', { class: 'spring' }),
    h('span', { class: 'muted num' }, f.state === 'active' ? `ends in ${seconds(new Date(f.until) - now)}` : `since ${clock(f.since)}`),
    f.state === 'active' && h('button', { type: 'button', class: 'small', 'data-do': 'heal', 'data-id': f.id, 'aria-label': `End ${f.kind} of ${f.target} now`, disabled: state.busy.has(f.id) }, 'End now'),
    f.state === 'active' && h('div', { class: 'bar' }, h('i', { 'data-width': `${Math.max(0, Math.min(100, (new Date(f.until) - now) * 100 / Math.max(1, new Date(f.until) - new Date(f.since))))}%` })));
  return [
    h('div', { class: 'head' }, title, active.length > 0 && pill(plural(active.length, 'active', 'active'), 'warn')),
    active.length > 0 ? h('ul', { class: 'list' }, active.map(item)) : h('p', { class: 'empty' }, 'None active. Every fault ends by itself.'),
    h('div', { class: 'row' }, sites.length === 2 && [button('cut', `link:${sites[0]}-${sites[1]}`, 'Cut the site link'), button('delay', `link:${sites[0]}-${sites[1]}`, 'Delay the site link')],
      sites.map(s => button('kill', `site:${s}`, `Kill site ${s.toUpperCase()}`, true))),
    over.length > 0 && h('div', null, h('h3', null, 'Lately'), h('ul', { class: 'list' }, over.map(item))),
  ];
}

// ---- audit ----
const ACTION = { 'traffic.put': 'changed the traffic policy', 'traffic.adopt': 'took over the policy of', 'site.drain': 'drained site', 'site.undrain': 'undrained site', 'fault.start': 'injected', 'fault.end': 'ended fault',
  'replication.replay': 'replayed parked events', 'replication.drop': 'dropped parked events', 'ownership.move': 'moved ownership of', 'conflict.replay': 'brought back a discarded value:', 'drill.run': 'ran the drill', 'drill.abort': 'ended the drill' };
const OUTCOME = { intended: 'under way', refused: 'refused', unknown: 'outcome not known' };
function describe(entry) {
  if (entry.action === 'fault.start') return `${entry.new?.kind ?? 'a fault'} on ${entry.target}`;
  if (entry.action === 'traffic.put') {
    const weights = Object.entries(entry.new?.weights ?? {}).map(([s, w]) => `${s} ${w}`).join(', ');
    return weights ? `weights ${weights}` : 'no weights';
  }
  return entry.target;
}
const auditCard = () => [h('h2', { id: 'audit-title' }, 'Changes'), state.audit.length === 0 ? h('p', { class: 'empty' }, 'None yet.') : h('div', { class: 'scroll' }, h('table', null,
  h('thead', null, h('tr', null, ['Time', 'Who', 'What', 'Detail'].map(t => h('th', { scope: 'col', class: t === 'Who' ? 'if-wide' : null }, t)))),
  h('tbody', null, state.audit.map(e => h('tr', null, h('td', { class: 'time' }, clock(e.at)), h('td', { class: 'if-wide' }, e.actor), h('td', null, ACTION[e.action] ?? e.action), h('td', null, OUTCOME[e.outcome] ? `${describe(e)} (${OUTCOME[e.outcome]})` : describe(e)))))))];

// ---- what is wrong ----
const findingItem = f => h('div', { class: 'finding' }, h('p', null, h('strong', null, f.what), f.since && h('span', { class: 'muted' }, ` since ${clock(f.since)}`)), h('p', null, f.remedy),
  f.follows.length > 0 && h('details', null, h('summary', { class: 'muted' }, `${plural(f.follows.length, 'thing follows', 'things follow')} from it`), h('ul', null, f.follows.map(x => h('li', null, x)))));

// What an operator has to approve, in one key press.
const askedForFailover = () => (state.traffic?.policy.failover?.sites ?? []).filter(s => s.phase.endsWith('-proposed')).map(s => h('div', { class: 'finding' },
  h('button', { type: 'button', class: 'primary', 'data-do': 'approve', disabled: state.busy.has('approve') },
    s.phase === 'loss-proposed' ? `Site ${s.site.toUpperCase()} is lost: have the others take its place` : `Give site ${s.site.toUpperCase()} its callers back`)));

// ---- page ----
function summary() {
  const world = state.world;
  if (!world) return ['Connecting …'];
  const bad = world.sites.filter(s => s.status !== 'up'), drained = state.traffic?.policy.drained ?? [];
  const up = world.silos.filter(s => s.status === 'up').length, faults = state.faults?.filter(f => f.state === 'active').length ?? 0;
  const text = bad.length === 0 ? 'All sites serve' : bad.map(s => `Site ${s.site.toUpperCase()} is ${s.status}`).join(', ');
  return [pill(text, bad.length === 0 ? 'up' : bad.some(s => s.status === 'down') ? 'down' : 'warn'), ' ', h('span', { class: 'muted num' },
    [`${up} of ${world.silos.length} silos up`, drained.length && `${drained.map(d => d.toUpperCase()).join(', ')} drained`, faults && plural(faults, 'fault active', 'faults active')].filter(Boolean).join(' · '))];
}
function render() {
  const age = state.at ? Date.now() - state.at : 0, isStale = Boolean(state.error) || age > 5 * PERIOD + HIDDEN_PERIOD;
  document.querySelector('main').classList.toggle('stale', isStale && Boolean(state.at));
  show('subject', state.world ? `${state.world.serviceId} · ${state.traffic?.gateway ?? ''}` : '');
  show('summary', ...summary());
  show('fresh', state.at ? (isStale ? `as of ${seconds(age)} ago` : 'live') : '');
  const message = state.error ?? state.notice;
  $('alert').hidden = !message;
  if (message) show('alert', h('span', null, message), !state.error && h('button', { type: 'button', class: 'small', 'data-do': 'dismiss' }, 'Dismiss'));
  if (!state.world) return;
  const findings = state.doctor?.findings ?? [];
  const asked = askedForFailover();
  $('doctor').hidden = findings.length === 0 && asked.length === 0;
  show('doctor', ...asked, ...findings.map(findingItem));
  show('sites', state.world.sites.map(siteCard));
  show('replication', ...replicationCard());
  show('conflicts', ...conflictsCard());
  show('ownership', ...ownershipCard());
  show('policy', ...policyCard());
  show('faults', ...faultsCard());
  show('drills', ...drillsCard());
  show('audit', ...auditCard());
}

// ---- talking ----
// Paths are relative to the page: a proxy may serve it below a path of its own.
async function call(method, path, body) {
  const response = await fetch(path, { method, credentials: 'same-origin', cache: 'no-store', signal: AbortSignal.timeout(REQUEST_TIMEOUT),
    headers: body ? { 'Content-Type': 'application/json' } : {}, body: body ? JSON.stringify(body) : undefined });
  const text = await response.text();
  let answer = null;
  try { answer = text ? JSON.parse(text) : null; } catch { /* what is not JSON is told by its status */ }
  if (response.ok) return answer;
  const error = new Error(response.status === 401 ? 'This browser is not signed in any more. Load the page again, or open it once as …/?key=KEY.'
    : answer?.detail ?? answer?.title ?? `${path} answered ${response.status}.`);
  error.status = response.status;
  throw error;
}
async function refresh() {
  try {
    const [world, traffic, audit] = await Promise.all([call('GET', 'admin/world'), call('GET', 'admin/traffic'), call('GET', 'admin/audit?last=8')]);
    Object.assign(state, { world, traffic, audit: audit.items, at: Date.now(), error: null, skew: new Date(world.at) - Date.now() });
  } catch (error) {
    state.error = error.status ? error.message : 'This gateway does not answer. What you see is what it said last.';
    return;
  }
  askSites();
  try {
    Object.assign(state, { faults: await call('GET', 'admin/faults'), faultsOff: null });
  } catch (error) {
    Object.assign(state, { faults: null, faultsOff: error.status === 501 ? error.message : `Faults are not known: ${error.message}` });
  }
}
// Beside the rest and not before it: a site that is away takes its time to be found so.
async function askSites() {
  if (state.asking) return;
  state.asking = true;
  await Promise.all([askConflicts(), askDrills(),
    call('GET', 'admin/doctor').then(doctor => Object.assign(state, { doctor }), () => { state.doctor = null; }),
    call('GET', 'admin/replication').then(replication => Object.assign(state, { replication, replicationError: null }), error => { state.replicationError = `How replication stands is not known: ${error.message}`; }),
    call('GET', 'admin/ownership').then(ownership => Object.assign(state, { ownership, ownershipError: null }), error => { state.ownershipError = `Who owns what is not known: ${error.message}`; })]);
  state.asking = false;
}
let wake = () => {};
document.addEventListener('visibilitychange', () => wake());
async function loop() {
  for (;;) {
    await refresh();
    render();
    await new Promise(done => { wake = done; setTimeout(done, document.hidden ? HIDDEN_PERIOD : PERIOD); });
  }
}
async function act(busy, work) {
  state.busy.add(busy);
  state.notice = null;
  render();
  try { await work(); } catch (error) { state.notice = error.message; }
  state.busy.delete(busy);
  await refresh();
  render();
}

// ---- confirmation ----
const QUESTIONS = {
  kill: t => [`Kill ${name(t)}?`, t.startsWith('site:') ? 'Every silo, the store and the gateway of the site end at once, without warning. They start again when the fault ends.'
    : 'The process ends at once, without warning. The supervisor starts it again.', 'Kill'],
  pause: t => [`Pause ${name(t)}?`, 'The process is halted and answers nobody, until the fault ends.', 'Pause'],
  stall: t => [`Stall ${name(t)}?`, 'Its connections to the other silos stay open and carry nothing. Its cluster will declare it dead.', 'Stall'],
  cut: () => ['Cut the site link?', 'Nothing crosses between the sites over the site link, in either direction.', 'Cut'],
  drill: t => [`Run ${t}?`, `${state.drills.drills.find(d => d.name === t)?.about ?? ''} Callers work on state of the drill's own meanwhile; afterwards everything is put back.`, 'Run'],
  delay: () => ['Delay the site link?', 'Everything crosses the site link later, in both directions.', 'Delay'],
};
const name = target => target.startsWith('site:') ? `site ${target.slice(5).toUpperCase()}` : target;
let asked = null;
function ask(kind, target) {
  const [title, text, yes] = QUESTIONS[kind](target);
  asked = { kind, target };
  $('ask-title').textContent = title;
  $('ask-text').textContent = text;
  $('ask-yes').textContent = yes;
  $('ask-yes').classList.toggle('danger', kind === 'kill');
  $('ask-duration-row').hidden = kind === 'drill' || (kind === 'kill' && !target.startsWith('site:'));
  $('ask-delay-row').hidden = kind !== 'delay';
  $('ask').showModal();
}
function answered() {
  const { kind, target } = asked;
  if (kind === 'drill') { $('ask').close(); return beginDrill(target, false); }
  const body = { kind, target };
  if (!$('ask-duration-row').hidden) body.durationSeconds = Number($('ask-duration').value);
  if (kind === 'delay') body.delayMilliseconds = Number($('ask-delay').value);
  $('ask').close();
  return act(target, () => call('POST', 'admin/faults', body));
}

// ---- events ----
const put = weights => act('weights', async () => { await call('PUT', 'admin/traffic', { version: state.traffic.policy.version, weights }); state.draft = null; });
const DO = {
  theme: toggleTheme,
  approve: () => act('approve', () => call('POST', 'admin/failover/approve')),
  dismiss: () => { state.notice = null; render(); },
  drain: b => act(`drain-${b.dataset.site}`, () => call('POST', `admin/sites/${encodeURIComponent(b.dataset.site)}/drain`)),
  own: b => act('own', async () => {
    const moves = await call('POST', 'admin/ownership/move', { all: true, to: b.dataset.site }), stayed = moves.items.filter(m => !m.moved);
    if (stayed.length > 0) throw new Error(`${plural(stayed.length, 'group', 'groups')} stayed: ${stayed[0].detail}`);
  }),
  undrain: b => act(`drain-${b.dataset.site}`, () => call('POST', `admin/sites/${encodeURIComponent(b.dataset.site)}/undrain`)),
  weights: () => put(state.draft ?? Object.fromEntries(state.traffic.sites.map(s => [s.site, 100]))),
  home: () => put({}),
  discard: () => { state.draft = null; render(); },
  fault: b => ask(b.dataset.kind, b.dataset.target),
  heal: b => act(b.dataset.id, () => call('DELETE', `admin/faults/${encodeURIComponent(b.dataset.id)}`)),
  'bring-back': bringBack,
  drill: b => ask('drill', b.dataset.name),
  practise: b => beginDrill(b.dataset.name, true),
  'abort-drill': () => act('drill', () => call('DELETE', 'admin/drills')),
  'ask-no': () => $('ask').close(),
  'ask-yes': answered,
};
document.addEventListener('click', event => {
  const button = event.target.closest('[data-do]');
  if (button && !button.disabled) DO[button.dataset.do](button);
});
document.addEventListener('input', event => {
  const site = event.target.dataset?.weight;
  if (!site) return;
  const policy = state.traffic.policy.weights, isOn = Object.keys(policy).length > 0;
  state.draft ??= Object.fromEntries(state.traffic.sites.map(s => [s.site, isOn ? policy[s.site] ?? 0 : 100]));
  state.draft[site] = Math.max(0, Math.min(1000, Math.round(Number(event.target.value) || 0)));
  render();
});

// ---- theme: the system's, until somebody chooses ----
const dark = matchMedia('(prefers-color-scheme: dark)');
const THEME = 'aa-theme';
const stored = () => { try { return localStorage.getItem(THEME); } catch { return null; } };
const applyTheme = () => { document.documentElement.dataset.theme = stored() ?? (dark.matches ? 'dark' : 'light'); };
function toggleTheme() {
  try { localStorage.setItem(THEME, document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark'); } catch { return; }
  applyTheme();
}
dark.addEventListener('change', applyTheme);
applyTheme();
loop();
