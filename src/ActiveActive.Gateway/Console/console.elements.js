// Elements. Everything shown comes from the admin endpoints, and reaches the page as text nodes and attributes only.
const $ = id => document.getElementById(id);
const SVG = 'http://www.w3.org/2000/svg';
const SVG_TAGS = new Set(['svg', 'path', 'line']);
const isNothing = value => value === null || value === undefined || value === false;

// A child that is left out becomes an empty text: those behind it keep their places when it comes and goes.
function h(tag, attributes, ...children) {
  const element = SVG_TAGS.has(tag) ? document.createElementNS(SVG, tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {}))
    if (!isNothing(value)) element.setAttribute(name, value === true ? '' : String(value));
  element.append(...children.flat(Infinity).map(child => child instanceof Node ? child : isNothing(child) ? '' : String(child)));
  return element;
}

// Turns what is there into what is wanted. Elements stay, and with them focus, what is being typed and what was unfolded.
function patch(there, wanted) {
  const old = [...there.childNodes], next = [...wanted.childNodes];
  next.forEach((node, i) => {
    const before = old[i];
    if (!before) there.append(node);
    else if (before.nodeName !== node.nodeName || before.id !== node.id) before.replaceWith(node);
    else if (node.nodeType !== Node.TEXT_NODE) patchElement(before, node);
    else if (before.data !== node.data) before.data = node.data;
  });
  old.slice(next.length).forEach(node => node.remove());
}
function patchElement(before, node) {
  for (const { name } of [...before.attributes]) if (name !== 'open' && !node.hasAttribute(name)) before.removeAttribute(name);
  for (const { name, value } of node.attributes) if (before.getAttribute(name) !== value) before.setAttribute(name, value);
  if (node.nodeName === 'INPUT' && before !== document.activeElement) before.value = node.getAttribute('value');
  patch(before, node);
}
const show = (id, ...children) => patch($(id), h('div', null, ...children));

// Tones: up, warn, down, plain, or none. 'up' is green, and stands only where all beside it is well.
const pill = (text, tone) => h('span', { class: `pill ${tone ?? ''}` }, text);
const muted = (...text) => h('span', { class: 'muted' }, text);
const note = (...text) => h('p', { class: 'empty' }, text);
const spring = () => h('span', { class: 'spring' });
const heading = (id, title, ...beside) => h('div', { class: 'head' }, h('h2', { id: `${id}-title` }, title), beside);
const progress = (label, value, max) => h('progress', { 'aria-label': label, value, max });

// A column is its title, or its title and classes. On a narrow screen a row becomes a block, and each cell shows its title.
function table(label, columns, rows) {
  const heads = columns.map(column => [column].flat());
  const cell = (content, i) => h(i === 0 ? 'th' : 'td', {
    scope: i === 0 && 'row', role: i === 0 ? 'rowheader' : 'cell', class: heads[i][1], 'data-title': heads[i][0],
  }, h('div', null, content));
  const head = ([title, kind]) => h('th', { scope: 'col', role: 'columnheader', class: kind },
    kind === 'acts' ? h('span', { class: 'unseen' }, title) : title);
  return h('div', { class: 'table' }, h('table', { role: 'table', 'aria-label': label },
    h('thead', null, h('tr', { role: 'row' }, heads.map(head))),
    h('tbody', null, rows.map(row => h('tr', { role: 'row' }, row.map(cell))))));
}
