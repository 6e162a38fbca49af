'use strict';
// Times are in microseconds. `runs` are the recordings that the page shows: one, or two to be compared.
const $ = selector => document.querySelector(selector);
const data = JSON.parse($('#data').textContent);
const runs = data.recordings;
const LEFT = 66, TOP = 22, TITLE = 19;
const HEIGHT = { use: 21, daemon: 13, watchdog: 19, io: 7 };
// The colour of each kind of bar or mark, as a key of `color`, and its words. Only the bars of owners have the colours of hosts.
const KIND = {
  read: ['faint', 'read'], write: ['ink', 'write'], late: ['bad', 'late write of a host or daemon that is gone'],
  daemon: ['faint', 'sanlock runs'], stalled: ['violet', 'stalled'], overdue: ['amber', 'renewal overdue'],
  expired: ['bad', 'host id lease expired'],
  renewed: ['good', 'renewed'], joined: ['violet', 'joined'], failed: ['bad', 'failed'], killing: ['bad', 'clients are killed'],
  left: ['muted', 'left'], signal: ['bad', 'signal'], down: ['ink', 'reset or power loss'],
};
const BAND = { off: ['#8891a04d', 'off'], cut: ['#d5342c26', 'no storage'], paused: ['#7a5cc033', 'paused'] };
let focus = 0, low = 0, high = 1, cursor = 0, views = [], color = {};

/** Takes the colours from the style sheet of the page, which knows whether the reader wants it dark. */
function readColors() {
  const style = getComputedStyle(document.body), names = ['bg', 'ink', 'muted', 'rule', 'bad', 'good', 'one', 'two', 'other', 'on', 'hatch'];
  color = { faint: '#9aa4b1', violet: '#7a5cc0', amber: '#e69f00', ...Object.fromEntries(names.map(name => [name, style.getPropertyValue(`--${name}`).trim()])) };
}
/** As on the page: the two hosts of the finding have a colour each, and the others are grey. */
const hostColor = host => [color.one, color.two][data.coloured.indexOf(host)] ?? color.other;

/** For addresses, commands and durations. */
const seconds = micros => (Math.floor(micros / 1e3) / 1e3).toFixed(3);
/** A moment in the clock of the page: from the start of the run, or the time of day in the logs. */
function clock(at, decimals = 3) {
  const millis = Math.floor(((data.clock ?? 0) + at) / 1e3), all = Math.floor(millis / 1e3), hours = Math.floor(all / 3600), minutes = Math.floor(all / 60) % 60;
  const pad = (number, digits = 2) => String(number).padStart(digits, '0');
  const front = data.clock !== null ? `${pad(hours % 24)}:${pad(minutes)}` : hours ? `${hours}:${pad(minutes)}` : minutes;
  return `${front}:${pad(all % 60)}${decimals ? '.' + pad(millis % 1e3, 3).slice(0, decimals) : ''}`;
}
/** Writes a text, and cuts it short if it needs more than `room` pixels. */
function write(g, text, x, y, room) {
  const chars = [...text], fits = count => g.measureText(chars.slice(0, count).join('') + '…').width <= room;
  g.fillText(g.measureText(text).width <= room ? text : chars.slice(0, Math.max(0, search(chars.length, count => !fits(count)) - 1)).join('') + '…', x, y);
}
const element = (name, text, parent) => {
  const made = document.createElement(name);
  if (text !== undefined) made.textContent = text;
  if (parent) parent.append(made);
  return made;
};
/** The first index for which `later` holds; `later` must not change back. */
const search = (length, later) => {
  let from = 0, to = length;
  while (from < to) { const middle = (from + to) >> 1; if (later(middle)) to = middle; else from = middle + 1; }
  return from;
};

/** The step of an action, counted from 0. Those that are left out share one step. */
function stepOf(run, action) {
  let more = 0;
  for (const [step, , actions] of run.gaps) {
    if (action < step + more) break;
    if (action < step + more + actions) return step;
    more += actions - 1;
  }
  return action - more;
}

