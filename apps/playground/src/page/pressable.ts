/** Returns the attributes that make an SVG element act as a button. */
export function pressable(label: string, press: () => void) {
  return {
    role: 'button' as const,
    tabindex: 0,
    'aria-label': label,
    // Use pointerdown, because an animated message can move away before the click completes.
    onPointerDown: ({ button }: PointerEvent) => button === 0 && press(),
    onKeyDown(event: KeyboardEvent) {
      if (event.key !== 'Enter' && event.key !== ' ') return
      event.preventDefault()
      press()
    },
  }
}
