// Polls /status.json and /history.json, and shows them. Names and texts from other machines must only become text nodes, never HTML.
'use strict';
(function () {
  const SVG = 'http://www.w3.org/2000/svg', PERIOD_MS = 400, TIMEOUT_MS = 3000, STEP_AFTER_MS = 700;
  const HISTORY_PERIOD_MS = 3000, HISTORY_LINES = 6;
  const byId = id => document.getElementById(id);
  let self = '', last = null, commits = [], heads = [], headSeen = null, blockMs = 0, eventShown = -1, troubleMs = 0, historyAskedMs = 0;

  function make(tag, attributes, ...children) {
    const e = document.createElement(tag);
    for (const [k, v] of Object.entries(attributes || {})) e.setAttribute(k, v);
    e.append(...children);
    return e;
  }
  function draw(parent, tag, attributes) {
    const e = document.createElementNS(SVG, tag);
    for (const [k, v] of Object.entries(attributes || {})) e.setAttribute(k, v);
    parent.append(e);
    return e;
  }
  const say = (e, text) => { if (e.textContent !== text) e.textContent = text; };
  const set = (e, values) => { for (const [k, v] of Object.entries(values)) e.setAttribute(k, v); };
  const short = (text, most) => text.length > most ? text.slice(0, most - 1) + '…' : text;
  const count = n => n.toLocaleString('en-US');
  const two = n => String(n).padStart(2, '0');
  function clock(ms) {
    const d = new Date(ms), time = two(d.getHours()) + ':' + two(d.getMinutes()) + ':' + two(d.getSeconds());
    const day = d.toDateString() === new Date().toDateString() ? '' : d.getFullYear() + '-' + two(d.getMonth() + 1) + '-' + two(d.getDate()) + ' ';
    return day + time;
  }
  function duration(us) {
    if (us < 1000) return us + ' µs';
    if (us < 1e6) return (us / 1e3).toFixed(us < 1e5 ? 1 : 0) + ' ms';
    if (us < 12e7) return (us / 1e6).toFixed(us < 1e7 ? 2 : 1) + ' s';
    return us < 72e8 ? Math.round(us / 6e7) + ' min' : (us / 36e8).toFixed(1) + ' h';
  }
  const age = seconds => seconds < 1 ? '<1 s' : seconds < 120 ? seconds + ' s' : duration(seconds * 1e6);
  const quantile = (sorted, q) => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * q))];

  // ---- the state of each member ----

  // A member reports its head once per health check. So its lag is measured against the highest reported head, and the
  // blocks that are built between two checks do not count.
  function bestHead(status) {
    const reported = status.servers.map(m => m.record && m.record.unsafe_head ? m.record.unsafe_head.number : 0);
    return Math.max(status.unsafe_head ? status.unsafe_head.number - 2 : 0, ...reported);
  }
  const isSilent = (reason, record) => reason === 'node_down' || Boolean(record?.fitness?.failing.includes('node_hangs'));
  function describe(member, reason, label, status, best) {
    const record = member.record, heard = member.reachable;
    const leads = status.leader.id !== '' && member.id === status.leader.id;
    const head = record && record.unsafe_head ? record.unsafe_head.number : null;
    const safe = record && record.safe_head ? record.safe_head.number : null;
    const noise = Math.max(2, blockMs > 0 ? Math.ceil(1500 / blockMs) : 0);
    const isOutdated = !heard || reason === 'unknown' || isSilent(reason, record);
    const behind = head === null || isOutdated ? null : best - head > noise ? best - head : 0;
    const waits = leads && member.id === self && status.waits_for !== null;
    const cutOff = reason === 'no_quorum' || reason === 'no_leader';
    const runs = heard && !cutOff && record !== null && record.sequencing && !waits && !status.stall_ms;
    const state = member.drained && reason !== 'drained' ? label + ', drained' : label;
    const level = !heard || cutOff ? member.replica && member.suffrage !== 0 ? 'warn' : 'bad' : !member.drained && ['ready', 'witness', 'replica'].includes(reason) && (runs || !leads) ? 'good' : 'warn';
    const role = leads ? runs ? 'leader, sequencing' : status.halt ? 'leader, halted' : waits ? 'leader, waiting' : status.stall_ms ? 'leader, stalled' : 'leader, not sequencing' : member.suffrage === 0 ? 'voter' : member.replica ? 'replica' : 'standby';
    const lag = member.forked ? 'another branch' : behind === null ? '' : behind === 0 ? 'none' : count(behind) + ' behind';
    return { member, heard, leads, head, safe, behind, reason, state, cutOff, level, runs, role, lag };
  }

  // ---- the cluster as a picture ----

  const picture = { box: byId('picture').querySelector('.plot'), key: '', nodes: new Map() };
  const LINE = 16;
  // Each node has a place for its text that no other one uses: from `left` to `right`, seen from its centre.
  function layOut(all, width) {
    const small = width < 430, r = small ? 27 : 34, n = all.length, block = 4 * LINE;
    // The links of the topmost node run downwards, so its text is beside it. On a phone, there is room only above it.
    const topText = n < 3 ? 'below' : small ? 'above' : 'beside';
    const above = topText === 'above' ? r + 3 * LINE + 10 : r * 1.5 + 2, below = r + block + 6;
    const rows = Math.floor(n / 2), height = above + below + (n < 3 ? 20 : Math.max(small ? 140 : 180, rows * (2 * r + block + 14)));
    const svg = draw(picture.box, 'svg', { viewBox: '0 0 ' + width + ' ' + height, height: height, role: 'img' });
    picture.title = draw(svg, 'title');
    const lines = draw(svg, 'g'), cx = width / 2, rx = Math.min(width / 2 - (small ? 58 : 84), 240);
    all.forEach((d, i) => {
      const x = n === 1 ? cx : cx + rx * Math.cos((n === 2 ? Math.PI : -Math.PI / 2) + 2 * Math.PI * i / n);
      const y = n < 3 ? above + 10 : above + (height - above - below) * Math.min(i, n - i) / rows;
      const place = i === 0 ? topText : 'below', isAlone = n === 1 || (n > 2 && (i === 0 || 2 * i === n));
      const left = place === 'beside' ? r + 16 : (isAlone || x < cx ? 2 : cx + 4) - x;
      const right = (isAlone || x > cx ? width - 2 : cx - 4) - x;
      const link = draw(lines, 'line', { class: 'link' }), flow = draw(lines, 'line', { class: 'flow' });
      const g = draw(svg, 'g', { class: 'node', transform: 'translate(' + x.toFixed(1) + ' ' + y.toFixed(1) + ')' });
      const tip = draw(g, 'title');
      draw(g, 'circle', { class: 'halo', r: r });
      draw(g, 'circle', { class: 'disc', r: r });
      const lag = draw(g, 'text', { class: 'lag', y: 5, 'text-anchor': 'middle' }), label = draw(g, 'g');
      picture.nodes.set(d.member.id, { x, y, g, tip, link, flow, r, lag, label, place, left, right, shown: '' });
    });
    const placed = [...picture.nodes.values()];
    placed.forEach((a, i) => placed.slice(i + 1).forEach(b => lines.prepend(draw(svg, 'line', { class: 'mesh', x1: a.x, y1: a.y, x2: b.x, y2: b.y }))));
    svg.append(...placed.map(node => node.g));
  }
  // Leaves out the middle until the text fits, because the names of members mostly differ at their ends.
  function fit(e, text, room) {
    const letters = [...text];
    e.textContent = text;
    for (let kept = letters.length - 1; kept > 1 && e.getComputedTextLength() > room; kept--)
      e.textContent = letters.slice(0, Math.floor(kept / 2)).join('') + '…' + letters.slice(-Math.ceil(kept / 2)).join('');
  }
  function showLabel(node, name, state, head) {
    const key = [name, state, head, node.g.getAttribute('class')].join('\n'), room = node.right - node.left;
    if (key === node.shown) return;
    node.shown = key;
    node.label.replaceChildren();
    const line = (kind, text) => { const e = draw(node.label, 'text', { class: kind }); fit(e, text, room); return e; };
    line('name', name);
    const words = state.split(' '), first = line('state', state);
    let count = words.length;
    while (count > 1 && first.textContent !== words.slice(0, count).join(' ')) fit(first, words.slice(0, --count).join(' '), room);
    if (count < words.length) line('state', words.slice(count).join(' '));
    // Above a node, there is room for three lines.
    if (node.place !== 'above' || count === words.length) line('soft', head);
    const texts = [...node.label.children], half = Math.max(...texts.map(e => e.getComputedTextLength())) / 2;
    const x = node.place === 'beside' ? node.left : Math.max(node.left + half, Math.min(0, node.right - half));
    const top = { below: node.r + 19, beside: -7, above: -node.r - 10 - 2 * LINE }[node.place];
    texts.forEach((e, i) => set(e, { x: x.toFixed(1), y: top + i * LINE, 'text-anchor': node.place === 'beside' ? 'start' : 'middle' }));
  }
  function markOf(d) {
    if (d.member.forked) return '≠';
    if (d.behind > 0 && !d.cutOff) return '−' + short(count(d.behind), 6);
    if (d.level === 'good') return '✓';
    return d.behind === null || d.cutOff ? '?' : '!';
  }
  function showPicture(all, status) {
    const width = Math.max(240, picture.box.clientWidth), key = width + ' ' + all.map(d => d.member.id).join('\n');
    if (key !== picture.key) {
      picture.box.replaceChildren();
      picture.nodes.clear();
      picture.key = key;
      layOut(all, width);
    }
    const leader = all.find(d => d.leads), from = leader && picture.nodes.get(leader.member.id);
    for (const d of all) {
      const node = picture.nodes.get(d.member.id);
      set(node.g, { class: ['node', d.level, d.leads ? 'leader' : '', d.leads ? d.runs ? 'busy' : 'idle' : '', d.member.suffrage === 0 ? '' : 'standby', d.member.drained ? 'drained' : ''].join(' ') });
      say(node.lag, markOf(d));
      const state = d.leads ? d.reason === 'ready' ? d.role : 'leader, ' + d.state : d.member.suffrage === 0 ? d.state : d.state + ', ' + d.role;
      showLabel(node, d.member.id + (d.member.id === self ? ' •' : ''), state, d.head === null ? 'no head known' : count(d.head));
      say(node.tip, d.member.id + ', ' + d.role + ', ' + d.state + ', ' + d.member.addr);
      const drawn = from && !d.leads;
      set(node.link, { class: 'link ' + (!drawn ? '' : d.heard && leader.heard && !leader.cutOff ? 'on' : 'lost'), visibility: drawn ? 'visible' : 'hidden' });
      set(node.flow, { class: 'flow ' + (drawn && leader.runs && d.heard ? 'on' : '') });
      if (drawn) for (const line of [node.link, node.flow]) set(line, { x1: from.x, y1: from.y, x2: node.x, y2: node.y });
    }
    say(picture.title, byId('verdict').textContent);
    const voters = all.filter(d => d.member.suffrage === 0), heard = voters.filter(d => d.heard).length;
    say(byId('picture-note'), heard + ' of ' + voters.length + ' voters reachable · numbers in the circles: blocks behind' + (status.transferring ? ' · transferring leadership' : ''));
  }

  // ---- commit latency ----

  const STEPS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000];
  function showLatency() {
    const box = byId('latency').querySelector('.plot'), width = Math.max(280, box.clientWidth), height = width < 430 ? 210 : 320;
    const left = 54, right = width - 8, top = 12, bottom = height - 24;
    const svg = document.createElementNS(SVG, 'svg');
    set(svg, { viewBox: '0 0 ' + width + ' ' + height, height: height, role: 'img', 'aria-label': 'Latency of the newest commits' });
    const took = commits.map(c => c.us / 1000), most = Math.max(10, ...took), least = Math.min(2, ...took);
    const low = Math.max(0.1, STEPS.filter(s => s <= least).pop() || least * 0.9), high = STEPS.find(s => s >= most) || most;
    const y = ms => bottom - (bottom - top) * (Math.log(Math.max(low, ms)) - Math.log(low)) / (Math.log(high) - Math.log(low));
    for (const step of commits.length === 0 ? [] : STEPS.filter(s => s >= low && s <= high)) {
      draw(svg, 'line', { class: 'grid', x1: left, x2: right, y1: y(step), y2: y(step) });
      draw(svg, 'text', { class: 'soft', x: left - 8, y: y(step) + 4, 'text-anchor': 'end' }).textContent = step < 1000 ? step + ' ms' : step / 1000 + ' s';
    }
    if (commits.length > 0) {
      const t0 = commits[0].at, t1 = Math.max(last.time_ms, commits[commits.length - 1].at, t0 + 1000);
      const x = t => left + 4 + (right - left - 8) * (t - t0) / (t1 - t0);
      let path = '';
      commits.forEach((c, i) => {
        draw(svg, 'circle', { class: c.ok ? 'dot' : 'dot failed', cx: x(c.at).toFixed(1), cy: y(c.us / 1000).toFixed(1), r: c.ok ? 2.4 : 4 });
        const near = commits.slice(Math.max(0, i - 7), i + 8).map(o => o.us).sort((a, b) => a - b);
        const gap = i > 0 && c.at - commits[i - 1].at > Math.max(5000, (t1 - t0) / 20);
        path += (i === 0 || gap ? 'M' : 'L') + x(c.at).toFixed(1) + ' ' + y(quantile(near, 0.5) / 1000).toFixed(1);
      });
      draw(svg, 'path', { class: 'median', d: path });
      draw(svg, 'text', { class: 'soft', x: left, y: height - 4 }).textContent = clock(t0);
      draw(svg, 'text', { class: 'soft', x: right, y: height - 4, 'text-anchor': 'end' }).textContent = clock(t1);
    } else {
      draw(svg, 'text', { class: 'soft', x: (left + right) / 2, y: height / 2, 'text-anchor': 'middle' }).textContent = 'no commits through this node yet';
    }
    box.replaceChildren(svg);
    const leader = last.status.leader.id;
    if (leader && leader !== self) say(byId('latency-note'), 'commits now go through ' + short(leader, 24) + ': see its status page');
    else say(byId('latency-note'), commits.length ? 'newest ' + commits.length + ' commits, line: median of 15' : '');
  }

  // ---- figures, tables, events ----

  function tile(value, unit, label, level) {
    return make('div', { class: level ? 'tile s-' + level : 'tile' }, make('b', {}, value, make('small', {}, unit)), make('span', {}, label));
  }
  function showTiles(status) {
    const head = status.unsafe_head ? status.unsafe_head.number : null;
    if (headSeen !== null && head !== null && headSeen !== head) heads.push([last.time_ms, head]);
    headSeen = head;
    heads = heads.filter(h => h[0] > last.time_ms - 30000 || h === heads[heads.length - 1]);
    const first = heads[0], newest = heads[heads.length - 1];
    const every = heads.length > 1 && newest[1] > first[1] ? (newest[0] - first[0]) / (newest[1] - first[1]) : 0;
    blockMs = every;
    // Only the leader commits. The commits that another node remembers are from a time when it led.
    const fine = commits.filter(c => c.ok && status.leader.id === self).map(c => c.us).sort((a, b) => a - b);
    const [behind, unit] = status.safe_head ? age(status.safe_lag_s).split(' ') : ['–', ''];
    const ms = us => (us / 1e3).toFixed(us < 1e5 ? 1 : 0);
    const sinceMs = status.last_block_age_ms, isLate = sinceMs > (every ? Math.max(3 * every, 3000) : 15000);
    const [since, sinceUnit] = sinceMs === null ? ['–', ''] : (sinceMs < 10000 ? (sinceMs / 1000).toFixed(1) + ' s' : age(Math.floor(sinceMs / 1000))).split(' ');
    byId('tiles').replaceChildren(
      tile(head === null ? 'none' : count(head), '', 'consensus head'),
      tile(since, ' ' + sinceUnit, 'since last block', !isLate ? '' : status.halt ? 'warn' : 'bad'),
      tile(every ? every < 995 ? String(Math.round(every)) : (every / 1000).toFixed(1) : '…', every ? every < 995 ? ' ms' : ' s' : '', 'between blocks'),
      tile(fine.length ? ms(quantile(fine, 0.5)) : '–', fine.length ? ' ms' : '', 'commit, p50'),
      tile(fine.length ? ms(quantile(fine, 0.99)) : '–', fine.length ? ' ms' : '', 'commit, p99'),
      tile(behind, ' ' + unit, 'safe head behind', status.safe_lag_s > status.safe_interval_s ? 'warn' : ''),
      tile(status.last_handover_us ? ms(status.last_handover_us) : '–', status.last_handover_us ? ' ms' : '', 'time to sequence'));
  }
  function row(name, cells) {
    const tr = make('tr', {}, make('th', { scope: 'row' }, name));
    for (const c of cells) tr.append(Array.isArray(c) ? make('td', { class: c[1] }, c[0]) : make('td', {}, c));
    return tr;
  }
  const fill = (id, rows) => byId(id).querySelector('tbody').replaceChildren(...rows);
  // These are the words of rpcd/status_reader/status_words.c for the enumerated values of the status.
  const ELIGIBILITY = { full: 'eligible', shaky: 'sequencing but not ready', doubted: 'in hold-down', maybe: 'not ready yet', tried: 'failed to commit as leader', none: 'not eligible' };
  const PROCESS_STATES = { backoff: 'waiting to restart', reaped: 'exited' };
  const L1_STATES = { none: 'not configured', silent: 'unreachable', other_chain: 'serves another chain' };
  const CHECKS = {
    unknown: 'health unknown', node_unreachable: 'op-node unreachable', unsafe_lag: 'stale unsafe head', safe_lag: 'stale safe head',
    peers: 'too few peers', supervisor_unreachable: 'op-supervisor unreachable', el_peers: 'too few execution peers',
    el_peers_error: 'execution peers unknown', boost_unreachable: 'rollup-boost unreachable', boost_partial: 'builder unhealthy',
    boost_unhealthy: 'rollup-boost unhealthy', el_gone: 'execution client down', el_lost: 'execution client lost blocks',
    wedged: 'op-node stuck on a block', node_hangs: 'op-node hangs' };
  // This does the same as health_text_shorten in shared/proto/health_text.c.
  const shorten = text => text.replace(/^sequencer is not healthy: |^.*(?=op-node hangs: )/, '');
  function fitnessOf(d) {
    const f = d.heard && d.member.record?.fitness;
    if (!f) return 'unknown';
    const failing = f.failing.map(check => CHECKS[check] || check).filter(words => words !== d.state);
    return [ELIGIBILITY[f.ability] || f.ability, f.failures ? 'gave up leadership ' + f.failures + '×' : '', f.is_behind ? 'behind' : '', ...failing].filter(Boolean).join(', ');
  }
  function showTables(all, status) {
    fill('members', all.map(d => row(d.member.id + (d.member.id === self ? ' (this node)' : ''), [d.role, [d.state, 's-' + d.level],
      d.head === null ? 'unknown' : count(d.head), [d.lag, d.member.forked ? 's-bad' : d.behind ? 's-warn' : 's-soft'],
      d.safe === null ? 'unknown' : count(d.safe), fitnessOf(d),
      d.member.contact_age_ms === null ? 'never' : (d.member.contact_age_ms / 1000).toFixed(1) + ' s ago', [d.member.addr, 's-soft']])));
    const known = v => v === null ? 'unknown' : v ? 'yes' : 'no';
    const facts = [['conductor active', known(status.active)], ['healthy', known(status.healthy)]];
    if (status.waits_for !== null) facts.unshift(['waits for', [status.waits_for_text, 's-warn']]);
    if (status.health_text) facts.push(['last health check', shorten(status.health_text)]);
    facts.push(['sequencer active', known(status.sequencer_active)], ['op-node\'s unsafe head', status.node_head ? count(status.node_head.number) : 'unknown'],
      ['op-node\'s L1 head', status.l1_head ? count(status.l1_head.number) + ', ' + age(status.l1_lag_s) + ' old' : 'unknown'],
      ['commits on this node', count(status.commits) + (status.commits_failed ? ', ' + count(status.commits_failed) + ' failed' : '')],
      ['payload window', count(status.window.payloads) + ' payloads, ' + (status.window.bytes / 1e6).toFixed(1) + ' MB'],
      ['Raft term', count(status.term)], ['membership', 'version ' + count(status.membership_version)]);
    const kept = status.kept;
    facts.push(['retained payloads', [count(kept.blocks) + ', ' + (kept.bytes / 1e6).toFixed(1) + ' MB' + (kept.capped ? ', at the limit' : ''), kept.capped ? 's-warn' : '']]);
    if (status.chain) facts.push(['chain', status.chain.l2_id + ' on L1 ' + status.chain.l1_id]);
    const own = all.find(d => d.member.id === self), l1 = own && own.member.record && own.member.record.l1_endpoint;
    if (l1) facts.push(['L1 endpoint', l1.head ? 'at block ' + count(l1.head.number) : [L1_STATES[l1.state] || l1.state, l1.state === 'none' ? '' : 's-warn']]);
    const relay = status.flashblocks;
    if (relay) facts.push(['flashblocks', [relay.text, relay.state === 'forwarding' ? 's-good' : relay.state === 'standby' ? '' : 's-bad']]);
    fill('facts', facts.map(f => row(f[0], [f[1]])));
    const stateOf = c => {
      if (c.state !== 'running') return [PROCESS_STATES[c.state] || c.state, 's-warn'];
      return c.name === 'op-node' && isSilent(status.ready_reason, own?.member.record) ? ['not responding', 's-bad'] : ['running', 's-good'];
    };
    fill('processes', status.children.map(c => row(c.name, [stateOf(c), c.pid ? String(c.pid) : '', String(c.restarts)])));
  }

  const sentence = text => /^(op-|conductor|--)/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);
  const span = seconds => seconds < 172800 ? age(seconds) : (seconds / 86400).toFixed(1) + ' days';
  // The page has no scheme check of its own, because op-conductor starts only with an http or https base URL.
  function runbookOf(finding, textWithoutLink) {
    if (!last.runbook_base_url) return textWithoutLink;
    return make('a', { href: last.runbook_base_url + '/runbooks.md#' + finding.code, target: '_blank', rel: 'noreferrer' }, 'Runbook: ' + finding.code);
  }
  // Keeps a link that has not changed. If a poll replaced it between the press and the release of a click, the click
  // would be lost, and so would the keyboard's focus.
  function showParagraphs(box, paragraphs) {
    paragraphs.forEach((p, i) => {
      const old = box.children[i];
      if (!old) box.append(p);
      else if (!old.lastChild.isEqualNode(p.lastChild) || old.className !== p.className) old.replaceWith(p);
      else say(old.firstChild, p.firstChild.textContent);
    });
    while (box.children.length > paragraphs.length) box.lastChild.remove();
  }
  function showOutlook(status, ahead, next) {
    const fork = status.next_fork, further = ahead.filter(f => f.text !== next?.text), unposted = status.sequencing_window;
    const isHeldBack = unposted?.unsafe_blocks > 0 && !unposted.expired;
    say(byId('halt').querySelector('.unposted'), isHeldBack ? 'Blocks that are not on L1 yet: ' + count(unposted.unsafe_blocks) + '. op-node replaces them with empty ones in about ' + span(unposted.left_s) + '.' : '');
    byId('ahead').hidden = further.length === 0;
    showParagraphs(byId('ahead').querySelector('div'), further.map(f => make('p', { class: f.severity === 'error' ? 's-bad' : 's-warn' }, sentence(f.text) + '. ', runbookOf(f, 'Runbook: ' + f.code))));
    byId('fork').hidden = !fork;
    if (!fork) return;
    const total = fork.ready.length + fork.not_ready.length + fork.unchecked.length;
    const list = (label, names) => names.length ? ' ' + label + ': ' + names.join(', ') + '.' : '';
    say(byId('fork').querySelector('span'), fork.name + ' at ' + clock(fork.time_s * 1000) + ', in ' + span(fork.left_s));
    say(byId('fork').querySelector('p'), fork.ready.length + ' of ' + total + ' members are ready.' + list('Not ready', fork.not_ready) + list('Unchecked', fork.unchecked));
  }
  function showNotices(halt, next) {
    byId('halt').hidden = !halt;
    if (halt) {
      const ago = age(Math.max(0, Math.floor((last.time_ms - halt.wall_ms) / 1000)));
      say(byId('halt').querySelector('span'), 'since ' + clock(halt.wall_ms) + ', ' + ago + ' ago' + (halt.by ? ', by ' + halt.by : ''));
      say(byId('halt').querySelector('p'), halt.reason || (halt.kind === 'paused' ? 'The conductors were paused.' : 'No reason was given.'));
    }
    // A handover causes a finding for a moment. That must not push the page down and up again.
    troubleMs = next ? troubleMs || last.time_ms : 0;
    byId('next').hidden = !next || (!halt && last.time_ms - troubleMs < STEP_AFTER_MS);
    if (!next) return;
    byId('next').querySelector('.found').hidden = next.check === 'halt'; // that stands just above
    say(byId('next').querySelector('.found'), next.text);
    say(byId('next').querySelector('.fix'), sentence(next.fix));
    const runbook = runbookOf(next, 'Runbook on this node: /usr/share/doc/op-conductor/runbooks.md#' + next.code);
    showParagraphs(byId('next').querySelector('.runbook'), [make('p', {}, runbook)]);
  }

  function levelOf(e) {
    if (e.kind === 'order') return e.subject === 'resume' || e.subject === 'undrain' ? 'good' : 'warn';
    if (e.kind === 'leadership') return e.code === 1 ? 'lead' : e.subject === '' ? 'warn' : '';
    if (e.kind === 'process_down') return e.code === 0 && !e.detail ? '' : 'bad';
    if (e.kind === 'health' || e.kind === 'ready') return e.code === 0 ? 'good' : 'warn';
    if (e.kind === 'sequencer_start' || e.kind === 'sequencer_adopt') return e.code === 0 ? 'good' : 'bad';
    if (e.kind === 'transfer' || e.kind === 'taken_over' || e.kind === 'operator') return e.code === 0 ? '' : 'bad';
    if (e.kind === 'sequencer_change') return 'lead';
    if (e.kind === 'hole' || e.kind === 'hole_end') return 'warn';
    if (e.kind === 'stall') return e.subject === 'ongoing' ? 'bad' : 'warn';
    if (e.kind === 'contact') return e.code === 1 ? 'good' : 'warn';
    return e.kind === 'unsafe_head' ? 'warn' : e.kind === 'started' ? 'good' : '';
  }
  function eventItem(e) {
    const item = make('li', { class: levelOf(e) }, make('time', { datetime: new Date(e.time_ms).toISOString() }, clock(e.time_ms)), make('span', {}, e.what));
    const extra = [e.duration_us && e.kind !== 'stall' && e.kind !== 'sequencer_change' ? duration(e.duration_us) : '', e.repeats > 8 ? e.repeats + ' times so far' : ''].filter(Boolean).join(', ');
    if (extra) item.append(make('em', {}, extra));
    if (e.kind === 'process_down' && e.detail) item.append(make('pre', {}, e.detail));
    const blocks = e.evidence ? ['lost', 'found'].filter(key => e.evidence[key]) : [];
    if (blocks.length) item.append(make('pre', {}, blocks.map(key => key + ': ' + e.evidence[key].number + ' ' + e.evidence[key].hash).join('\n')));
    return item;
  }
  function showEvents(events) {
    const newest = events.length ? events[events.length - 1].sequence : 0;
    if (newest === eventShown) return;
    eventShown = newest;
    // As in conductorctl events, the commit permit is left out, because it changes at every start and stop of the sequencer.
    const shown = events.filter(e => (e.kind === 'decision' ? e.subject : e.kind) !== 'permit');
    byId('events').querySelector('ol').replaceChildren(...shown.reverse().map(eventItem));
  }

  // Returns a text that is equal for the records of one incident: every member records a halt or rewind, a failover is
  // also a stall, and a hole may have a second record for its end.
  function incidentOf(e) {
    if (e.kind === 'stall' || e.kind === 'sequencer_change') return ['gap', e.node, e.head?.hash, e.duration_us].join();
    if (e.kind === 'hole' || e.kind === 'hole_end') return ['hole', e.node, e.count].join();
    return [e.kind, e.subject, e.count, e.head?.hash, e.kind === 'operator' ? e.time_ms : ''].join();
  }
  // As in conductorctl history, a stall takes its cause from the member that saw it.
  function withBestCause(e, records) {
    const isVague = stall => stall.detail === 'unknown' || stall.detail === 'leader_late';
    const seen = isVague(e) && e.head && records.find(r => r.subject === 'ongoing' && r.head?.hash === e.head.hash && !isVague(r));
    return seen ? { ...e, what: e.what.slice(0, e.what.length - e.why.length) + seen.why } : e;
  }
  function showHistory(answers) {
    const read = answers.filter(a => a.result), incidents = new Map();
    const records = read.flatMap(a => a.result.events.map(e => ({ ...e, node: a.id }))).sort((a, b) => a.time_ms - b.time_ms);
    for (const e of records.filter(e => e.kind !== 'started' && !(e.kind === 'stall' && e.subject === 'ongoing'))) {
      const earlier = incidents.get(incidentOf(e));
      if (!earlier || earlier.node === e.node) incidents.set(incidentOf(e), e);
    }
    const items = [...incidents.values()].slice(-HISTORY_LINES).reverse().map(e => withBestCause(e, records))
      .map(e => eventItem({ ...e, evidence: null, repeats: 1, what: e.what.replace(/^this node/, () => e.node) }));
    byId('history').querySelector('ol').replaceChildren(...(items.length ? items : [make('li', {}, 'Nothing is recorded.')]));
    const missing = (last ? last.status.servers : []).map(m => m.id).filter(id => !read.some(a => a.id === id));
    say(byId('history').querySelector('.missing'), missing.length ? 'The records of ' + missing.join(', ') + ' are missing.' : '');
  }

  // ---- polling ----

  function show() {
    const status = last.status, best = bestHead(status), all = status.servers.map((m, i) => describe(m, last.state_codes[i], last.states[i] || 'unknown', status, best));
    say(byId('verdict'), last.verdict);
    byId('verdict').dataset.level = last.level;
    document.title = (last.level === 'good' ? '' : last.level === 'warn' ? '⚠ ' : '✖ ') + self + ' · op-conductor';
    showNotices(status.halt, last.next_step);
    showOutlook(status, last.ahead, last.next_step);
    byId('batcher').hidden = !last.batcher;
    say(byId('batcher').querySelector('p'), last.batcher ? sentence(last.batcher) + '.' : '');
    showTiles(status);
    showPicture(all, status);
    showTables(all, status);
    showLatency();
  }
  // What was green a moment ago may be anything now.
  function showSilence() {
    say(byId('verdict'), 'This node is unreachable.' + (last ? ' The status below is from ' + clock(last.time_ms) + '.' : ''));
    byId('verdict').dataset.level = 'bad';
    document.title = '✖ ' + self + ' · op-conductor';
  }
  // Replaces the characters of shared/base/control_char.h, except tab and newline, in every text of a response.
  function sanitize(value) {
    if (typeof value === 'string') return value.replace(/(?![\t\n])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu, '\ufffd');
    if (value !== null && typeof value === 'object') for (const key of Object.keys(value)) value[key] = sanitize(value[key]);
    return value;
  }
  function load(file) {
    // The page's own URL may have a password, and fetch refuses that. The browser sends the password by itself.
    const url = new URL(file, location.origin + location.pathname);
    return fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) }).then(response => response.json()).then(sanitize).catch(() => null);
  }
  async function refreshHistory() {
    if (Math.abs(Date.now() - historyAskedMs) < HISTORY_PERIOD_MS) return;
    historyAskedMs = Date.now();
    const answers = await load('history.json');
    if (Array.isArray(answers)) showHistory(answers);
  }
  async function poll() {
    const answer = await load('status.json');
    setTimeout(poll, PERIOD_MS);
    byId('live').hidden = false;
    byId('live').className = answer === null ? '' : 'on';
    say(byId('live'), answer === null ? 'not refreshing' : 'auto-refresh');
    document.querySelector('main').classList.toggle('stale', answer === null);
    if (answer === null) return showSilence();
    last = answer;
    self = answer.status.node;
    say(byId('node'), self);
    say(byId('version'), answer.status.version);
    commits = answer.commits.map(([, at, us, ok]) => ({ at, us, ok }));
    for (const part of document.querySelectorAll('main > [hidden]:not(.notice)')) part.hidden = false;
    show();
    showEvents(answer.events.events);
    refreshHistory();
  }
  poll();
  addEventListener('resize', () => { if (last && !document.querySelector('main.stale')) show(); });
})();