/** What a long run does not have in the page, and how to see it. */
function leftOut({ gaps, steps, verdict }) {
  if (!gaps.length) return '';
  const actions = gaps.reduce((sum, gap) => sum + gap[2], 0), text = ` The report omits ${actions} actions, where the timeline is grey.`;
  // A trace ends at its violation.
  const last = gaps.findLast(([, to]) => to <= (verdict.at ?? Infinity));
  return last ? `${text} This prints some of them: leaselab replay TRACE --from ${seconds(steps[last[0]][0])} --to ${seconds(last[1])}` : text;
}

/** Sorts what belongs to a lane, and notes how far anything until there reaches: so what is visible is found at once. */
function prepare(run) {
  const lanes = run.lanes.map(([group, name, kind]) => ({ group, name, kind, bars: [], marks: [], reach: [], y: 0 }));
  for (const bar of run.bars) lanes[bar[0]].bars.push(bar);
  for (const mark of run.marks) lanes[mark[0]].marks.push(mark);
  let y = TOP + 4, last = -1;
  const groups = run.groups.map(name => ({ name, y: 0, end: 0 }));
  for (const lane of lanes) {
    lane.bars.sort((a, b) => a[1] - b[1]);
    lane.marks.sort((a, b) => a[1] - b[1]);
    let reach = 0;
    for (const bar of lane.bars) lane.reach.push(reach = Math.max(reach, bar[2]));
    if (lane.group !== last) { if (last >= 0) y += 4; last = lane.group; groups[last].y = y += TITLE; }
    lane.y = y;
    y += HEIGHT[lane.kind] + (lane.kind === 'io' ? 1 : 4);
    groups[last].end = y - 2;
  }
  const writes = run.records.map(() => []);
  for (const write of run.writes) writes[write[1]].push(write);
  return { run, lanes, groups, writes, height: y + 6, step: 0 };
}

function canvasFor(view, index) {
  const canvas = document.createElement('canvas');
  canvas.tabIndex = 0;
  canvas.setAttribute('role', 'img');
  canvas.setAttribute('aria-label', `Timeline of ${view.run.scenario}: ${view.run.verdict.what}`);
  canvas.style.height = view.height + 'px';
  if (views.length > 1) element('p', `${index + 1}. ${view.run.scenario} (${view.run.profile}), seed ${view.run.seed}: ${view.run.verdict.what}`, $('#canvases'));
  $('#canvases').append(canvas);
  view.canvas = canvas;
  let drag = null;
  const time = event => low + (event.offsetX - LEFT) / (canvas.clientWidth - LEFT - 8) * (high - low);
  canvas.onpointerdown = event => { drag = { x: event.offsetX, low, high, moved: false }; canvas.setPointerCapture(event.pointerId); };
  canvas.onpointermove = event => {
    if (!drag) return tip(view, event, time(event));
    if (Math.abs(event.offsetX - drag.x) > 3) drag.moved = true;
    const shift = (event.offsetX - drag.x) / (canvas.clientWidth - LEFT - 8) * (drag.high - drag.low);
    if (drag.moved) window_(drag.low - shift, drag.high - shift);
  };
  canvas.onpointerup = event => { if (drag && !drag.moved) { focus = index; moveTo(time(event)); } drag = null; };
  canvas.onpointercancel = () => { drag = null; };
  canvas.onpointerleave = () => { $('#tip').hidden = true; };
  canvas.addEventListener('wheel', event => { event.preventDefault(); zoom(event.deltaY > 0 ? 1.25 : 0.8, time(event)); }, { passive: false });
}

function window_(from, to) {
  const longest = Math.max(...runs.map(run => run.end), 1), width = Math.min(Math.max(to - from, 1000), longest * 1.02);
  low = Math.min(Math.max(from, -longest * 0.01), longest * 1.01 - width);
  high = low + width;
  request();
}
function zoom(factor, around) {
  const at = around ?? cursor;
  window_(at - (at - low) * factor, at + (high - at) * factor);
}
let asked = 0;
function request() { if (!asked) asked = requestAnimationFrame(() => { asked = 0; views.forEach(draw); drawStrip(); }); }

