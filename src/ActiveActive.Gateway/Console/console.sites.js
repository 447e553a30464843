// A card for each site: its calls, who sees it how, its processes; and drains.
const STATUS_TONE = {
  up: 'up', ready: 'up', degraded: 'warn', starting: 'warn', paused: 'warn', partitioned: 'warn', down: 'down', failed: 'down',
};
const statusPill = status => pill(status, STATUS_TONE[status]);
const troublesOf = site => gateways().filter(g => g.reachable)
  .map(g => ({ gateway: g.name, ...g.sites.find(s => s.site === site)?.trouble })).filter(trouble => trouble.since);

function allProcesses() {
  const { silos, gateways, stores, hubs, arbiters } = state.world;
  return [...silos, ...gateways, ...stores, ...hubs, ...arbiters];
}

function siteFigures({ perSecond, failed, mean }) {
  const figure = (label, value, unit, isBad) => h('div', null, h('dt', null, label),
    h('dd', { class: isBad ? 'num bad' : 'num' }, value, h('span', { class: 'unit' }, unit)));
  return h('dl', { class: 'figures' },
    figure('Calls', rate(perSecond), '/s'), figure('Failed', rate(failed), '/s', failed > 0), figure('Mean', rate(mean), 'ms'));
}

function processTable(site) {
  const row = p => [[p.name, !p.name.startsWith(p.kind) && h('span', { class: 'kind' }, p.kind)], statusPill(p.status),
    h('code', null, p.endpoint.replace(/^https?:\/\//, '') || '—'), p.pid ?? '—', p.restarts || '—'];
  return table(`Processes of ${siteName(site)}`,
    ['Process', 'State', ['Address', 'if-wide'], ['Pid', 'num if-wide'], ['Restarts', 'num']],
    allProcesses().filter(p => p.site === site).map(row));
}

function healthAsSeen(site) {
  const isWell = standing(site)[1] === 'up';
  const seen = gateway => {
    const health = gateway.sites.find(s => s.site === site)?.health ?? 'unknown';
    return !gateway.reachable ? pill('no answer', 'down') : health === 'up' && !isWell ? pill(health) : statusPill(health);
  };
  return h('div', { class: 'seen' }, muted('As seen by'), gateways().map(g => h('span', null, g.name, ' ', seen(g))));
}

function drainButton(site) {
  const isLast = state.traffic.sites.filter(s => !s.drained).length <= 1;
  return routeOf(site).drained ? actButton('Undrain', 'undrain', { site }, { label: `Undrain ${siteName(site)}` })
    : actButton('Drain', 'drain', { site }, { label: `Drain ${siteName(site)}`, off: isLast && 'The last site that is not drained' });
}

function siteCard(site, index) {
  const dashboard = reachable(state.world.sites.find(s => s.site === site)?.dashboard);
  const linked = { href: dashboard, target: '_blank', rel: 'noopener noreferrer', 'aria-label': `Orleans dashboard of ${siteName(site)}` };
  return h('article', { class: 'card site', id: `site-${site}`, 'data-index': index % 3, 'aria-labelledby': `site-${site}-title` },
    heading(`site-${site}`, siteTitle(site), pill(...standing(site)), spring(),
      dashboard && h('a', linked, 'Orleans dashboard'), drainButton(site)),
    siteFigures(flow(site)), healthAsSeen(site), processTable(site),
    troublesOf(site).filter(t => t.calls > 0)
      .map(t => note(`${plural(t.calls, 'call')} through ${t.gateway} went elsewhere ${since(t.since)}.`)));
}

ACTS.drain = {
  role: 'operate',
  question: ({ site }) => ({
    title: `Drain ${siteName(site)}?`, yes: 'Drain',
    does: `${siteTitle(site)} gets no new calls, and finishes those it has. Its callers go to ${otherSites(site)}.`,
    callers: `It serves ${callsOf(site)} now.`,
    groups: `It keeps its ${groupsInWords(groupsOf(site))}, and goes on serving the calls to them.`,
    undo: 'Press Undrain.',
    run: () => call('POST', `admin/sites/${encodeURIComponent(site)}/drain`).then(() => `${siteTitle(site)} is drained.`),
  }),
};

ACTS.undrain = {
  role: 'operate',
  question: ({ site }) => ({
    title: `Undrain ${siteName(site)}?`, yes: 'Undrain',
    does: `${siteTitle(site)} gets its callers back, all at once.`,
    callers: `It gets its share of all calls; there are ${callsInWords(allCalls())} now.`,
    groups: NONE_MOVES, undo: 'Press Drain.',
    run: () => call('POST', `admin/sites/${encodeURIComponent(site)}/undrain`).then(() => `${siteTitle(site)} gets calls again.`),
  }),
};
