/** Replaces port 0 in URLs by a free port, in the listen URLs and in the advertised ones. */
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
 * Returns the settings with free ports. They are chosen before the member listens, because the first log
 * entry has the peer URLs. If another process binds the port first, the start fails: the port is in use.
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
  /** One for each host with port 0, in the order of the URLs. */
  readonly ports: readonly number[]
}

/** `http` and `https` URLs of the same host get the same port, which no `earlier` flag has. */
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

/** Replaces the n-th port 0 by the n-th chosen port. */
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

/** A free port that is not in `taken`: it may be chosen for another host or flag already. */
async function freePort(host: string, taken: readonly number[]): Promise<number> {
  const candidates = await freePorts(taken.length + 1, host).catch((error: unknown) => {
    throw new UsageError(`no free port on ${host}: ${String(error)}`)
  })
  return candidates.find((port) => !taken.includes(port)) as number
}

function toIpAddress(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host.replaceAll(/[[\]]/g, '')
}