function draw(view) {
  const { canvas, run } = view, ratio = devicePixelRatio || 1, width = canvas.clientWidth, height = view.height;
  if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
    canvas.width = Math.round(width * ratio);
    canvas.height = Math.round(height * ratio);
  }
  const g = canvas.getContext('2d'), scale = (width - LEFT - 8) / (high - low), x = at => LEFT + (at - low) * scale;
  g.setTransform(ratio, 0, 0, ratio, 0, 0);
  g.fillStyle = color.bg;
  g.fillRect(0, 0, width, height);
  g.font = '11px system-ui, sans-serif';
  g.textBaseline = 'middle';
  const step = [1e3, 1e4, 1e5, 2e5, 5e5, 1e6, 2e6, 5e6, 1e7, 1.5e7, 3e7, 6e7, 1.2e8, 3e8, 6e8, 1.8e9, 3.6e9, 7.2e9, 1.8e10, 3.6e10, 7.2e10, 1.8e11].find(it => it * scale > 80) || 1.8e11;
  // The ticks are at round readings of the clock.
  const start = data.clock ?? 0;
  for (let at = Math.ceil((Math.max(low, 0) + start) / step) * step - start; at <= high; at += step) {
    const label = clock(at, step >= 1e6 ? 0 : step >= 1e5 ? 1 : 3);
    g.fillStyle = color.rule;
    g.fillRect(x(at), TOP - 4, 1, height);
    g.fillStyle = color.muted;
    if (x(at) + 3 + g.measureText(label).width < width) g.fillText(label, x(at) + 3, 10);
  }
  g.save();
  g.beginPath();
  g.rect(LEFT, 0, width - LEFT - 8, height);
  g.clip();
  drawBands(g, view, x);
  for (const [from, to] of run.conflicts) {
    g.fillStyle = color.hatch;
    g.fillRect(x(from), TOP - 4, Math.max(x(to) - x(from), 3), height);
    g.fillStyle = color.bad;
    g.fillRect(x(from), TOP - 4, Math.max(x(to) - x(from), 3), 3);
  }
  for (const lane of view.lanes) drawLane(g, view, lane, x);
  for (const [step, to, actions] of run.gaps) {
    const left = Math.max(x(run.steps[step][0]), LEFT), size = Math.min(x(to), width) - left;
    if (size <= 0) continue;
    g.fillStyle = color.rule;
    g.fillRect(left, TOP - 4, size, height);
    g.fillStyle = color.muted;
    g.font = '11px system-ui, sans-serif';
    if (size > 60) write(g, `${actions} actions are left out`, left + 8, TOP + 8, size - 12);
  }
  g.restore();
  g.font = '10px system-ui, sans-serif';
  g.fillStyle = color.muted;
  for (const lane of view.lanes) write(g, lane.name, 8, lane.y + HEIGHT[lane.kind] / 2, LEFT - 10);
  const line = (at, style, size) => { if (at >= low && at <= high) { g.fillStyle = style; g.fillRect(x(at) - size / 2, TOP - 8, size, height); } };
  if (run.verdict.at !== null) line(run.verdict.at, color.bad, 2);
  if (data.divergence !== null && runs.length > 1) line(data.divergence, color.violet, 2);
  line(cursor, color.ink, 1.5);
  // A name has the whole width, above its lanes.
  g.font = '600 12px system-ui, sans-serif';
  view.groups.forEach(({ name, y }, group) => {
    g.fillStyle = color.bg;
    g.fillRect(0, y - TITLE + 2, Math.min(g.measureText(name).width + 14, width), TITLE - 5);
    g.fillStyle = data.coloured.includes(group) ? hostColor(group) : color.ink;
    write(g, name, 8, y - TITLE / 2, width - 16);
  });
}

