/** etcd's log levels, in order of increasing severity. */
export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'panic', 'fatal'] as const

export type LogLevel = (typeof LOG_LEVELS)[number]
