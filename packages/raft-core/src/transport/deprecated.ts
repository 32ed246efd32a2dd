/** Deprecated aliases, kept for backward compatibility. */
export { /** @deprecated Use `Reconnector`. */ Reconnector as Calling } from './reconnector.ts'
