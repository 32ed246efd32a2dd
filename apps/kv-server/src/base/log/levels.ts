/** etcd's levels of the log, from the lowest to the highest. */
export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'panic', 'fatal'] as const

export type LogLevel = (typeof LOG_LEVELS)[number]
