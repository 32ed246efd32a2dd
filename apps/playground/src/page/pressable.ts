/** The attributes that make a shape a button. */
export function pressable(label: string, press: () => void) {
  return {
    role: 'button' as const,
    tabindex: 0,
    'aria-label': label,
    // A message in flight may be elsewhere by the end of a click.
    onPointerDown: ({ button }: PointerEvent) => button === 0 && press(),
    onKeyDown(event: KeyboardEvent) {
      if (event.key !== 'Enter' && event.key !== ' ') return
      event.preventDefault()
      press()
    },
  }
}
