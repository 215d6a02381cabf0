// The demo's addition to the page: a fixed timeout beside Phial, and buttons that break things.

const POLL_MS = 500;
const REQUEST_MS = 5000;
const KINDS = {
  KILL: 'Kill',
  FREEZE: 'Freeze',
  CUT: 'Cut one way',
  LOSS: 'Lossy link',
  STORM: 'Storm',
  FAIL: 'Fail the job',
};

const parts = {};
const faultRows = new Map();
let state = null;
let viewed = { id: '' };
let targetsShown = '';
let requestsSent = 0;
let requestShown = 0;

function el(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

// Leaves unchanged text alone, so that screen readers and selections are not disturbed.
function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

const seconds = (ms) => `${+(ms / 1000).toFixed(1)} s`;
const loss = () => `${Math.round(state.loss * 100)}%`;

async function request(method, path, parameters) {
  const number = ++requestsSent;
  const query = new URLSearchParams({ ...parameters, client: viewed.id });
  const signal = AbortSignal.timeout(REQUEST_MS);
  const response = await fetch(`/demo/${path}?${query}`, { method, signal });
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.detail);
  if (number > requestShown && query.get('client') === viewed.id) {
    requestShown = number;
    state = answer;
    render();
  }
}

async function change(method, kind, target) {
  try {
    await request(method, 'fault', { kind, target });
    setText(parts.error, '');
  } catch (error) {
    setText(parts.error, `That failed: ${error.message}.`);
  }
}

async function poll() {
  try {
    if (!document.hidden) await request('GET', 'state');
  } catch {
    parts.controls.disabled = true;
    setText(parts.status, 'The demo does not answer. Start it again and reload the dashboard.');
  }
  setTimeout(poll, POLL_MS);
}

function explain(kind, target) {
  const index = state.nodes.indexOf(target);
  const next = state.nodes[(index + 1) % state.nodes.length];
  return {
    KILL: 'crashes, restarts later',
    FREEZE: 'hangs, resumes later',
    CUT: index < 0 ? 'heartbeats reach no node' : `${next} gets nothing from ${target}`,
    LOSS: `loses ${loss()} of packets`,
    STORM: index < 0 ? 'restarts over and over' : `${state.visitors} new clients at once`,
    FAIL: 'the backup exits with 1',
  }[kind];
}

// Returns a table of both detectors and a function that fills it.
function scoreTable() {
  const header = (scope, text) => el('th', { scope }, text);
  const row = (title, className = '') =>
    el('tr', { className }, header('row', title), el('td'), el('td'));
  const timeout = header('col', 'Timeout');
  const rows = [
    row('False deaths', 'demo-main'),
    row('Considered dead now'),
    row('Real deaths found'),
    row('Time to find them'),
  ];
  const head = el('thead', {}, el('tr', {}, el('td'), header('col', 'Phial'), timeout));
  const table = el('table', { className: 'demo-scores' }, head, el('tbody', {}, ...rows));
  const note = el('p', { className: 'muted' });
  const mean = (score) => (score.found ? seconds(score.foundMs / score.found) : '–');
  function fill({ timeoutMs, outages, scores }) {
    setText(timeout, `${seconds(timeoutMs)} timeout`);
    [scores.DEAD, scores.TIMEOUT].forEach((score, column) => {
      const found = outages ? `${score.found} of ${outages}` : '–';
      [score.wrong, score.now, found, mean(score)].forEach((value, line) =>
        setText(rows[line].cells[column + 1], String(value)),
      );
      rows[0].cells[column + 1].classList.toggle('demo-wrong', score.wrong > 0);
    });
    const { wrong, found } = scores.SUSPECT;
    const after = found ? `, after ${mean(scores.SUSPECT)}` : '';
    setText(note, `Before Dead, Phial warns with Suspect${after}. False warnings: ${wrong}.`);
  }
  return { element: el('div', {}, table, note), fill };
}

function renderTargets() {
  const groups = { Clients: state.clients, 'Groups of clients': state.groups, Nodes: state.nodes };
  const wanted = JSON.stringify([groups, viewed.id]);
  if (wanted !== targetsShown) {
    targetsShown = wanted;
    const chosen = state.clients.includes(viewed.id) ? viewed.id : parts.target.value;
    const name = (id) => (id.endsWith('/') ? `all of ${id}` : id);
    const option = (id) => new Option(name(id), id, false, id === chosen);
    parts.target.replaceChildren(
      ...Object.entries(groups).map(([label, ids]) =>
        el('optgroup', { label }, ...ids.map(option)),
      ),
    );
  }
  for (const kind in KINDS) setText(parts[kind], explain(kind, parts.target.value));
  const button = (kind) => parts[kind].previousSibling;
  button('FAIL').disabled = !state.clients.includes(state.job);
  button('LOSS').disabled = button('STORM').disabled = parts.target.value === state.job;
}

