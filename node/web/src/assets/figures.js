
// Progressive enhancement of figures: the values of a point, maps that can be dragged and pinched,
// and a search in long lists of lines.
(() => {
  const addReadout = (parent) =>
    parent.appendChild(Object.assign(document.createElement("output"), { className: "readout" }));

  // Shows the row of a chart's table that is nearest to the pointer, or chosen with the arrow keys.
  for (const numbers of document.querySelectorAll("[data-places]")) {
    let figure = numbers;
    while (!figure.matches("figure")) figure = figure.previousElementSibling;
    const drawing = figure.querySelector(".plot .drawing");
    const places = numbers.dataset.places.split(" ").map((place) => place / 1000);
    const [head, ...rows] = [...numbers.querySelectorAll("tr")].map((row) => [...row.cells].map((cell) => cell.textContent));
    const readout = addReadout(drawing.parentElement);
    const rule = drawing.appendChild(document.createElementNS(drawing.namespaceURI, "path"));
    const { width, height } = drawing.viewBox.baseVal;
    let current = 0;
    const show = (index) => {
      current = Math.max(0, Math.min(index, rows.length - 1));
      readout.value = rows[current].map((text, at) => (at ? `${head[at]}: ${text}` : text)).join("\n");
      readout.classList.toggle("right", places[current] < 0.5);
      rule.setAttribute("d", `M${places[current] * width} 0v${height}`);
    };
    const hide = () => {
      readout.value = "";
      rule.removeAttribute("d");
    };
    const point = ({ clientX }) => {
      const box = drawing.getBoundingClientRect();
      const distances = places.map((place) => Math.abs(box.left + place * box.width - clientX));
      show(distances.indexOf(Math.min(...distances)));
    };
    rule.classList.add("ground");
    drawing.tabIndex = 0;
    drawing.querySelector("desc").append(` ${numbers.dataset.hint}`);
    drawing.addEventListener("pointerdown", point);
    drawing.addEventListener("pointermove", point);
    drawing.addEventListener("pointerleave", ({ pointerType }) => pointerType === "mouse" && hide());
    drawing.addEventListener("focus", () => show(current));
    drawing.addEventListener("blur", hide);
    drawing.addEventListener("keydown", (event) => {
      if (event.key === "Escape") hide();
      // The latest row is the first.
      const step = { ArrowLeft: 1, ArrowRight: -1, Home: Infinity, End: -Infinity }[event.key];
      if (!step || event.altKey) return;
      event.preventDefault();
      show(current + step);
    });
  }

  // Returns the URL of a map's view after it was scaled, and moved by parts of its width.
  const movedView = (link, x, y, scale) => {
    const address = new URL(link, location);
    const [zoom, latitude, longitude] = address.searchParams.get("_map").split(",").map(Number);
    const clamp = (value, least, most) => Math.max(least, Math.min(value, most));
    const degree = Math.PI / 180;
    // A map is 350 units wide, and the world 256 at zoom level 0.
    const angle = (2 * Math.PI * 350) / (256 * 2 ** zoom * scale);
    const north = Math.atan(Math.sinh(Math.asinh(Math.tan(latitude * degree)) + y * angle)) / degree;
    const east = clamp(longitude - (x * angle) / degree, -180, 180);
    address.searchParams.set("_map", [clamp(zoom + Math.log2(scale), 0, 21).toFixed(1), north.toFixed(6), east.toFixed(6)]);
    return address;
  };

  const load = async (address) => {
    const page = new DOMParser().parseFromString(await (await fetch(address)).text(), "text/html");
    document.getElementById("map").replaceWith(document.adoptNode(page.getElementById("map")));
    const quote = page.getElementById("quote");
    if (quote) document.getElementById("quote")?.replaceWith(quote);
    if (address.pathname === location.pathname) history.replaceState(null, "", address);
    makeMovable();
  };

  // The drawing follows the fingers, and the server draws the new view when they are lifted.
  const makeMovable = () => {
    const box = document.querySelector(".map-box[data-view]");
    if (!box) return;
    const [map, readout, pointers] = [box.firstElementChild, addReadout(box), new Map()];
    let [x, y, scale, isMoved, isLoading] = [0, 0, 1, false, false];
    const grip = () => {
      const [one, other = one] = pointers.values();
      const { left, top, width, height } = box.getBoundingClientRect();
      const span = Math.hypot(one.x - other.x, one.y - other.y) || 1;
      return { x: (one.x + other.x - width) / 2 - left, y: (one.y + other.y - height) / 2 - top, span };
    };
    const release = ({ pointerId }) => {
      if (!pointers.delete(pointerId) || pointers.size > 0 || !isMoved) return;
      isLoading = true;
      const address = movedView(box.dataset.view, x / map.clientWidth, y / map.clientWidth, scale);
      load(address).catch(() => location.assign(address));
    };
    box.classList.add("movable");
    box.addEventListener("pointerover", ({ target }) => (readout.value = target.closest(".regions path")?.textContent ?? ""));
    box.addEventListener("pointerdown", (event) => isLoading || event.button || pointers.set(event.pointerId, event));
    box.addEventListener("pointermove", (event) => {
      const last = pointers.get(event.pointerId);
      // A tap on a marker may move a little.
      if (!last || (!isMoved && Math.hypot(event.x - last.x, event.y - last.y) < 6)) return;
      isMoved = true;
      box.setPointerCapture(event.pointerId);
      const from = grip();
      pointers.set(event.pointerId, event);
      const to = grip();
      const factor = to.span / from.span;
      [x, y, scale] = [to.x + (x - from.x) * factor, to.y + (y - from.y) * factor, scale * factor];
      map.style.transform = `translate(${x}px, ${y}px) scale(${scale})`;
    });
    for (const name of ["pointerup", "pointercancel", "pointerleave"]) box.addEventListener(name, release);
    box.addEventListener("click", (event) => isMoved && event.preventDefault());
    // An area leads to its rows. A finger's first tap only shows the value.
    let tapped;
    box.addEventListener("click", ({ target, pointerType }) => {
      const title = target.closest(".regions path")?.textContent;
      if (isMoved || !title || !box.dataset.rows) return;
      if (pointerType === "touch" && tapped !== title) {
        tapped = title;
        return;
      }
      const address = new URL(box.dataset.rows, location);
      address.searchParams.append(box.dataset.column, title.slice(0, title.lastIndexOf(": ")));
      location.assign(address);
    });
    // A tap on the name of a place opens its card.
    box.addEventListener("click", ({ target, x, y }) => {
      if (isMoved || target.closest("a")) return;
      const label = [...box.querySelectorAll(".labels .name")].find((one) => {
        const { left, right, top, bottom } = one.getBoundingClientRect();
        return x >= left && x <= right && y >= top - 4 && y <= bottom + 4;
      });
      if (!label) return;
      const distance = (link) => {
        const { left, top } = link.getBoundingClientRect();
        return Math.hypot(left - x, top - y);
      };
      const name = label.textContent.replace(/…$/, "");
      const named = [...box.querySelectorAll(".markers a")].filter((link) => link.ariaLabel.startsWith(name));
      const [nearest] = named.sort((one, other) => distance(one) - distance(other));
      if (nearest) location.assign(nearest.getAttribute("href"));
    });
    box.addEventListener("dragstart", (event) => event.preventDefault());
  };
  makeMovable();

  // An embed tells the page around it how high it is. The height is no secret.
  if (document.body.matches(".embed") && parent !== window) {
    const tell = () => parent.postMessage({ delaHeight: Math.ceil(document.querySelector("main").getBoundingClientRect().height) }, "*");
    new ResizeObserver(tell).observe(document.querySelector("main"));
    addEventListener("message", ({ data }) => data === "dela-measure" && tell());
  }

  for (const list of document.querySelectorAll("fieldset[data-find]")) {
    const labels = list.querySelectorAll("label");
    if (labels.length <= 12) continue;
    const { find } = list.dataset;
    const field = Object.assign(document.createElement("input"), { type: "search", placeholder: find, ariaLabel: find });
    list.firstElementChild.after(field);
    field.addEventListener("input", () => {
      const typed = field.value.trim().toLowerCase();
      for (const label of labels) label.hidden = !label.textContent.toLowerCase().includes(typed);
    });
  }
})();
