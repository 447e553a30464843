// The page as a whole: it asks every second, and draws what it knows.
const PERIOD = 1000, HIDDEN_PERIOD = 10_000;
const CARDS = {
  serving: servingCard, wrong: wrongCard, loss: lossCard, underway: underWayCard, sites: () => siteIds().map(siteCard),
  traffic: trafficCard, failover: failoverCard, 'grain-types': knownGrainTypes, ownership: ownershipCard, replication: replicationCard,
  conflicts: conflictsCard, drills: drillsCard, 'faults-body': faultsBody, audit: auditCard,
};

function whoAmI() {
  const { name, role } = state.session;
  return [muted(`${person(name)[0]} (${role})`),
    !name.startsWith('user:') && button('Sign out', { 'data-click': 'sign-out' }, { kind: 'ghost' })];
}

function renderFrame() {
  const { error, notice, world, traffic, at } = state;
  document.body.classList.toggle('stale', Boolean(error));
  show('subject', world && `${world.serviceId} · ${traffic.gateway}`);
  show('summary', summary());
  show('fresh', at > 0 && (error ? `as of ${clock(at)}` : 'live'));
  show('who', world && whoAmI());
  show('alert', error && h('p', { class: 'alert' }, sentence(reasonOf(error)), at > 0 && ' What you see is what it said last. ',
    error.status === 401 && h('a', { href: location.search || './' }, 'Sign in')));
  show('notice', notice && h('div', { class: `notice ${notice.tone ?? ''}` }, h('p', null, notice.text),
    button('Dismiss', { 'data-click': 'dismiss' }, { kind: 'small' })));
}

// Whoever works by keyboard keeps the place: on the same button when it has moved, in the same card when it is gone.
function keepingFocus(draw) {
  const focused = document.activeElement, { act, subject } = focused.dataset, card = focused.closest('.card');
  draw();
  const isSame = element => element.isConnected && element.dataset.act === act && element.dataset.subject === subject;
  if (!card || isSame(focused)) return;
  const moved = act && [...card.querySelectorAll('[data-act]')].find(isSame);
  if (moved) moved.focus({ preventScroll: true });
  else if (!focused.isConnected) Object.assign(card, { tabIndex: -1 }).focus({ preventScroll: true });
}

function render() {
  renderFrame();
  if (!state.world) return;
  if (isHistoryShown) show('history-others', otherHistories());
  else keepingFocus(() => Object.entries(CARDS).forEach(([id, card]) => show(id, card())));
}

// Answers come close upon each other.
let isRenderDue = false;
function renderSoon() {
  if (isRenderDue) return;
  isRenderDue = true;
  setTimeout(() => {
    isRenderDue = false;
    render();
  }, 100);
}

let wake = () => {};
async function keepLooking() {
  for (;;) {
    await refresh();
    renderSoon();
    await new Promise(done => {
      wake = done;
      setTimeout(done, document.hidden ? HIDDEN_PERIOD : PERIOD);
    });
  }
}

CLICKS.theme = toggleTheme;
CLICKS['sign-out'] = () => call('DELETE', 'session').then(() => location.assign('?sign-in'), error => tell(whyItFailed(error), 'down'));
document.addEventListener('visibilitychange', () => wake());
$(isHistoryShown ? 'history' : 'front').hidden = false;
$('parts').hidden = isHistoryShown;
if (isHistoryShown) showHistory();
renderFrame();
keepLooking();