function faultRow({ kind, target }) {
  const view = target.endsWith('/') ? '#/clients?search=' : '#/clients/';
  const href = state.nodes.includes(target) ? '#/nodes' : view + encodeURIComponent(target);
  const ariaLabel = `Heal ${target}: ${KINDS[kind]}`;
  return el(
    'li',
    {},
    el('span', {}, `${KINDS[kind]}: `, el('a', { href }, target)),
    el('span', { className: 'muted demo-left' }),
    el('button', { ariaLabel, onclick: () => change('DELETE', kind, target) }, 'Heal'),
    el('progress', { ariaHidden: 'true' }),
  );
}

function renderFaults() {
  const active = new Map(state.faults.map((fault) => [`${fault.kind} ${fault.target}`, fault]));
  for (const [key, row] of faultRows) {
    if (active.has(key)) continue;
    if (row.contains(document.activeElement)) parts.status.focus();
    row.remove();
    faultRows.delete(key);
  }
  for (const [key, fault] of active) {
    if (!faultRows.has(key)) faultRows.set(key, parts.faults.appendChild(faultRow(fault)));
    const row = faultRows.get(key);
    const { leftMs: value, totalMs: max } = fault;
    setText(row.querySelector('.demo-left'), max ? `${Math.ceil(value / 1000)} s` : '');
    Object.assign(row.querySelector('progress'), { max, value, hidden: !max });
  }
  const status = state.faults.some((fault) => !fault.totalMs)
    ? 'The demo starts broken on purpose. Press Heal, and the alert closes soon after.'
    : `Active faults: ${active.size}. Faults end by themselves.`;
  setText(parts.status, state.ready ? status : 'The nodes are starting, so expect warnings…');
}

function render() {
  parts.controls.disabled = !state.ready;
  renderTargets();
  renderFaults();
  parts.trucks.hidden = !state.groups.includes('trucks/');
  setText(parts.loss, loss());
  parts.scores.fill(state.total);
  const dropsForwardedBeats = ({ kind, target }) =>
    ['CUT', 'LOSS'].includes(kind) && state.nodes.includes(target);
  parts.detour.hidden = !state.faults.some(dropsForwardedBeats);
  if (viewed.card) viewed.card.hidden = !state.client;
  if (state.client) viewed.scores.fill(state.client);
}

function card(title, ...children) {
  return el('section', { className: 'card demo' }, el('h2', {}, title), ...children);
}

function comparisonCard() {
  parts.scores = scoreTable();
  parts.loss = el('span');
  const link = el('a', { href: '#/clients?search=trucks%2F' }, 'trucks');
  parts.trucks = el('p', { hidden: true }, 'The ', link, ' are healthy mobile clients that ');
  parts.trucks.append('always lose ', parts.loss, ' of their packets. They resend heartbeats, so ');
  parts.trucks.append('Phial reports less loss (0 at first).');
  const intro = 'Both judge the same heartbeats of all demo clients, except the job and storm visitors.';
  const longer = 'A well-tuned timeout can do as well here. Phial tunes itself for each client.';
  return card(
    'Demo: Phial or a fixed timeout?',
    el('p', {}, intro),
    parts.trucks,
    parts.scores.element,
    el('p', { className: 'muted' }, longer),
  );
}

function breakCard() {
  parts.target = el('select', { id: 'demo-target', onchange: renderTargets });
  const target = el('label', { htmlFor: 'demo-target' }, 'Target');
  parts.controls = el('fieldset', { disabled: true, ariaLabel: 'Faults' }, target, parts.target);
  for (const [kind, name] of Object.entries(KINDS)) {
    const onclick = () => change('PUT', kind, kind === 'FAIL' ? state.job : parts.target.value);
    const button = el('button', { value: kind, onclick }, name);
    parts[kind] = el('span', { id: `demo-${kind}`, className: 'muted' });
    button.setAttribute('aria-describedby', parts[kind].id);
    parts.controls.append(button, parts[kind]);
  }
  parts.error = el('p', { role: 'alert', className: 'demo-wrong' });
  parts.status = el('p', { role: 'status', className: 'muted', tabIndex: -1 });
  parts.faults = el('ul', { id: 'demo-faults' });
  const detour =
    'Nodes pass each heartbeat on to the node that judges the client. They now resend lost heartbeats ' +
    'through a third node, if there is one.';
  parts.detour = el('p', { className: 'muted', hidden: true }, detour);
  return card('Demo: break it', parts.controls, parts.error, parts.status, parts.faults, parts.detour);
}

// In a narrow window the panel is far below the view. This button shows while it is out of sight.
function jumpButton(panel) {
  function onclick() {
    panel.scrollIntoView({ block: 'start' });
    parts.target.focus();
  }
  const button = el('button', { className: 'demo-jump', hidden: true, onclick }, 'Break it');
  new IntersectionObserver((seen) => (button.hidden = seen.at(-1).isIntersecting)).observe(panel);
  return button;
}

export function mount(element, page) {
  document.head.append(el('link', { rel: 'stylesheet', href: '/demo/panel.css' }));
  const panel = el('div', { className: 'demo-panel' }, breakCard(), comparisonCard());
  element.append(panel, jumpButton(panel));
  page.onClient((id, slot) => {
    const scores = scoreTable();
    viewed = { id, scores, card: card('This client under a fixed timeout', scores.element) };
    viewed.card.hidden = true;
    slot.replaceChildren(viewed.card);
  });
  poll();
}
