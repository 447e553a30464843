// What the page knows, and how it asks.
const READ_TIMEOUT = 8000, CHANGE_TIMEOUT = 60_000;
const state = {
  // The last answer of each source, null while there is none; and why there is none.
  session: null, world: null, traffic: null, audit: null, failover: null, faults: null, doctor: null,
  replication: null, ownership: null, crossings: null, conflicts: null, drills: null, unknown: {},
  at: 0, skew: 0, error: null, notice: null, busy: new Set(), draft: null,
};

// Paths are relative to the page: a proxy may serve it below a path of its own.
async function call(method, path, body) {
  const response = await fetch(path, {
    method, credentials: 'same-origin', cache: 'no-store', signal: AbortSignal.timeout(method === 'GET' ? READ_TIMEOUT : CHANGE_TIMEOUT),
    headers: body ? { 'Content-Type': 'application/json' } : {}, body: body ? JSON.stringify(body) : undefined,
  });
  const answer = await response.json().catch(() => null); // what is no JSON is told by its status
  if (response.ok && (answer !== null || method !== 'GET')) return answer;
  const text = response.status === 401 ? 'This browser is not signed in any more.'
    : answer?.detail ?? answer?.title ?? `${path} answered ${response.status}.`;
  throw Object.assign(new Error(text), { status: response.status });
}
const reasonOf = error => error.status ? error.message : 'the gateway does not answer';

// Without these the page has nothing to say: it keeps what it has, and says how old that is.
const ESSENTIAL = {
  session: () => call('GET', 'session'),
  world: () => call('GET', 'admin/world'),
  traffic: () => call('GET', 'admin/traffic'),
  failover: () => call('GET', 'admin/failover'),
  audit: () => call('GET', 'admin/audit?last=8'),
};

// Each of these is asked by itself: a site that is away takes its time to be found so. An old answer is not shown as a new one.
const FURTHER = {
  doctor: () => call('GET', 'admin/doctor'),
  replication: () => call('GET', 'admin/replication'),
  ownership: () => call('GET', 'admin/ownership'),
  crossings: () => call('GET', 'admin/ownership/crossings'),
  conflicts: () => call('GET', 'admin/conflicts?most=8'),
  drills: () => call('GET', 'admin/drills'),
  faults: () => call('GET', 'admin/faults'),
};
const beingAsked = new Set();
let looksBegun = 0, newestLook = 0;

async function refresh() {
  const look = ++looksBegun;
  let seen;
  try {
    seen = Object.fromEntries(await Promise.all(Object.entries(ESSENTIAL).map(async ([name, ask]) => [name, await ask()])));
    Object.assign(seen, { at: Date.now(), error: null, skew: new Date(seen.world.at) - Date.now() });
    Object.keys(FURTHER).forEach(refreshSource);
  } catch (error) {
    seen = { error };
  }
  if (look < newestLook) return;
  newestLook = look;
  Object.assign(state, seen);
}

async function refreshSource(name) {
  if (beingAsked.has(name)) return;
  beingAsked.add(name);
  try {
    state[name] = await FURTHER[name]();
  } catch (error) {
    state[name] = null;
    const why = error.name === 'TimeoutError' ? 'the answer takes too long' : reasonOf(error);
    state.unknown[name] = sentence(error.status === 501 ? why : `not known: ${why}`);
  }
  beingAsked.delete(name);
  renderSoon();
}
const notKnown = name => note(state.unknown[name] ?? 'Not known yet.');

// ---- what the answers say together ----
const serverNow = () => Date.now() + state.skew;
const since = at => `since ${moment(at)} (${duration(Math.max(1000, serverNow() - new Date(at)))})`;
const siteIds = () => state.traffic.sites.map(s => s.site);
const otherSites = site => siteIds().filter(s => s !== site).map(siteName).join(' and ');
const ownSite = () => state.world.gateways.find(g => g.name === state.traffic.gateway)?.site;
const routeOf = site => state.traffic.sites.find(s => s.site === site);
const reportOf = site => state.replication?.sites.find(s => s.site === site)?.report;
const allGroups = () => state.ownership?.groups ?? [];
const groupsOf = site => allGroups().filter(g => g.isLive && g.owner === site);
const groupsInWords = groups => state.ownership ? plural(groups.length, 'group') : 'an unknown number of groups';

function gateways() {
  const { gateway, sites, peers } = state.traffic;
  return [{ name: gateway, reachable: true, sites },
    ...peers.map(p => ({ name: p.report?.name ?? p.peer, reachable: p.reachable, sites: p.report?.sites ?? [] }))];
}

// The calls that all gateways that answer send to a site.
function flow(site) {
  const views = gateways().filter(g => g.reachable).map(g => g.sites.find(s => s.site === site)?.calls).filter(Boolean);
  const perSecond = sum(views.map(v => v.callsPerSecond));
  return {
    perSecond, failed: sum(views.map(v => v.failuresPerSecond + (v.rejectionsPerSecond ?? 0))),
    mean: perSecond > 0 ? sum(views.map(v => v.meanMilliseconds * v.callsPerSecond)) / perSecond : 0,
  };
}
const allCalls = () => sum(siteIds().map(site => flow(site).perSecond));
const callsOf = site => callsInWords(flow(site).perSecond);