/** A host with several disks has bands that overlap. They are filled together, and no label covers another. */
function drawBands(g, { run, groups }, x) {
  const areas = new Map(Object.keys(BAND).map(kind => [kind, new Path2D()])), labelled = groups.map(() => 0);
  const shown = run.bands.filter(([, from, to]) => to >= low && from <= high).sort((a, b) => a[1] - b[1]);
  for (const [group, from, to, kind, words] of shown) {
    const { y, end } = groups[group], left = x(Math.max(from, low)), size = Math.max(x(Math.min(to, high)) - left, 1);
    areas.get(kind).rect(left, y - 2, size, end - y + 4);
    if (size <= 60 || kind === 'off' || left < labelled[group]) continue;
    g.fillStyle = color.ink;
    write(g, words, left + 5, end - 7, size - 8);
    labelled[group] = left + Math.min(g.measureText(words).width + 10, size);
  }
  for (const [kind, area] of areas) { g.fillStyle = BAND[kind][0]; g.fill(area); }
}

function drawLane(g, view, lane, x) {
  const height = HEIGHT[lane.kind], { bars, marks, reach, y } = lane;
  if (lane.kind === 'watchdog') return drawWatchdog(g, view.run.watchdogs[lane.group], y, height, x);
  let drawn = -1, before = '';
  for (let index = search(bars.length, at => reach[at] >= low); index < bars.length && bars[index][1] <= high; index++) {
    const [, from, to, kind, words] = bars[index];
    if (to < low) continue;
    const left = Math.max(x(from), LEFT - 2), size = Math.max(Math.min(x(to), 1e5) - left, 1);
    // What falls on one pixel is drawn once.
    if (size <= 1 && Math.floor(left) === drawn && kind === before) continue;
    drawn = Math.floor(left);
    before = kind;
    const owner = kind === 'owns' || kind === 'shares';
    g.globalAlpha = kind === 'shares' ? 0.6 : 1;
    g.fillStyle = owner ? hostColor(lane.group) : color[KIND[kind][0]];
    const inset = lane.kind === 'daemon' && kind === 'daemon' ? 4 : 0;
    g.fillRect(left, y + inset, size, height - 2 * inset);
    g.globalAlpha = 1;
    if (owner && to === view.run.end) goesOn(g, x(to), y, height, kind);
    if (owner && size > 34) { g.fillStyle = color.on; g.font = '600 11px system-ui, sans-serif'; write(g, words, left + 7, y + height / 2 + 0.5, size - 10); }
  }
  drawn = -1;
  for (let index = search(marks.length, at => marks[at][1] >= low); index < marks.length && marks[index][1] <= high; index++) {
    const [, at, kind] = marks[index], left = Math.floor(x(at));
    if (left === drawn && kind === before) continue;
    drawn = left;
    before = kind;
    const strong = kind !== 'renewed';
    g.fillStyle = color[KIND[kind][0]];
    g.fillRect(left - 1, y - (strong ? 2 : 0), strong ? 3 : 2, height + (strong ? 4 : 0));
  }
}

/** Fades a bar out at the end of the recording, because its owner would have gone on. */
function goesOn(g, left, y, height, kind) {
  const right = left + 90, fade = g.createLinearGradient(left, 0, right, 0);
  fade.addColorStop(0, g.fillStyle + (kind === 'shares' ? '88' : 'cc'));
  fade.addColorStop(1, g.fillStyle + '00');
  g.fillStyle = fade;
  g.fillRect(left, y, right - left, height);
}

/** What is left until the watchdog fires, as a line that falls and is lifted by each ping. */
function drawWatchdog(g, pings, y, height, x) {
  const full = Math.max(1, ...pings.slice(0, 50).map(([at, fires]) => fires - at));
  g.fillStyle = color.faint + '44';
  let drawn = -9;
  for (let index = Math.max(0, search(pings.length, at => pings[at][0] >= low) - 1); index < pings.length && pings[index][0] <= high; index++) {
    const [at, fires] = pings[index];
    if (!fires) continue;
    const until = Math.min(index + 1 < pings.length ? pings[index + 1][0] : fires, fires), left = x(at), right = x(until);
    if (right - drawn < 1) continue;
    drawn = right;
    const bottom = y + height, rest = (fires - until) / full * height;
    g.beginPath();
    g.moveTo(left, bottom);
    g.lineTo(left, bottom - (fires - at) / full * height);
    g.lineTo(right, bottom - rest);
    g.lineTo(right, bottom);
    g.fill();
    if (until === fires) { g.fillStyle = color.bad; g.fillRect(right - 1, y, 3, height); g.fillStyle = color.faint + '44'; }
  }
}

