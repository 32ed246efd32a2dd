/** Replaces port 0 with a free port in listen and advertised URLs. */
import { isIP } from 'node:net'
import { UsageError } from '../../base/arguments/usage.ts'
import { freePorts } from '../../base/ports.ts'
import type { Settings } from '../flags/parse.ts'

type Texts = Pick<
  Settings,
  | 'name'
  | 'listen-client-urls'
  | 'listen-client-http-urls'
  | 'listen-metrics-urls'
  | 'listen-peer-urls'
  | 'advertise-client-urls'
  | 'initial-advertise-peer-urls'
  | 'initial-cluster'
>

const FORM = /^(https?:\/\/(\[[^\]]+\]|[^\s:/?#[\]@]+)):0\/?$/

/**
 * Replaces port 0 in the URLs with free ports. The ports are allocated before the server listens,
 * because the first Raft log entry contains the peer URLs. Startup fails if another process binds
 * one of the ports first.
 */
export async function withPorts<Given extends Texts>(settings: Given): Promise<Given> {
  const clients = await chosen(settings['listen-client-urls'], [])
  const http = await chosen(settings['listen-client-http-urls'], [clients])
  const metrics = await chosen(settings['listen-metrics-urls'], [clients, http])
  const peers = await chosen(settings['listen-peer-urls'], [clients, http, metrics])
  return {
    ...settings,
    'listen-client-urls': clients.text,
    'listen-client-http-urls': http.text,
    'listen-metrics-urls': metrics.text,
    'listen-peer-urls': peers.text,
    'advertise-client-urls': advertised(settings['advertise-client-urls'], clients.ports),
    'initial-advertise-peer-urls': advertised(settings['initial-advertise-peer-urls'], peers.ports),
    'initial-cluster': advertised(settings['initial-cluster'], peers.ports, `${settings.name}=`),
  }
}

interface Chosen {
  readonly text: string
  /** The allocated ports, one per host, in URL order. */
  readonly ports: readonly number[]
}

/**
 * Replaces port 0 in a list of URLs. URLs with the same host get the same port. Ports already
 * assigned to other flags (`earlier`) are not reused.
 */
async function chosen(text: string, earlier: readonly Chosen[]): Promise<Chosen> {
  const hosts = [
    ...new Set(text.split(',').flatMap((url) => FORM.exec(url.trim())?.[2] ?? [])),
  ].filter((host) => isIP(toIpAddress(host)) !== 0)
  const taken = earlier.flatMap((each) => each.ports)
  const ports: number[] = []
  for (const host of hosts) ports.push(await freePort(toIpAddress(host), [...taken, ...ports]))
  const urls = text.split(',').map((url) => {
    const [, start, host = ''] = FORM.exec(url.trim()) ?? []
    const port = ports[hosts.indexOf(host)]
    return port === undefined ? url : `${start}:${port}`
  })
  return { text: urls.join(','), ports }
}

/** Replaces port 0 in the advertised URLs with the allocated listen ports, in order. */
function advertised(text: string, ports: readonly number[], prefix = ''): string {
  let next = 0
  return text
    .split(',')
    .map((item) => {
      const [, start] = item.trim().startsWith(prefix)
        ? (FORM.exec(item.trim().slice(prefix.length)) ?? [])
        : []
      const port = ports[Math.min(next, ports.length - 1)]
      if (start === undefined || port === undefined) return item
      next += 1
      return `${prefix}${start}:${port}`
    })
    .join(',')
}

/** Finds a free port, excluding the ports already allocated to other hosts or flags. */
async function freePort(host: string, taken: readonly number[]): Promise<number> {
  const candidates = await freePorts(taken.length + 1, host).catch((error: unknown) => {
    throw new UsageError(`no free port on ${host}: ${String(error)}`)
  })
  return candidates.find((port) => !taken.includes(port)) as number
}

function toIpAddress(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host.replaceAll(/[[\]]/g, '')
}
