// Polls /status.json and /history.json, and shows them. The conductor decides every verdict, colour and threshold
// (display.h). Names and texts from other machines must only become text nodes, never HTML.
'use strict';
(function () {
  const SVG = 'http://www.w3.org/2000/svg', PERIOD_MS = 400, HISTORY_PERIOD_MS = 3000, TIMEOUT_MS = 3000;
  const find = selector => document.querySelector(selector);
  let self = '', last = null, lastChangedMs = 0, commits = [], historyLoadedMs = 0;

  function build(e, attributes, children) {
    for (const [k, v] of Object.entries(attributes)) e.setAttribute(k, v);
    e.append(...children.filter(Boolean));
    return e;
  }
  const make = (tag, attributes, ...children) => build(document.createElement(tag), attributes, children);
  const draw = (tag, attributes, ...children) => build(document.createElementNS(SVG, tag), attributes, children);
  const colour = level => level ? 's-' + level : '';
  const short = (text, most) => text.length > most ? text.slice(0, most - 1) + '…' : text;
  const count = n => n.toLocaleString('en-US');
  const two = n => String(n).padStart(2, '0');
  // Returns the browser's local time with its zone. Today's date is left out, unless `withDay` is set.
  function clock(ms, withDay) {
    const d = new Date(ms), east = -d.getTimezoneOffset(), offset = Math.abs(east);
    const zone = east === 0 ? '' : (east > 0 ? '+' : '-') + two(Math.floor(offset / 60)) + ':' + two(offset % 60);
    const day = withDay || d.toDateString() !== new Date().toDateString() ? d.getFullYear() + '-' + two(d.getMonth() + 1) + '-' + two(d.getDate()) + ' ' : '';
    return day + two(d.getHours()) + ':' + two(d.getMinutes()) + ':' + two(d.getSeconds()) + ' UTC' + zone;
  }
  function duration(us) {
    if (us < 1000) return us + ' µs';
    if (us < 1e6) return (us / 1e3).toFixed(us < 1e5 ? 1 : 0) + ' ms';
    if (us < 12e7) return (us / 1e6).toFixed(us < 1e7 ? 2 : 1) + ' s';
    return us < 72e8 ? Math.round(us / 6e7) + ' min' : (us / 36e8).toFixed(1) + ' h';
  }
  const age = seconds => seconds < 1 ? '<1 s' : seconds < 120 ? seconds + ' s' : duration(seconds * 1e6);
  const quantile = (sorted, q) => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * q))];

  // ---- updating the page without disturbing its reader ----

  // Returns whether the selection touches the node, or the characters from `start` to `end` of a text node.
  function isSelected(node, start, end) {
    const selection = getSelection();
    if (selection.isCollapsed) return false;
    const part = new Range();
    part.selectNodeContents(node);
    if (start !== undefined) {
      part.setStart(node, start);
      part.setEnd(node, end);
    }
    return Array.from({ length: selection.rangeCount }, (_, i) => selection.getRangeAt(i))
      .some(r => r.compareBoundaryPoints(Range.START_TO_END, part) >= 0 && r.compareBoundaryPoints(Range.END_TO_START, part) <= 0);
  }
  // Returns whether a change has to wait, because it would destroy what the reader is about to copy. The outdated text
  // is marked meanwhile. The headline and the notes about loading never wait.
  function holds(node, start, end) {
    if (node.parentNode.matches('#verdict, #live, .problem') || !isSelected(node, start, end)) return false;
    (node instanceof Text ? node.parentNode : node).setAttribute('data-held', '');
    return true;
  }
  function updateText(node, text) {
    const old = node.data, most = Math.min(old.length, text.length);
    if (old === text) return;
    let head = 0, tail = 0;
    while (head < most && old[head] === text[head]) head++;
    while (head + tail < most && old.at(-1 - tail) === text.at(-1 - tail)) tail++;
    if (!holds(node, head, old.length - tail)) node.replaceData(head, old.length - head - tail, text.slice(head, text.length - tail));
  }
  function updateNode(node, wanted) {
    if (node instanceof Text) return updateText(node, wanted.data);
    if (node.isEqualNode(wanted)) return;
    for (const name of node.getAttributeNames()) if (!wanted.hasAttribute(name)) node.removeAttribute(name);
    for (const { name, value } of wanted.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
    updateChildren(node, [...wanted.childNodes]);
  }
  // Changes only what differs, because replacing or moving a node drops its selection, focus and scroll position, and
  // a click on it. Nodes are paired by their tag and `data-key`, and then in order.
  function updateChildren(parent, wanted) {
    const keyOf = node => node.nodeName + ' ' + (node.dataset?.key ?? ''), unpaired = new Map();
    for (const node of parent.childNodes) unpaired.set(keyOf(node), [...unpaired.get(keyOf(node)) ?? [], node]);
    const olds = wanted.map(node => unpaired.get(keyOf(node))?.shift()), obsolete = new Set([...unpaired.values()].flat());
    for (const node of obsolete) if (node.textContent === '' || !holds(node)) node.remove();
    let next = parent.firstChild;
    wanted.forEach((node, i) => {
      while (olds[i] && obsolete.has(next)) next = next.nextSibling;
      if (olds[i] === next) next = next.nextSibling;
      else parent.insertBefore(olds[i] ?? node, next);
      if (olds[i]) updateNode(olds[i], node);
    });
  }
  // Gives an element these nodes and texts as its contents. Empty ones are left out.
  function fill(selector, ...children) {
    find(selector).removeAttribute('data-held');
    updateChildren(find(selector), [...make('div', {}, ...children).childNodes]);
  }

  // ---- the cluster as a picture ----

  const LINE = 16, ruler = document.createElement('canvas').getContext('2d');
  // Each node has a place for its text that no other one uses: from `left` to `right`, seen from its centre.
  function layOut(n, width) {
    const small = width < 430, r = small ? 27 : 34, block = 4 * LINE;
    // The links of the topmost node run downwards, so its text is beside it. On a phone, there is room only above it.
    const topText = n < 3 ? 'below' : small ? 'above' : 'beside';
    const above = topText === 'above' ? r + 3 * LINE + 10 : r * 1.5 + 2, below = r + block + 6;
    const rows = Math.floor(n / 2), height = above + below + (n < 3 ? 20 : Math.max(small ? 140 : 180, rows * (2 * r + block + 14)));
    const cx = width / 2, rx = Math.min(width / 2 - (small ? 58 : 84), 240);
    const spots = Array.from({ length: n }, (_, i) => {
      const x = n === 1 ? cx : cx + rx * Math.cos((n === 2 ? Math.PI : -Math.PI / 2) + 2 * Math.PI * i / n);
      const y = n < 3 ? above + 10 : above + (height - above - below) * Math.min(i, n - i) / rows;
      const place = i === 0 ? topText : 'below', isAlone = n === 1 || (n > 2 && (i === 0 || 2 * i === n));
      const left = place === 'beside' ? r + 16 : (isAlone || x < cx ? 2 : cx + 4) - x;
      return { x, y, r, place, left, right: (isAlone || x > cx ? width - 2 : cx - 4) - x };
    });
    return { height, spots };
  }
  // Leaves out the middle until the text fits, because the names of members mostly differ at their ends.
  function fit(whole, room, kind, size, weight) {
    const letters = [...whole];
    let text = whole;
    ruler.font = weight + ' ' + size + 'px ' + getComputedStyle(document.body).fontFamily;
    for (let kept = letters.length - 1; kept > 1 && ruler.measureText(text).width > room; kept--)
      text = letters.slice(0, Math.floor(kept / 2)).join('') + '…' + letters.slice(-Math.ceil(kept / 2)).join('');
    return { text, isCut: text !== whole, width: ruler.measureText(text).width, style: { class: kind, 'data-key': kind, 'font-size': size, 'font-weight': weight } };
  }
  function drawLabel(m, spot) {
    const room = spot.right - spot.left, words = m.caption.split(' ');
    const state = (from, to) => fit(words.slice(from, to).join(' '), room, 'state', 12.5, m.leads ? 600 : 400);
    let first = words.length;
    while (first > 1 && state(0, first).isCut) first--;
    const lines = [fit(m.id + (m.id === self ? ' •' : ''), room, 'name', 13.5, 600), state(0, first)];
    if (first < words.length) lines.push(state(first));
    // Above a node, there is room for three lines.
    if (spot.place !== 'above' || first === words.length) lines.push(fit(blockOf(m.record?.unsafe_head, 'no head known'), room, 'soft', 12, 400));
    const half = Math.max(...lines.map(line => line.width)) / 2;
    const x = spot.place === 'beside' ? spot.left : Math.max(spot.left + half, Math.min(0, spot.right - half));
    const top = { below: spot.r + 19, beside: -7, above: -spot.r - 10 - 2 * LINE }[spot.place];
    return lines.map((line, i) => draw('text', { ...line.style, x: x.toFixed(1), y: top + i * LINE, 'text-anchor': spot.place === 'beside' ? 'start' : 'middle' }, line.text));
  }
  function markOf(m) {
    if (m.forked) return '≠';
    if (m.lag && !m.is_cut_off) return '−' + short(count(m.lag), 6);
    if (m.level === 'good') return '✓';
    return m.lag === null || m.is_cut_off ? '?' : '!';
  }
  function drawMember(m, spot) {
    const look = ['node', m.level, m.leads ? m.builds ? 'leader busy' : 'leader idle' : '', m.suffrage === 0 ? '' : 'standby', m.drained ? 'drained' : ''];
    return draw('g', { 'data-key': m.id, class: look.join(' '), transform: 'translate(' + spot.x.toFixed(1) + ' ' + spot.y.toFixed(1) + ')' },
      draw('title', {}, [m.id, m.role, m.state, m.addr].join(', ')), draw('circle', { class: 'halo', r: spot.r }), draw('circle', { class: 'disc', r: spot.r }),
      draw('text', { class: 'lag', y: 5, 'text-anchor': 'middle' }, markOf(m)), ...drawLabel(m, spot));
  }
  function showPicture(members, status, display) {
    const width = Math.max(240, find('#picture .plot').clientWidth), { height, spots } = layOut(members.length, width);
    const line = (look, a, b) => draw('line', { class: look, x1: a.x, y1: a.y, x2: b.x, y2: b.y });
    const leader = members.find(m => m.leads), from = spots[members.indexOf(leader)];
    const mesh = spots.flatMap((a, i) => spots.slice(i + 1).map(b => line('mesh', a, b)));
    const links = members.flatMap((m, i) => !leader || m.leads ? [] : [
      line(m.reachable && !leader.is_cut_off ? 'link on' : 'link lost', from, spots[i]), line(m.reachable && leader.builds ? 'flow on' : 'flow', from, spots[i])]);
    fill('#picture .plot', draw('svg', { viewBox: '0 0 ' + width + ' ' + height, height: height, role: 'img' },
      draw('title', {}, last.verdict), draw('g', {}, ...mesh, ...links), ...members.map((m, i) => drawMember(m, spots[i]))));
    fill('#picture-note', display.reachable_voters + ' of ' + display.voters + ' voters reachable', ' · numbers in the circles: blocks behind', status.transferring && ' · transferring leadership');
  }

  // ---- commit latency ----

  const STEPS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000];
  function showLatency() {
    const width = Math.max(280, find('#latency .plot').clientWidth), height = width < 430 ? 210 : 320;
    const left = 54, right = width - 8, top = 12, bottom = height - 24;
    const svg = draw('svg', { viewBox: '0 0 ' + width + ' ' + height, height: height, role: 'img', 'aria-label': 'Latency of the newest commits' });
    const label = (key, x, y, anchor, text) => svg.append(draw('text', { class: 'soft', 'data-key': key, x, y, 'text-anchor': anchor }, text));
    const took = commits.map(c => c.us / 1000), most = Math.max(10, ...took), least = Math.min(2, ...took);
    const low = Math.max(0.1, STEPS.filter(s => s <= least).pop() || least * 0.9), high = STEPS.find(s => s >= most) || most;
    const y = ms => bottom - (bottom - top) * (Math.log(Math.max(low, ms)) - Math.log(low)) / (Math.log(high) - Math.log(low));
    for (const step of commits.length === 0 ? [] : STEPS.filter(s => s >= low && s <= high)) {
      svg.append(draw('line', { class: 'grid', 'data-key': step, x1: left, x2: right, y1: y(step), y2: y(step) }));
      label(step, left - 8, y(step) + 4, 'end', step < 1000 ? step + ' ms' : step / 1000 + ' s');
    }
    if (commits.length > 0) {
      const t0 = commits[0].at, t1 = Math.max(last.time_ms, commits[commits.length - 1].at, t0 + 1000);
      const x = t => left + 4 + (right - left - 8) * (t - t0) / (t1 - t0);
      let path = '';
      commits.forEach((c, i) => {
        svg.append(draw('circle', { class: c.ok ? 'dot' : 'dot failed', 'data-key': c.at, cx: x(c.at).toFixed(1), cy: y(c.us / 1000).toFixed(1), r: c.ok ? 2.4 : 4 }));
        const near = commits.slice(Math.max(0, i - 7), i + 8).map(o => o.us).sort((a, b) => a - b);
        const gap = i > 0 && c.at - commits[i - 1].at > Math.max(5000, (t1 - t0) / 20);
        path += (i === 0 || gap ? 'M' : 'L') + x(c.at).toFixed(1) + ' ' + y(quantile(near, 0.5) / 1000).toFixed(1);
      });
      svg.append(draw('path', { class: 'median', d: path }));
      label('begin', 0, height - 4, 'start', clock(t0));
      label('end', right, height - 4, 'end', clock(t1));
    } else {
      label('none', (left + right) / 2, height / 2, 'middle', 'no commits through this node yet');
    }
    fill('#latency .plot', svg);
    const leader = last.status.leader.id;
    if (leader && leader !== self) fill('#latency-note', 'commits now go through ' + short(leader, 24) + ': see its status page');
    else fill('#latency-note', commits.length ? 'newest ' + commits.length + ' commits, line: median of 15' : '');
  }

  // ---- figures and tables ----

  const blockOf = (block, none = 'unknown') => block ? count(block.number) : none;
  function tile(figure, label, level) {
    const [value, unit] = (figure || '–').split(' ');
    return make('div', { class: 'tile ' + colour(level) }, make('b', {}, value, make('small', {}, unit && ' ' + unit)), make('span', {}, label));
  }
  function showTiles(status, display) {
    // Only the leader commits. The commits that another node remembers are from a time when it led.
    const fine = commits.filter(c => c.ok && status.leader.id === self).map(c => c.us).sort((a, b) => a - b);
    const ms = us => us && (us / 1e3).toFixed(us < 1e5 ? 1 : 0) + ' ms', sinceMs = status.last_block_age_ms;
    fill('#tiles', tile(blockOf(status.unsafe_head, 'none'), 'consensus head'),
      tile(sinceMs !== null && (sinceMs < 10000 ? (sinceMs / 1000).toFixed(1) + ' s' : age(Math.floor(sinceMs / 1000))), 'since last block', display.last_block_level),
      tile(display.block_time_ms && display.block_time_ms / 1000 + ' s', 'block time'),
      tile(ms(quantile(fine, 0.5)), 'commit, p50'), tile(ms(quantile(fine, 0.99)), 'commit, p99'),
      tile(status.safe_head && age(status.safe_lag_s), 'safe head behind', display.safe_head_level),
      tile(ms(status.last_handover_us), 'time to sequence'));
  }
  // A cell is a text, or a text and its level.
  function row(name, ...cells) {
    return make('tr', { 'data-key': name }, make('th', { scope: 'row' }, name),
      ...cells.map(c => Array.isArray(c) ? make('td', { class: colour(c[1]) }, c[0]) : make('td', {}, c)));
  }
  function lagOf(m) {
    if (m.forked) return ['another branch', 'bad'];
    return m.lag ? [count(m.lag) + ' behind', 'warn'] : [m.lag === null ? '' : 'none', 'soft'];
  }
  function showTables(members, status, display) {
    fill('#members tbody', ...members.map(m => row(m.id + (m.id === self ? ' (this node)' : ''), m.role, [m.state, m.level],
      blockOf(m.record?.unsafe_head), lagOf(m), blockOf(m.record?.safe_head), m.eligibility,
      m.contact_age_ms === null ? 'never' : (m.contact_age_ms / 1000).toFixed(1) + ' s ago', [m.addr, 'soft'])));
    const known = v => v === null ? 'unknown' : v ? 'yes' : 'no', megabytes = bytes => (bytes / 1e6).toFixed(1) + ' MB';
    const kept = status.kept, l1 = members.find(m => m.id === self)?.record?.l1_endpoint;
    fill('#facts tbody', status.waits_for && row('waits for', [status.waits_for_text, 'warn']),
      row('conductor active', known(status.active)), row('healthy', known(status.healthy)),
      display.health && row('last health check', display.health),
      row('sequencer active', known(status.sequencer_active)), row('op-node\'s unsafe head', blockOf(status.node_head)),
      row('op-node\'s L1 head', blockOf(status.l1_head) + (status.l1_head ? ', ' + age(status.l1_lag_s) + ' old' : '')),
      row('commits on this node', count(status.commits) + (status.commits_failed ? ', ' + count(status.commits_failed) + ' failed' : '')),
      row('payload window', count(status.window.payloads) + ' payloads, ' + megabytes(status.window.bytes)),
      row('Raft term', count(status.term)), row('membership', 'version ' + count(status.membership_version)),
      row('retained payloads', [count(kept.blocks) + ', ' + megabytes(kept.bytes) + (kept.capped ? ', at the limit' : ''), kept.capped && 'warn']),
      status.chain && row('chain', status.chain.l2_id + ' on L1 ' + status.chain.l1_id),
      l1 && row('L1 endpoint', [l1.head ? 'at block ' + blockOf(l1.head) : display.l1_endpoint, display.l1_endpoint_level]),
      status.flashblocks && row('flashblocks', [status.flashblocks.text, display.flashblocks_level]));
    fill('#processes tbody', ...display.processes.map((p, i) => {
      const child = status.children[i];
      return row(child.name, [p.state, p.level], child.pid ? String(child.pid) : '', String(child.restarts));
    }));
  }

  // ---- notices, events and history ----

  const sentence = text => /^(op-|conductor|--)/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);
  const span = seconds => seconds < 172800 ? age(seconds) : (seconds / 86400).toFixed(1) + ' days';
  // The page has no scheme check of its own, because op-conductor starts only with an http or https base URL.
  function runbookOf(code, textWithoutLink = 'Runbook on this node: ' + last.display.runbooks + '#' + code) {
    if (!last.runbook_base_url) return textWithoutLink;
    return make('a', { href: last.runbook_base_url + '/runbooks.md#' + code, target: '_blank', rel: 'noreferrer' }, 'Runbook: ' + code);
  }
  function showOutlook(fork, ahead, next) {
    const further = ahead.filter(f => f.text !== next?.text);
    find('#ahead').hidden = further.length === 0;
    fill('#ahead div', ...further.map(f => make('p', { 'data-key': f.code, class: colour(LEVELS[f.severity]) }, sentence(f.text) + '. ', runbookOf(f.code, 'Runbook: ' + f.code))));
    find('#fork').hidden = !fork;
    if (!fork) return;
    const total = fork.ready.length + fork.not_ready.length + fork.unchecked.length;
    const list = (label, names) => names.length ? ' ' + label + ': ' + names.join(', ') + '.' : '';
    fill('#fork span', fork.name + ' at ' + clock(fork.time_s * 1000) + ', in ' + span(fork.left_s));
    fill('#fork p', fork.ready.length + ' of ' + total + ' members are ready.', list('Not ready', fork.not_ready), list('Unchecked', fork.unchecked));
  }
  function showHalt(halt, advice) {
    find('#halt').hidden = !halt;
    if (!halt) return;
    const ago = age(Math.max(0, Math.floor((last.time_ms - halt.wall_ms) / 1000)));
    fill('#halt span', 'since ' + clock(halt.wall_ms) + ', ' + ago + ' ago', halt.by && ', by ' + halt.by);
    fill('#halt .reason', halt.reason || (halt.kind === 'paused' ? 'The conductors were paused.' : 'No reason was given.'));
    fill('#halt .unposted', advice?.unposted && advice.unposted + '.');
    fill('#halt .fix', advice && sentence(advice.fix));
    fill('#halt .runbook', advice && runbookOf(advice.code));
  }
  function showNextStep(next, haltAdvice) {
    find('#next').hidden = !next || next.code === haltAdvice?.code;
    if (find('#next').hidden) return;
    fill('#next .found', next.text);
    fill('#next .fix', sentence(next.fix));
    fill('#next .runbook', runbookOf(next.code));
  }

  const timeOf = (ms, withDay) => make('time', {}, clock(ms, withDay));
  function eventItem(e, look) {
    const extra = [look.took_us && duration(look.took_us), look.times && look.times + ' times so far'].filter(Boolean).join(', ');
    const blocks = ['lost', 'found'].filter(key => e.evidence?.[key]).map(key => key + ': ' + e.evidence[key].number + ' ' + e.evidence[key].hash);
    const detail = e.kind === 'process_down' ? e.detail : blocks.join('\n');
    return make('li', { 'data-key': e.sequence, class: look.level }, timeOf(e.time_ms), ' ', make('span', {}, e.what),
      extra && ' ', extra && make('em', {}, extra), detail && make('pre', {}, detail));
  }
  function showEvents(events, looks) {
    const bySequence = new Map(events.map(e => [e.sequence, e]));
    fill('#events ol', ...looks.filter(look => bySequence.has(look.sequence)).map(look => eventItem(bySequence.get(look.sequence), look)));
  }

  // The colours of the conductor's severities, and of its verdicts on the history.
  const LEVELS = { warning: 'warn', error: 'bad', harmless: 'good', unknown: 'warn', interrupted: 'warn', blocks_lost: 'bad' };
  function historyItem(line) {
    const kind = line.kind === 'change' && line.stalls ? 'stall' : line.kind.replace('_', ' ');
    return make('li', { 'data-key': line.kind + ' ' + line.begin_ms, class: LEVELS[line.severity] ?? (kind === 'change' ? 'lead' : '') },
      timeOf(line.begin_ms, true), ' ', make('b', {}, kind), ' ', make('span', {}, line.text));
  }
  function showHistory(history) {
    const omitted = history.omitted_lines;
    fill('#history ol', ...history.lines.map(historyItem).reverse());
    fill('#history .verdict', make('span', { class: colour(LEVELS[history.verdict]) }, history.text));
    fill('#history .missing', ...history.missing.map(m => make('p', { 'data-key': m.node }, m.text)));
    fill('#history .omitted', omitted && count(omitted) + (omitted === 1 ? ' older line is' : ' older lines are') + ' not shown. To see all, run conductorctl history --since 7d');
    historyLoadedMs = Date.now();
  }
  // An old verdict says nothing about the time since.
  function showHistoryProblem(problem) {
    find('#history').classList.toggle('stale', Boolean(problem));
    find('#history .verdict').hidden = find('#history .missing').hidden = Boolean(problem);
    fill('#history .problem', problem && 'The history cannot be loaded: ' + problem + '.', problem && historyLoadedMs && ' The lines below are from ' + clock(historyLoadedMs) + '.');
  }

  // ---- polling ----

  function showHeadline(level, text) {
    fill('#verdict', text);
    find('#verdict').dataset.level = level;
    document.title = { good: '', warn: '⚠ ', bad: '✖ ' }[level] + (self && self + ' · ') + 'op-conductor';
  }
  function show() {
    const { status, display } = last, members = display.members.map((m, i) => ({ ...status.servers[i], ...m }));
    for (const part of document.querySelectorAll('main > [hidden]:not(.notice)')) part.hidden = false;
    fill('#node', self);
    fill('#version', status.version);
    showHeadline(last.level, last.verdict);
    showHalt(status.halt, display.halt);
    showNextStep(last.next_step, display.halt);
    showOutlook(status.next_fork, last.ahead, last.next_step);
    find('#batcher').hidden = !last.batcher;
    fill('#batcher p', last.batcher && sentence(last.batcher) + '.');
    showTiles(status, display);
    showPicture(members, status, display);
    showTables(members, status, display);
    showLatency();
    showEvents(last.events.events, display.events);
  }
  // Returns what is wrong with the answer, if anything.
  function showStatus(answer) {
    if (answer.time_ms !== last?.time_ms) lastChangedMs = performance.now();
    if (performance.now() - lastChangedMs > TIMEOUT_MS) return 'a cache repeats an old answer';
    commits = answer.commits.map(([, at, us, ok]) => ({ at, us, ok }));
    last = answer;
    self = answer.status.node;
    show();
  }
  // What was green a moment ago may be anything now.
  function showStatusProblem(problem) {
    find('main').classList.toggle('stale', Boolean(problem));
    find('#live').hidden = false;
    find('#live').className = problem ? '' : 'on';
    fill('#live', problem ? 'not refreshing' : !getSelection().isCollapsed && find('[data-held]') ? 'selected text is paused' : 'auto-refresh');
    if (problem) showHeadline('bad', 'This node is unreachable: ' + problem + '.' + (last ? ' The status below is from ' + clock(last.time_ms) + '.' : ''));
  }
  // Replaces the characters of shared/base/control_char.h, except tab and newline, in every text of a response.
  function sanitize(value) {
    if (typeof value === 'string') return value.replace(/(?![\t\n])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu, '\ufffd');
    if (value !== null && typeof value === 'object') for (const key of Object.keys(value)) value[key] = sanitize(value[key]);
    return value;
  }
  // Loads and shows a file. Returns why it could not, or nothing. A proxy's own answer can be JSON too, even with status
  // 200, so the conductor's is recognized by `field`.
  async function load(file, field, showAnswer) {
    // The page's own URL may have a password, and fetch refuses that. The browser sends the password by itself.
    const url = new URL(file, location.origin + location.pathname);
    let answer;
    try {
      const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
      if (!response.ok) return 'the answer has HTTP status ' + response.status;
      answer = await response.json();
    } catch (error) {
      if (error.name !== 'SyntaxError') return 'no answer has arrived';
    }
    return answer?.[field] ? showAnswer(sanitize(answer)) : 'the answer comes from a proxy or another release, so reload the page';
  }
  async function poll(file, field, periodMs, showAnswer, showProblem) {
    const problem = await load(file, field, showAnswer).catch(error => {
      reportError(error);
      return 'the page cannot show the answer, so reload it';
    });
    setTimeout(() => poll(file, field, periodMs, showAnswer, showProblem), periodMs);
    showProblem(problem);
  }
  find('.hint').hidden = true;
  poll('status.json', 'display', PERIOD_MS, showStatus, showStatusProblem);
  poll('history.json', 'lines', HISTORY_PERIOD_MS, showHistory, showHistoryProblem);
  addEventListener('resize', () => { if (last && !find('main.stale')) show(); });
})();