function tip(view, event, at) {
  const y = event.offsetY, lane = view.lanes.find(it => y >= it.y && y < it.y + HEIGHT[it.kind] + 1), box = $('#tip');
  const near = (high - low) / (view.canvas.clientWidth - LEFT) * 4;
  let found = null;
  if (lane) {
    const mark = lane.marks[search(lane.marks.length, index => lane.marks[index][1] >= at - near)];
    if (mark && mark[1] <= at + near) found = [mark[3], mark[1]];
    for (let index = search(lane.bars.length, it => lane.reach[it] >= at - near); !found && index < lane.bars.length && lane.bars[index][1] <= at + near; index++) {
      const [, from, to, , words] = lane.bars[index];
      if (to >= at - near) found = [`${words}, ${clock(from)} to ${clock(to)} (${seconds(to - from)} s)`, from];
    }
  }
  if (!found) {
    const band = view.run.bands.find(([group, from, to]) => from <= at && at <= to && y >= view.groups[group].y && y <= view.groups[group].end);
    if (band) found = [`${band[4]}, ${clock(band[1])} to ${clock(band[2])}`, band[1]];
  }
  box.hidden = !found;
  if (!found) return;
  box.textContent = found[0];
  box.style.left = Math.max(0, Math.min(event.clientX + 14, innerWidth - box.offsetWidth - 8)) + 'px';
  box.style.top = event.clientY + 16 + 'px';
}

// --- The world at the cursor ---

function moveTo(at) {
  const { steps } = views[focus].run;
  select(Math.max(0, search(steps.length, index => steps[index][0] > at + 0.5) - 1), at);
}
/** Shows the world after a step. */
function select(step, at) {
  const view = views[focus];
  step = Math.min(Math.max(step, 0), view.run.steps.length - 1);
  cursor = at ?? view.run.steps[step]?.[0] ?? 0;
  view.step = step;
  if (cursor < low || cursor > high) window_(cursor - (high - low) / 2, cursor + (high - low) / 2);
  $('#now').value = clock(cursor);
  history.replaceState(null, '', `#t=${seconds(cursor)}${focus ? `&run=${focus + 1}` : ''}`);
  showEvents(view);
  showHosts(view);
  showDisk(view);
  for (const line of document.querySelectorAll('#story li')) {
    const here = Math.abs(line.dataset.at - cursor) < 1000, list = line.parentElement;
    line.classList.toggle('here', here);
    if (here) list.scrollTop = line.offsetTop - list.offsetTop - list.clientHeight + 2 * line.offsetHeight;
  }
  request();
}

function showEvents({ run, step }) {
  const list = $('#events ol');
  list.textContent = '';
  for (let index = Math.max(0, step - 9); index < Math.min(run.steps.length, step + 10); index++) {
    const [at, , [action, ...more]] = run.steps[index], item = element('li', undefined, list);
    element('time', clock(at) + ' ', item);
    // What came of an action says more than its name.
    item.append(index === step ? action : more[0] ?? action);
    if (index === step) { item.className = 'here'; more.forEach(line => element('div', line, item)); }
    item.onclick = () => select(index);
  }
}

function showHosts({ run, step }) {
  const box = $('#hosts div');
  box.textContent = '';
  run.statuses.forEach((statuses, host) => {
    const next = search(statuses.length, index => statuses[index][0] > step), found = statuses[next - 1], before = statuses[next - 2];
    element('h3', run.groups[host], box).style.color = ['var(--one)', 'var(--two)'][data.coloured.indexOf(host)] ?? '';
    const pre = element('pre', undefined, box);
    if (!found || !found[1].length) { pre.textContent = 'no daemon is running'; return; }
    const known = new Set(found[0] === step && before ? before[1] : found[1]);
    for (const line of found[1]) {
      if (known.has(line)) pre.append(run.lines[line] + '\n');
      else { element('mark', run.lines[line], pre); pre.append('\n'); }
    }
  });
}

