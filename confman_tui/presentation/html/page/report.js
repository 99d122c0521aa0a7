"use strict";
// Hover and zoom for the pictures of a report, and the switch between light and dark. The pictures are complete without
// it. Texts are set as texts: nothing of a run becomes markup here.
(() => {
  const all = (root, what) => [...root.querySelectorAll(what)];
  const STEPS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 21600, 43200, 86400];
  const SVG = "http://www.w3.org/2000/svg";
  const svg = (name, attributes, text) => {
    const made = document.createElementNS(SVG, name);
    for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
    if (text !== undefined) made.textContent = text;
    return made;
  };
  const clock = (seconds) => {
    if (seconds < 60) return `${Number(seconds.toFixed(2))} s`;
    const whole = Math.round(seconds), two = (n) => String(n).padStart(2, "0");
    const hours = Math.floor(whole / 3600), minutes = Math.floor(whole / 60) % 60;
    return hours ? `${hours}:${two(minutes)}:${two(whole % 60)}` : `${minutes}:${two(whole % 60)}`;
  };
  const figure = (value) => {
    if (value === null || value === undefined) return "–";
    const size = Math.abs(value);
    return value.toLocaleString("en", { maximumFractionDigits: size < 10 ? 2 : size < 100 ? 1 : 0 });
  };

  // light and dark: as the system says, until somebody chooses
  const theme = document.getElementById("theme");
  const dark = () => {
    const chosen = document.documentElement.dataset.theme;
    return chosen ? chosen === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  };
  const name = () => { theme.textContent = dark() ? "light" : "dark"; };
  theme.hidden = false;
  theme.addEventListener("click", () => { document.documentElement.dataset.theme = dark() ? "light" : "dark"; name(); });
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", name);
  name();

  // the box beside the pointer
  const tip = document.getElementById("tip");
  const hide = () => { tip.hidden = true; };
  const show = (lines, x, y) => {
    tip.replaceChildren(...lines.map(([left, right], index) => {
      const line = document.createElement("div"), word = document.createElement("span"), value = document.createElement("b");
      word.textContent = left;
      value.textContent = right ?? "";
      if (!index) line.className = "first";
      line.append(word, value);
      return line;
    }));
    tip.hidden = false;
    const box = tip.getBoundingClientRect();
    tip.style.left = `${x + 18 + box.width > innerWidth ? Math.max(4, x - 14 - box.width) : x + 18}px`;
    tip.style.top = `${Math.max(4, Math.min(y + 14, innerHeight - box.height - 6))}px`;
  };
  const words = new WeakMap();
  for (const title of all(document, "svg title")) {
    const held = title.parentNode;
    words.set(held, title.textContent);
    held.setAttribute("aria-label", title.textContent);
    title.remove();
  }
  document.addEventListener("pointermove", (event) => {
    if (event.target.closest?.("svg.time")) return;
    const text = words.get(event.target);
    if (text === undefined) hide(); else show([[text]], event.clientX, event.clientY);
  });

  all(document, ".time-group").forEach(timeGroup);

  // Zooming stretches a plot sideways. Returns a function that narrows the group's textures and markers by as much.
  function shapeKeeper(group, number) {
    const textures = new Map();
    for (const area of all(group, '.plot [fill^="url"]')) {
      const id = area.getAttribute("fill").match(/#([\w-]+)/)[1];
      if (!textures.has(id)) {
        const shared = document.getElementById(id), own = shared.cloneNode(true);
        own.id = `${id}-of-${number}`;
        shared.after(own);
        textures.set(id, own);
      }
      area.setAttribute("fill", `url(#${textures.get(id).id})`);
    }
    const markers = all(group, ".plot .markers").map((path) => [path, path.getAttribute("d")]);
    return (share) => {
      for (const texture of textures.values()) texture.setAttribute("patternTransform", `scale(${share} 1)`);
      for (const [path, d] of markers) path.setAttribute("d", d.replace(/([ml])(-?[\d.]+)/g, (_, step, x) => step + x * share));
    };
  }

  function timeGroup(group, number) {
    const narrowShapes = shapeKeeper(group, number);
    const data = JSON.parse(group.querySelector("script").textContent);
    const left = Number(group.dataset.left), width = Number(group.dataset.width);
    const graphs = all(group, "svg.time").map((root) => ({
      root, plot: root.querySelector(".plot"), ticks: root.querySelector(".ticks"), cross: root.querySelector(".cross"),
      height: root.querySelector(".plot").viewBox.baseVal.height, texts: all(root, "[data-end]"),
      flags: all(root, ".flag"), flagRows: [...new Set(all(root, ".flag").map((flag) => flag.getAttribute("y")))],
    }));
    const tools = group.querySelector(".tools"), label = tools.querySelector(".window");
    const least = Math.min(data.length, 2);
    let from = 0, to = data.length, begun = null, brush = null;
    const place = (at) => left + ((at - from) / (to - from)) * width;

    const look = (start, end) => {
      const span = Math.min(Math.max(end - start, least), data.length);
      from = Math.min(Math.max(start, 0), data.length - span);
      to = from + span;
      draw();
    };
    const draw = () => {
      narrowShapes((to - from) / data.length);
      for (const graph of graphs) {
        const start = (from / data.length) * width, span = ((to - from) / data.length) * width;
        graph.plot.setAttribute("viewBox", `${start} 0 ${span} ${graph.height}`);
        for (const text of graph.texts) moveText(text);
        moveFlags(graph);
        drawTicks(graph.ticks);
        graph.cross.setAttribute("x1", -9);
        graph.cross.setAttribute("x2", -9);
      }
      label.textContent = `${clock(from)} to ${clock(to)}`;
    };
    const moveText = (text) => {
      const at = Number(text.dataset.t), end = Number(text.dataset.end);
      const begin = Math.max(at, from), inside = end >= from && at <= to;
      const room = place(Math.min(end, to)) - place(begin);
      text.setAttribute("x", place(begin) + 5);
      text.setAttribute("visibility", inside && room >= text.textContent.length * 7 + 8 ? "visible" : "hidden");
    };
    // Each label takes the first row in which it covers no other. Near the right edge it ends at its moment.
    const moveFlags = ({ flags, flagRows }) => {
      const ends = flagRows.map(() => -Infinity);
      for (const flag of flags) {
        const at = Math.min(Math.max(Number(flag.dataset.t), 0), data.length);
        const length = (flag.getComputedTextLength() || flag.textContent.length * 6.6) + 10;
        const turned = place(at) + length > left + width + 36, start = place(at) - (turned ? length : 0);
        const row = at >= from && at <= to ? ends.findIndex((end) => end <= start) : -1;
        flag.setAttribute("visibility", row < 0 ? "hidden" : "visible");
        if (row < 0) continue;
        ends[row] = start + length;
        flag.setAttribute("text-anchor", turned ? "end" : "start");
        flag.setAttribute("x", place(at) + (turned ? -3 : 3));
        flag.setAttribute("y", flagRows[row]);
      }
    };
    const drawTicks = (ticks) => {
      const y = Number(ticks.dataset.y), step = STEPS.find((one) => (to - from) / one <= 10) ?? 86400;
      const made = [];
      for (let index = Math.ceil(from / step - 1e-9); index * step <= to + 1e-9; index++) {
        const x = place(index * step);
        made.push(svg("line", { class: "tick", x1: x, x2: x, y1: y, y2: y + 4 }));
        made.push(svg("text", { x, y: y + 17, "text-anchor": x > left + width - 14 ? "end" : "middle" }, clock(index * step)));
      }
      ticks.replaceChildren(...made);
    };

    const inPicture = (root, event) => new DOMPoint(event.clientX, event.clientY).matrixTransform(root.getScreenCTM().inverse()).x;
    const momentOf = (x) => from + (Math.min(Math.max(x - left, 0), width) / width) * (to - from);
    const rowAt = (at) => {
      let low = 0, high = data.t.length - 1;
      while (low < high) { const middle = (low + high + 1) >> 1; if (data.t[middle] <= at) low = middle; else high = middle - 1; }
      return low;
    };
    const hover = (event) => {
      // a watch has no seconds, only lanes
      if (!data.t.length) return words.has(event.target) ? show([[words.get(event.target)]], event.clientX, event.clientY) : hide();
      const at = momentOf(inPicture(event.currentTarget, event)), row = rowAt(at), x = place(data.t[row] + data.s[row] / 2);
      for (const graph of graphs) { graph.cross.setAttribute("x1", x); graph.cross.setAttribute("x2", x); }
      const held = words.get(event.target);
      const lines = [[clock(Math.round(data.t[row] * 10) / 10), data.clock[row]], ...(held ? [[held]] : [])];
      lines.push(["requests/s", figure(data.ok[row] / data.s[row])]);
      if (data.failed[row]) lines.push(["failed", data.failed[row]]);
      for (const one of ["p50", "p95", "p99", "max"]) if (data[one][row] !== null) lines.push([one === "max" ? "slowest" : one, `${figure(data[one][row])} ms`]);
      lines.push(["leader", data.leaders[data.leader[row]] ?? "none known"]);
      if (data.term[row] !== null) lines.push(["term", String(data.term[row])]);
      for (const mark of data.marks[row] ?? []) lines.push([mark]);
      show(lines, event.clientX, event.clientY);
    };
    for (const { root, height } of graphs) {
      root.addEventListener("pointermove", (event) => {
        hover(event);
        if (begun === null || brush === null) return;
        const x = Math.min(Math.max(inPicture(root, event), left), left + width);
        brush.setAttribute("x", Math.min(begun, x));
        brush.setAttribute("width", Math.abs(x - begun));
      });
      root.addEventListener("pointerleave", () => { if (begun === null) hide(); });
      root.addEventListener("pointerdown", (event) => {
        if (event.button !== 0) return;
        begun = Math.min(Math.max(inPicture(root, event), left), left + width);
        brush = svg("rect", { class: "brush", x: begun, y: 8, width: 0, height });
        root.append(brush);
        root.setPointerCapture(event.pointerId);
      });
      const end = (event, zoom) => {
        if (begun === null) return;
        const start = begun, x = Math.min(Math.max(inPicture(root, event), left), left + width);
        brush.remove();
        begun = brush = null;
        if (zoom && Math.abs(x - start) > 6) look(momentOf(Math.min(start, x)), momentOf(Math.max(start, x)));
      };
      root.addEventListener("pointerup", (event) => end(event, true));
      root.addEventListener("pointercancel", (event) => end(event, false));
      root.addEventListener("dblclick", () => look(0, data.length));
    }

    const moves = {
      in: () => look(from + (to - from) / 4, to - (to - from) / 4),
      out: () => look(from - (to - from) / 2, to + (to - from) / 2),
      left: () => look(from - (to - from) / 4, to - (to - from) / 4),
      right: () => look(from + (to - from) / 4, to + (to - from) / 4),
      all: () => look(0, data.length),
    };
    for (const button of all(tools, "[data-zoom]")) button.addEventListener("click", moves[button.dataset.zoom]);
    const keys = { "+": "in", "=": "in", "-": "out", ArrowLeft: "left", ArrowRight: "right", 0: "all", Escape: "all" };
    group.addEventListener("keydown", (event) => {
      if (event.ctrlKey || event.metaKey || event.altKey || !(event.key in keys)) return;
      moves[keys[event.key]]();
      event.preventDefault();
    });
    tools.hidden = false;
    draw();
  }
})();
