// Progressive enhancement: search as you type, live form validation,
// drag-and-drop uploads, copy buttons and wide tables that scroll.
// Every page works without this script. It only fetches whole pages from this
// site, and swaps in the part that it needs.
"use strict";

(() => {
  // Long enough not to ask for every letter, short enough to seem instant.
  const TYPING_MS = 150;
  // Long enough for the next letter: what stands so long was meant.
  const MEANT_MS = 3000;

  const later = (wait, act) => {
    let timer;
    return (...given) => {
      clearTimeout(timer);
      timer = setTimeout(() => act(...given), wait);
    };
  };

  // Asks for a page; a newer question of the same place ends an older one.
  const asker = () => {
    let going;
    return async (address, options = {}) => {
      if (going) going.abort();
      going = new AbortController();
      const answer = await fetch(address, { ...options, signal: going.signal, credentials: "same-origin" });
      if (!answer.ok) throw new Error(answer.status);
      return new DOMParser().parseFromString(await answer.text(), "text/html");
    };
  };

  // Puts the part with this id in the place of the one that is shown.
  const replace = (page, id) => {
    const [fresh, shown] = [page.getElementById(id), document.getElementById(id)];
    if (!fresh || !shown) return false;
    shown.replaceWith(document.adoptNode(fresh));
    prepare(document.getElementById(id));
    return true;
  };

  // The search: results while one types.
  const search = () => {
    const form = document.querySelector("form.search");
    const found = document.getElementById("found");
    if (!form || !found) return;
    const ask = asker();
    const show = async (options) => {
      const pairs = [...new FormData(form)].filter(([, value]) => value !== "");
      const address = form.getAttribute("action") + "?" + new URLSearchParams(pairs);
      const place = document.getElementById("found");
      place.setAttribute("aria-busy", "true");
      try {
        const page = await ask(address, options);
        if (!replace(page, "found")) return;
        document.title = page.title;
        document.getElementById("told").textContent = document.querySelector(".count").textContent;
        history.replaceState(null, "", address);
        const [fresh, shown] = [page, document].map((of) => of.querySelector("a.language"));
        if (fresh && shown) shown.href = fresh.getAttribute("href");
      } catch (error) {
        // What is shown stays; the button still asks in the ordinary way.
        if (error.name === "AbortError") return;
        place.removeAttribute("aria-busy");
        console.error(error);
      }
    };
    // The node counts what is searched for in vain, and half a word is not.
    const soon = later(TYPING_MS, () => show({ headers: { "X-Typing": "1" } }));
    const meant = later(MEANT_MS, () => {
      if (document.querySelector("#found[data-in-vain]")) fetch(location.href).catch(() => {});
    });
    form.addEventListener("input", (event) => {
      if (!event.isComposing) soon();
      meant();
    });
    // Whoever presses Enter wants it now.
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      show();
    });
  };

  // Forms that are checked while they are filled in:
  // <form data-live="/where" data-live-target="#what">.
  const check = () => {
    for (const form of document.querySelectorAll("form[data-live]")) {
      const ask = asker();
      const target = document.querySelector(form.dataset.liveTarget);
      if (!target) continue;
      const soon = later(4 * TYPING_MS, async () => {
        const body = new URLSearchParams(new FormData(form));
        try {
          const page = await ask(form.dataset.live, { method: "POST", body });
          target.replaceChildren(...document.adoptNode(page.body).childNodes);
        } catch {
          // The button checks it as well.
        }
      });
      form.addEventListener("input", soon);
    }
  };

  // Files that are dropped anywhere on the page, or chosen, and how much of them is sent:
  // <form data-drop> with <p hidden><progress></progress></p>.
  const drop = () => {
    const form = document.querySelector("form[data-drop]");
    if (!form) return;
    const [input, bar] = [form.querySelector("input[type=file]"), form.querySelector("progress")];
    const send = () => {
      form.querySelector("#file-error")?.remove();
      const isTooLarge = input.files[0].size > form.dataset.bytesMax;
      input.setAttribute("aria-invalid", isTooLarge);
      if (isTooLarge) {
        const error = Object.assign(document.createElement("p"), { id: "file-error", className: "error" });
        error.setAttribute("role", "alert");
        error.textContent = `⚠ ${form.dataset.tooLarge}`;
        return input.parentElement.before(error);
      }
      const request = new XMLHttpRequest();
      request.upload.addEventListener("progress", ({ loaded, total }) => {
        // What is sent is being read, and nobody knows for how long.
        if (loaded < total) [bar.max, bar.value] = [total, loaded];
        else bar.removeAttribute("value");
      });
      request.addEventListener("load", () => {
        if (request.status < 400) return location.assign(request.responseURL);
        const page = new DOMParser().parseFromString(request.responseText, "text/html");
        document.body.replaceWith(document.adoptNode(page.body));
      });
      // The browser says what is wrong.
      request.addEventListener("error", () => form.submit());
      request.open("POST", form.action);
      request.send(new FormData(form));
      bar.parentElement.hidden = false;
    };
    const chosen = (event) => {
      if (input.files.length === 0) return;
      event.preventDefault();
      send();
    };
    form.addEventListener("submit", (event) => event.submitter?.hasAttribute("formaction") || chosen(event));
    input.addEventListener("change", chosen);
    for (const name of ["dragover", "dragleave", "drop"]) {
      addEventListener(name, (event) => {
        if (!event.dataTransfer.types.includes("Files")) return;
        event.preventDefault();
        form.classList.toggle("over", name === "dragover");
        if (name !== "drop") return;
        const one = new DataTransfer();
        one.items.add(event.dataTransfer.files[0]);
        input.files = one.files;
        form.closest("details")?.setAttribute("open", "");
        send();
      });
    }
  };