function showDisk({ run, step, writes }) {
  const body = $('#disk tbody');
  body.textContent = '';
  const byName = [...run.records.entries()].sort(([, one], [, two]) => one.localeCompare(two, 'en', { numeric: true }));
  byName.forEach(([record, name]) => {
    const list = writes[record], next = search(list.length, index => list[index][0] > step);
    if (!next) return;
    const [at, , host, text] = list[next - 1], row = element('tr', undefined, body);
    element('td', name, row);
    const cell = element('td', undefined, row);
    if (at === step) {
      row.className = 'now';
      if (next > 1) element('del', list[next - 2][3], cell);
    }
    cell.append(text + (host >= 0 && at === step ? ` (by ${run.groups[host]})` : ''));
  });
}

// --- Around it ---

function showStory() {
  const run = runs[focus], list = $('#story ol');
  list.textContent = '';
  for (const [at, line] of run.story) {
    const item = element('li', undefined, list);
    if (at === null) { item.textContent = line; continue; }
    item.dataset.at = at;
    const link = element('a', line, item);
    link.href = `#t=${seconds(at)}`;
    link.onclick = event => { event.preventDefault(); moveTo(at + 999); cursor = at; request(); };
  }
}

/** Each entry is one element, so that no line break separates a colour from its words. */
function showLegend() {
  const legend = $('#legend'), hosts = runs[0].statuses.length, named = data.coloured.filter(host => host !== null && host < hosts);
  const kinds = new Set(runs.flatMap(it => [...it.bars.map(bar => bar[3]), ...it.marks.map(mark => mark[2]), ...it.bands.map(band => band[3])]));
  const entries = named.map(host => [hostColor(host), `${runs[0].groups[host]} owns or runs`]);
  if (hosts > named.length) entries.push([color.other, `${named.length ? 'another' : 'a'} host owns or runs`]);
  if (runs.some(it => it.conflicts.length)) entries.push([color.hatch, 'two owners or copies']);
  // Kinds that look alike share an entry.
  const ticks = new Set(runs.flatMap(it => it.marks.map(mark => mark[2])));
  for (const [kind, [key, words]] of Object.entries(KIND).filter(([kind]) => kinds.has(kind))) {
    const shape = ticks.has(kind) ? 'tick' : kind === 'daemon' ? 'line' : '', alike = entries.find(it => it[0] === color[key] && it[2] === shape);
    if (alike) alike[1] += `, or ${words}`; else entries.push([color[key], words, shape]);
  }
  for (const [kind, entry] of Object.entries(BAND)) if (kinds.has(kind)) entries.push(entry);
  entries.push([color.faint + '44', 'time until the watchdog fires']);
  legend.textContent = '';
  for (const [background, words, shape = ''] of entries) {
    const entry = element('span', undefined, legend);
    Object.assign(element('i', undefined, entry), { className: shape }).style.background = background;
    entry.append(words);
  }
}

function show() {
  const run = runs[0], { word, property, what } = run.verdict;
  $('#verdict').textContent = word === 'violated' ? `${what}` : word === 'assertion' ? `The engine reached an impossible state: ${what}` : what;
  $('#about').textContent = `${run.scenario} (${run.profile}), seed ${run.seed}, ${run.actions} actions up to ${clock(run.verdict.at ?? run.end)}, digest ${run.digest}.`
    + (property ? ` ${property[0]} is violated: "${property[1]}"` : '') + leftOut(run);
  $('#canvases').textContent = '';
  views = runs.map(prepare);
  views.forEach(canvasFor);
  showLegend();
  low = 0;
  high = Math.max(...runs.map(it => it.end), 1) * 1.01;
  showStory();
}

