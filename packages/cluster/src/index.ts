/**
 * A Raft cluster that forms and heals itself, for any state machine.
 *
 * @packageDocumentation
 */
export { consoleLog, type Log, type LogEvent } from './log.ts'
export { type Member, startMember } from './member/member.ts'
export { inProcessNetwork } from './network/in-process.ts'
export type { Endpoint, Network, Port } from './network/network.ts'
export type { Secret } from './network/secret.ts'
export type { SocketOptions } from './network/sockets.ts'
export type { ClusterOptions, MemberOptions } from './options.ts'
