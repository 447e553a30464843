// Replicated state: what each site holds and owes, and what has arrived.
function replicationState(site, { outbox, parked, lostIfDied: lost, store, silentSilos, received }) {
  const full = parked.fullPartitions.length, { tone } = lossOf(site);
  const notes = [
    parked.events > 0 && pill(`${plural(parked.events, 'change')} parked`, 'down'),
    full > 0 && pill(`${plural(full, 'partition waits', 'partitions wait')}: too many parked`, 'down'),
    outbox.fullestPartition > 0.8 * outbox.partitionLimit && pill('outbox nearly full', 'down'),
    lost.total > 0 && pill(tone === 'warn' ? 'writes wait' : 'writes on their way', tone),
    !lost.isComplete && pill('not all is known', 'warn'),
    received.some(origin => origin.gaps > 0 || origin.statePending > 0) && pill('has not received everything', 'warn'),
    !store.isPowerSafe && pill('not safe across power loss', 'warn'),
    silentSilos.length > 0 && pill(`no answer of ${silentSilos.join(', ')}`, 'warn'),
  ].filter(Boolean);
  return notes.length > 0 ? notes : pill('all confirmed', 'up');
}

function replicationRow({ site, report }) {
  if (!report) return [siteTitle(site), '—', '—', '—', '—', pill('does not answer', 'down')];
  const { outbox, lostIfDied: lost, store } = report;
  return [siteTitle(site), number(store.grains), plural(outbox.grains, 'grain'),
    outbox.oldestMilliseconds > 0 ? duration(outbox.oldestMilliseconds) : '—',
    `${lost.isComplete ? '' : 'at least '}${plural(lost.total, 'write')}`, replicationState(site, report)];
}

function arrivalRows({ site, report }) {
  const lag = (type, milliseconds) => type.applied > 0 ? `${number(milliseconds)} ms` : '—';
  return (report?.received ?? []).flatMap(({ origin, types, gaps }) => types.map(type => [
    [`${origin.toUpperCase()} to ${site.toUpperCase()}`, h('span', { class: 'kind' }, type.type)], lag(type, type.lagP50),
    lag(type, type.lagP99), number(type.applied), number(type.duplicates), number(type.conflicts), bytes(type.bytes), gaps || '—']));
}

function replicationCard() {
  const head = heading('replication', 'Replicated state');
  if (!state.replication) return [head, notKnown('replication')];
  const { sites } = state.replication, arrivals = sites.flatMap(arrivalRows);
  const figures = (...titles) => titles.map(title => [title, 'num']);
  return [head,
    table('What each site holds', ['Site', ...figures('Grains', 'Waiting', 'Oldest', 'Lost if it died now'), 'State'],
      sites.map(replicationRow)),
    arrivals.length > 0 && h('details', null, h('summary', null, 'What has arrived, by grain type'), table('What has arrived',
      ['Direction', ...figures('Usual lag', 'Lag of 99 %', 'Applied', 'Duplicates', 'Conflicts', 'Bytes', 'Gaps')], arrivals))];
}