/** The moment of the violation, with as much before it as it takes to understand it, and all that follows. */
function matter() {
  const run = runs[focus], at = run.verdict.at ?? run.conflicts[0]?.[0] ?? run.end;
  const first = run.story.find(([moment]) => moment !== null && moment >= at - 2.4e8);
  window_(Math.min(first ? first[0] : at, at - 3e7) - 5e6, run.verdict.at === null ? at + 1e7 : run.end + 1e7);
  // Other actions may follow the violation within its microsecond.
  select(Math.min(search(run.steps.length, index => run.steps[index][0] > at) - 1, stepOf(run, run.actions - 1)), at);
}

const actions = {
  back: () => select(views[focus].step - 1), on: () => select(views[focus].step + 1), matter,
  in: () => zoom(0.6), out: () => zoom(1 / 0.6), fit: () => window_(0, Infinity), help: () => { $('#keys').hidden = !$('#keys').hidden; },
};
document.querySelectorAll('[data-do]').forEach(button => { button.onclick = () => actions[button.dataset.do](); });
function ofHost(direction) {
  const { run, step } = views[focus], host = run.steps[step][1];
  for (let next = step + direction; next >= 0 && next < run.steps.length; next += direction) if (run.steps[next][1] === host) return select(next);
}
function storyLine(direction) {
  const moments = runs[focus].story.map(([at]) => at).filter(at => at !== null);
  const next = direction > 0 ? moments.find(at => at > cursor + 999) : moments.findLast(at => at < cursor - 999);
  if (next !== undefined) { moveTo(next + 999); cursor = next; request(); }
}
addEventListener('keydown', event => {
  if (!views.length || !event.target.closest('#explorer[open]')) return;
  if (event.target.matches('textarea, input, select') || event.ctrlKey || event.metaKey || event.altKey) return;
  const keys = { ArrowLeft: 'back', ArrowRight: 'on', m: 'matter', '+': 'in', '=': 'in', '-': 'out', 0: 'fit', '?': 'help' };
  if (event.shiftKey && event.key.startsWith('Arrow')) ofHost(event.key === 'ArrowLeft' ? -1 : 1);
  else if (event.key === 'j' || event.key === 'k') storyLine(event.key === 'j' ? 1 : -1);
  else if (keys[event.key]) actions[keys[event.key]]();
  else return;
  event.preventDefault();
});
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => { if (views.length) { readColors(); showLegend(); request(); } });
addEventListener('resize', request);
addEventListener('hashchange', () => views.length && fromAddress());
function fromAddress() {
  const at = /t=([\d.]+)/.exec(location.hash), run = /run=(\d+)/.exec(location.hash);
  if (run && views[run[1] - 1]) focus = run[1] - 1;
  if (at) moveTo(Math.round(at[1] * 1e6) + 999);
  return Boolean(at);
}

// --- The engine ---

const engine = $('#engine').textContent.trim();
let worker = null, likelihood = [];

/** Runs in a worker: unpacks the engine, and answers requests one by one. An assertion stops it; then a new one is made. */
function work() {
  const decoder = new TextDecoder(), encoder = new TextEncoder();
  let module, wasm;
  const unpack = async packed => {
    const bytes = Uint8Array.from(atob(packed), char => char.charCodeAt(0));
    const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'));
    module = await WebAssembly.compile(await new Response(stream).arrayBuffer());
  };
  const read = length => decoder.decode(new Uint8Array(wasm.memory.buffer, wasm.answer(), length));
  const give = text => {
    const bytes = encoder.encode(text), at = wasm.buffer(bytes.length);
    new Uint8Array(wasm.memory.buffer, at, bytes.length).set(bytes);
    return bytes.length;
  };
  onmessage = async ({ data: { packed, text, hardened, seed, part } }) => {
    try {
      if (packed) return await unpack(packed);
      while (!module) await new Promise(done => setTimeout(done, 5));
      wasm ??= new WebAssembly.Instance(module, {}).exports;
      if (part !== undefined) return postMessage({ part, share: wasm.likelihood(give(text), hardened, BigInt(seed), part[0], part[1]) });
      const answer = read(wasm.run(give(text), hardened, BigInt(seed)));
      postMessage(answer.startsWith('!') ? { error: answer.slice(1) } : { run: JSON.parse(answer) });
    } catch (error) {
      wasm = null;
      postMessage({ error: `The report's simulator stopped: ${error}` });
    }
  };
}

