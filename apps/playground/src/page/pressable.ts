/** Returns the attributes that make an SVG element act as a button. */
export function pressable(label: string, press: () => void) {
  return {
    role: 'button' as const,
    tabindex: 0,
    'aria-label': label,
    // Not `click`, because an animated message can move away before the click completes.
    onPointerDown: ({ button, pointerType }: PointerEvent) =>
      pointerType === 'mouse' && button === 0 && press(),
    // A finger or pen may be starting to scroll, in which case the browser sends no `pointerup`.
    onPointerUp: ({ pointerType }: PointerEvent) => pointerType !== 'mouse' && press(),
    onKeyDown(event: KeyboardEvent) {
      if (event.key !== 'Enter' && event.key !== ' ') return
      event.preventDefault()
      press()
    },
  }
}
