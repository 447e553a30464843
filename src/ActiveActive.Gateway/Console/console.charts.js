// Charts of the last hour or day, drawn by uPlot from /admin/history. They keep their own elements and their own pace.
(() => {
  const PERIOD = 10_000, HEIGHT = 150, NARROWEST = 200, SHORTEST_SECONDS = 300, LISTED_MARKS = 8;
  // Finer than duration(): an axis has ticks at 0.5 ms and 1.5 s.
  const latency = ms => ms < 1000 ? `${rate(ms)} ms` : ms < 90_000 ? `${rate(ms / 1000)} s` : `${rate(ms / 60_000)} min`;
  const DURATION_STEPS = [0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, ...[1, 2, 5, 10, 20, 60, 120, 300, 600, 1200, 3600, 7200, 21_600, 86_400]
    .map(seconds => seconds * 1000)];
  const FIGURES = [
    { column: 'calls', title: 'Calls a second', words: rate },
    { column: 'failures', title: 'Failed calls a second', words: rate },
    { column: 'milliseconds', title: 'Mean latency', words: latency },
    { column: 'lagMilliseconds', title: 'Lag of its writes', words: latency, steps: DURATION_STEPS },
    { column: 'lost', title: 'Writes lost if it died', words: rate, isCount: true },
  ];
  const SPANS = [['1h', 'Last hour'], ['24h', 'Last day']];
  const MARK_COLOURS = { fault: '--down', 'fail-over': '--down', drill: '--warn' };

  const section = $('charts');
  const colour = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
  const time = (seconds, options) => new Date(seconds * 1000).toLocaleTimeString('en-GB', options);
  let span = '1h', history = null, asked = 0, charts = [];

  const buttons = SPANS.map(([value, label]) => h('button', { type: 'button', class: 'small', 'data-span': value }, label));
  const notice = note(), grid = h('div', { class: 'charts' }), marks = h('ul', { class: 'chart-marks' });
  section.append(heading('charts', 'Charts', spring(), buttons), notice, grid, marks);

  // ---- what a chart says in words ----
  function marksAt(index) {
    const end = history.at[index];
    return history.marks.filter(mark => mark.from <= end && mark.to > end - history.stepSeconds);
  }

  // Under the pointer, or else the newest.
  function tell(chart) {
    const pointed = chart.plot.cursor.idx, index = Math.min(pointed ?? Infinity, history.at.length - 1);
    const value = site => site[chart.column][index] === null ? '—' : chart.words(site[chart.column][index]);
    chart.values.replaceChildren(
      ...history.sites.map((site, i) =>
        h('span', { class: `series-${i % 3}` }, `${siteTitle(site.site)} `, h('strong', null, value(site)), ' ')),
      h('span', { class: 'muted' }, [time(history.at[index]), ...marksAt(index).map(mark => `${mark.kind}: ${mark.text}`)].join(' · ')));
    chart.area.setAttribute('aria-valuemax', history.at.length - 1);
    chart.area.setAttribute('aria-valuenow', index);
    chart.area.setAttribute('aria-valuetext', chart.values.textContent);
  }

  // To the keyboard and to a screen reader a chart is a slider over time.
  function onKey(chart, event) {
    const last = history.at.length - 1, now = chart.plot.cursor.idx ?? last;
    const next = { ArrowLeft: now - 1, ArrowRight: now + 1, PageDown: now - 30, PageUp: now + 30, Home: 0, End: last }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    const left = chart.plot.valToPos(history.at[Math.max(0, Math.min(last, next))], 'x');
    for (const { plot } of charts) plot.setCursor({ left, top: 0 });
  }

  // ---- drawing ----
  function drawMarks(plot) {
    const { ctx, bbox } = plot, x = seconds => Math.max(bbox.left, Math.min(bbox.left + bbox.width, plot.valToPos(seconds, 'x', true)));
    ctx.save();
    for (const mark of history.marks) {
      const from = x(mark.from), width = Math.max(2 * devicePixelRatio, x(mark.to) - from);
      ctx.fillStyle = colour(MARK_COLOURS[mark.kind] ?? '--idle');
      ctx.globalAlpha = 0.13;
      ctx.fillRect(from, bbox.top, width, bbox.height);
      ctx.globalAlpha = 1;
      ctx.fillRect(from, bbox.top - 5 * devicePixelRatio, width, 3 * devicePixelRatio);
    }
    ctx.restore();
  }

  function options(chart) {
    const axis = { stroke: () => colour('--muted'), grid: { stroke: () => colour('--line'), width: 1 }, ticks: { show: false } };
    const minutes = { hour: '2-digit', minute: '2-digit' };
    // The second site is dashed, the third dotted: colour alone tells neither everybody, nor two lines that are the same.
    const series = (site, i) => ({
      label: siteTitle(site.site), stroke: () => colour(`--${'abc'[i % 3]}`), width: 1.75, dash: [undefined, [6, 4], [2, 3]][i % 3],
      points: { show: false, size: 4, fill: () => colour(`--${'abc'[i % 3]}`), filter: alone } });
    return {
      ...sizeOf(chart), padding: [10, 16, 0, 0], legend: { show: false },
      cursor: { y: false, drag: { x: false }, sync: { key: 'history' } },
      scales: {
        x: { range: (_, from, to) => [Math.min(from, to - SHORTEST_SECONDS), to] },
        y: { range: (_, least, most) => [0, Math.max(most ?? 0, 1) * 1.05] },
      },
      axes: [
        { ...axis, size: 26, space: 64, values: (_, ticks) => ticks.map(at => at % 60 ? '' : time(at, minutes)) },
        { ...axis, size: 62, space: 28, ...chart.steps && { incrs: chart.steps },
          values: (_, ticks) => ticks.map(n => chart.isCount && n % 1 ? '' : chart.words(n)) },
      ],
      series: [{}, ...history.sites.map(series)],
      hooks: { drawAxes: [drawMarks], setCursor: [() => chart.plot && tell(chart)] },
    };
  }

  // A value between two gaps makes no line.
  function alone(plot, series) {
    const values = plot.data[series], isGap = i => (values[i] ?? null) === null;
    return [...values.keys()].filter(i => !isGap(i) && isGap(i - 1) && isGap(i + 1));
  }

  const dataOf = chart => [history.at, ...history.sites.map(site => site[chart.column])];
  const sizeOf = chart => ({ width: Math.max(NARROWEST, chart.area.clientWidth), height: HEIGHT });
  new ResizeObserver(() => charts.forEach(chart => chart.plot.setSize(sizeOf(chart)))).observe(grid);

  function build() {
    charts.forEach(chart => chart.plot.destroy());
    charts = FIGURES.map(of => ({
      ...of, values: h('p', { class: 'chart-values num' }),
      area: h('div', { class: 'chart', role: 'slider', tabindex: 0, 'aria-label': `${of.title}, over time`, 'aria-valuemin': 0 }) }));
    grid.replaceChildren(...charts.map(chart =>
      h('div', { id: `chart-${chart.column}` }, h('h3', null, chart.title), chart.area, chart.values)));
    for (const chart of charts) {
      chart.plot = new uPlot(options(chart), dataOf(chart), chart.area);
      chart.area.addEventListener('keydown', event => onKey(chart, event));
      chart.area.addEventListener('blur', () => charts.forEach(({ plot }) => plot.setCursor({ left: -10, top: -10 })));
    }
  }

  function draw() {
    const isEmpty = history.at.length === 0;
    notice.textContent = 'Nothing yet: this gateway takes a sample every ten seconds.';
    notice.hidden = !isEmpty;
    grid.hidden = isEmpty;
    marks.hidden = history.marks.length === 0;
    if (isEmpty) return;
    if (charts[0]?.plot.series.length !== history.sites.length + 1) build();
    for (const chart of charts) {
      chart.plot.setData(dataOf(chart));
      tell(chart);
    }
    const earlier = history.marks.length - LISTED_MARKS;
    marks.replaceChildren(...history.marks.slice(-LISTED_MARKS).map(mark => h('li', { 'data-kind': mark.kind },
      h('strong', null, `${mark.kind}: `), `${mark.text} `, h('span', { class: 'muted num' }, `${time(mark.from)} to ${time(mark.to)}`))));
    if (earlier > 0) marks.prepend(h('li', { class: 'muted' }, `${earlier} earlier: point at them`));
  }

  // ---- asking ----
  async function load() {
    const mine = ++asked, inSeconds = mark => ({ ...mark, from: Date.parse(mark.from) / 1000, to: Date.parse(mark.to) / 1000 });
    for (const button of buttons) button.setAttribute('aria-pressed', button.dataset.span === span);
    try {
      const answer = await call('GET', `admin/history?last=${span}`);
      if (mine !== asked) return;
      history = { ...answer, marks: answer.marks.map(inSeconds) };
    } catch (error) {
      notice.textContent = `The figures are not known: ${reasonOf(error)}`;
      notice.hidden = false;
      return;
    }
    draw();
    section.dataset.shows = span;
  }

  for (const button of buttons) button.addEventListener('click', () => { span = button.dataset.span; load(); });
  new MutationObserver(() => charts.forEach(chart => chart.plot.redraw()))
    .observe(document.documentElement, { attributeFilter: ['data-theme'] });
  document.addEventListener('visibilitychange', () => document.hidden || load());
  setInterval(() => document.hidden || load(), PERIOD);
  load();
})();
