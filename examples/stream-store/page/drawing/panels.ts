/** Opens a panel beside its button, and not in the middle of the screen, where it would hide the log. */
const MARGIN = 8;

export function placePanels(): void {
  for (const panel of document.querySelectorAll<HTMLElement>("[popover]")) {
    const button = document.querySelector(`[popovertarget=${panel.id}]:not([popovertargetaction])`);
    // The size of a closed panel is 0, so this also runs when it opens.
    new ResizeObserver(() => {
      if (button === null) return;
      const { left, bottom } = button.getBoundingClientRect();
      const { clientWidth, clientHeight } = document.documentElement;
      const within = (wanted: number, room: number): number =>
        Math.max(MARGIN, Math.min(wanted, room - MARGIN));
      panel.style.margin = "0";
      panel.style.left = `${within(left, clientWidth - panel.offsetWidth)}px`;
      panel.style.top = `${within(bottom + MARGIN, clientHeight - panel.offsetHeight)}px`;
    }).observe(panel);
  }
}
