import { getScrollOffset } from 'vitepress'

/**
 * Diagrams and images load after VitePress has scrolled to a link's target, and move that target.
 * This repeats the scroll whenever the page's height changes, until the reader takes over.
 */
export function keepScrollTarget(router) {
  const observer = new ResizeObserver(scrollToTarget)
  router.onAfterRouteChange = () => observer.observe(document.body)
  for (const type of ['wheel', 'pointerdown', 'keydown'])
    addEventListener(type, () => observer.disconnect(), { capture: true, passive: true })
}

function scrollToTarget() {
  // VitePress saves this position for the Back button.
  const saved = history.state?.scrollPosition
  const target = document.getElementById(decodeURIComponent(location.hash.slice(1)))
  if (saved) scrollTo(0, saved)
  else if (target !== null) {
    const padding = Number.parseFloat(getComputedStyle(target).paddingTop)
    scrollBy(0, target.getBoundingClientRect().top + padding - getScrollOffset())
  }
}