function showAgain() {
  if (!engine) return;
  const box = $('#again div'), run = runs[0];
  const text = element('textarea', run.source, box), row = element('div', undefined, box);
  text.value = run.source;
  text.spellcheck = false;
  row.className = 'row';
  const profile = element('select', undefined, row), seed = element('input', undefined, row);
  for (const name of ['sanlock_3_8_5', 'hardened']) element('option', name, profile).selected = name === run.profile;
  seed.type = 'number';
  seed.min = 0;
  seed.value = run.seed;
  seed.title = 'Seed';
  const start = element('button', 'run', row), bound = element('button', 'when did it become inevitable?', row), told = element('output', undefined, row);
  worker = new Worker(URL.createObjectURL(new Blob([`(${work})()`])));
  worker.postMessage({ packed: engine });
  const request_ = more => worker.postMessage({ text: text.value, hardened: profile.value === 'hardened' ? 1 : 0, seed: seed.value, ...more });
  start.onclick = () => { told.value = 'running'; request_({}); };
  bound.onclick = () => { likelihood = []; told.value = 'trying'; $('#strip').hidden = false; request_({ part: [0, 40] }); };
  worker.onmessage = ({ data: answer }) => {
    if (answer.error) told.value = answer.error;
    else if (answer.run) {
      runs.length = 0;
      runs.push(answer.run);
      if (answer.run.clock !== undefined) data.clock = answer.run.clock;
      focus = 0;
      likelihood = [];
      $('#strip').hidden = true;
      told.value = `${answer.run.verdict.word}, digest ${answer.run.digest}`;
      show();
      matter();
      $('#explorer').scrollIntoView();
    } else {
      const [part, parts] = answer.part;
      likelihood.push([runs[0].steps[stepOf(runs[0], Math.floor((runs[0].actions - 1) * part / parts))][0], answer.share]);
      request();
      if (part < parts) request_({ part: [part + 1, parts] });
      else told.value = 'How many of 20 runs fail when reseeded from each point. A hint, not a proof.';
    }
  };
}

/** From when on was the violation bound to happen? */
function drawStrip() {
  const canvas = $('#strip');
  if (canvas.hidden) return;
  const ratio = devicePixelRatio || 1, width = canvas.clientWidth, g = canvas.getContext('2d');
  canvas.width = width * ratio;
  canvas.height = 42 * ratio;
  g.scale(ratio, ratio);
  g.font = '10px system-ui, sans-serif';
  g.fillStyle = color.muted;
  g.fillText('goes wrong', 6, 25);
  const x = at => LEFT + (at - low) / (high - low) * (width - LEFT - 8);
  likelihood.forEach(([at, share], index) => {
    const next = likelihood[index + 1]?.[0] ?? runs[0].verdict.at ?? runs[0].end;
    if (next < low || at > high) return;
    g.fillStyle = color.bad;
    g.globalAlpha = 0.25 + 0.75 * share;
    g.fillRect(Math.max(x(at), LEFT), 40 - share * 36, Math.max(Math.min(x(next), width - 8) - Math.max(x(at), LEFT), 1), share * 36 + 1);
    g.globalAlpha = 1;
  });
}

// Nothing is drawn until the reader opens the explorer, or the address names a moment in it.
$('#explorer').addEventListener('toggle', () => {
  if (views.length) return request();
  readColors();
  show();
  if (!fromAddress()) matter();
  showAgain();
});
if (runs.length > 1 || location.hash.startsWith('#t=') || !$('.lead, .steps')) $('#explorer').open = true;
if (location.hash.startsWith('#t=')) $('#explorer').scrollIntoView();