// Marks the numbers, dates and codes that an edge of a scrolling table cuts in two.
  const markCutValues = () => {
    for (const region of document.querySelectorAll(".rows")) {
      const cells = [...region.querySelectorAll("td.amount, td.brief")];
      const text = document.createRange();
      const mark = () => {
        const start = region.getBoundingClientRect().left + region.clientLeft;
        const right = start + region.clientWidth;
        // The first column of a cross-table stays in place, and covers the values that pass it.
        const left = region.querySelector(".cross tbody th")?.getBoundingClientRect().right ?? start;
        const sides = cells.map((cell) => {
          text.selectNodeContents(cell.querySelector("mark") ?? cell);
          const box = text.getBoundingClientRect();
          // A value that is wider than the region can only be read in parts.
          if (box.width > region.clientWidth) return null;
          if (box.left < right && box.right > right + 1) return "right";
          return box.left < left - 1 && box.right > left ? "left" : null;
        });
        // All cells are measured first, so that the layout is computed only once.
        cells.forEach((cell, index) => {
          if (sides[index]) cell.dataset.cut = sides[index];
          else delete cell.dataset.cut;
        });
      };
      region.addEventListener("scroll", mark, { passive: true });
      new ResizeObserver(mark).observe(region);
    }
  };

  // Greys out a column of the review as soon as it is unticked.
  const markUnticked = () => {
    const grid = document.querySelector(".grid table");
    grid?.addEventListener("change", ({ target }) => {
      if (target.type !== "checkbox") return;
      const column = target.closest("th").cellIndex;
      for (const row of grid.tBodies[0].rows) row.cells[column].classList.toggle("left-out", !target.checked);
    });
  };

// Buttons that copy: <button hidden data-copy="text">.
  const prepare = (part) => {
    if (!navigator.clipboard) return;
    for (const button of part.querySelectorAll("button[data-copy]")) {
      button.hidden = false;
      button.addEventListener("click", async () => {
        await navigator.clipboard.writeText(button.dataset.copy);
        button.textContent = button.dataset.copied;
      });
    }
  };

  // Buttons that print the page: <button hidden data-print>.
  for (const button of document.querySelectorAll("button[data-print]")) {
    button.hidden = false;
    button.addEventListener("click", () => print());
  }

  // Not every browser opens a folded section when a link leads into it.
  addEventListener("click", (event) => {
    const id = event.target.closest("a[href^='#']")?.getAttribute("href").slice(1);
    let fold = id && document.getElementById(id)?.closest("details");
    for (; fold; fold = fold.parentElement.closest("details")) fold.open = true;
  });

  // Two clicks in the grid of a sheet fill in the range between them.
  const pickRange = () => {
    const grid = document.querySelector(".sheet-grid table");
    if (!grid) return;
    const form = grid.closest("form");
    form.querySelector(".pick").hidden = false;
    const row = (cell) => cell.parentElement.cells[0].textContent;
    const name = (cell) => grid.rows[0].cells[cell.cellIndex].textContent + row(cell);
    let corner;
    grid.addEventListener("click", (event) => {
      const last = event.target.closest("td");
      if (!last) return;
      const first = corner ?? last;
      corner = corner ? null : last;
      form.elements.range.value = `${name(first)}:${name(last)}`;
      for (const cell of grid.querySelectorAll("td")) {
        const isBetween = (place) => (place(cell) - place(first)) * (place(cell) - place(last)) <= 0;
        cell.classList.toggle("picked", isBetween(row) && isBetween((other) => other.cellIndex));
      }
    });
  };

  // A tap anywhere in a row opens it, unless it selects text.
  document.querySelector(".openable tbody")?.addEventListener("click", ({ target }) => {
    if (target.closest("a, button") || !getSelection().isCollapsed) return;
    target.closest("tr").querySelector(":scope > td > button")?.click();
  });

  // A cell of a cross-table leads to the rows that its two headings lead to.
  document.querySelector(".sheet .cross tbody, .specification .cross tbody")?.addEventListener("click", ({ target }) => {
    const cell = target.closest("td.amount");
    if (!cell || !getSelection().isCollapsed) return;
    const headings = [cell.parentElement.cells[0], cell.closest("table").rows[0].cells[cell.cellIndex]];
    const [first, second] = headings.flatMap((heading) => [...heading.querySelectorAll("a")].map((link) => new URL(link.href)));
    if (!first) return;
    for (const [name, value] of second?.searchParams ?? []) {
      if (!first.searchParams.getAll(name).includes(value)) first.searchParams.append(name, value);
    }
    location.assign(first);
  });

  pickRange();
  search();
  check();
  drop();
  markUnticked();
  markCutValues();
  prepare(document);
})();
