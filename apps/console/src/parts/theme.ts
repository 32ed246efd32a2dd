/** The colour theme. Follows the system preference unless the user overrides it. */
import { effect, signal } from '@preact/signals'

const STORED = 'coracle.theme'
const prefersDark = matchMedia('(prefers-color-scheme: dark)')
const current = (): string =>
  localStorage.getItem(STORED) ?? (prefersDark.matches ? 'dark' : 'light')

export const theme = signal(current())

prefersDark.addEventListener('change', () => (theme.value = current()))
effect(() => document.documentElement.setAttribute('data-theme', theme.value))

export function toggleTheme(): void {
  theme.value = theme.value === 'dark' ? 'light' : 'dark'
  localStorage.setItem(STORED, theme.value)
}
