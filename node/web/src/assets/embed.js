// Runs on the page that embeds a figure, and gives each frame the height of its content.
"use strict";

(() => {
  const { origin } = new URL(document.currentScript.src);
  const frames = () => [...document.querySelectorAll("iframe")].filter((frame) => frame.src.startsWith(`${origin}/`));

  addEventListener("message", (event) => {
    const height = event.data?.delaHeight;
    if (event.origin !== origin || !Number.isFinite(height)) return;
    const frame = frames().find((one) => one.contentWindow === event.source);
    if (frame) frame.style.height = `${height}px`;
  });
  // A frame may have loaded before this script.
  for (const frame of frames()) frame.contentWindow?.postMessage("dela-measure", "*");
})();
