/**
 * Records each peer's latest response until this member has bootstrapped or joined a cluster.
 *
 * A peer that stops responding may still have its data, so only a newer response replaces its
 * record. Reports of existing clusters are also saved to a file, because supervisors restart a
 * waiting member. Deleting that file is the operator's confirmation that those clusters are gone.
 */
import { join } from 'node:path'
import { explain } from '../../base/log/explain.ts'
import type { ServerConfig } from '../config/config.ts'
import { decodeChecksummed, encodeChecksummed } from '../data-dir/checksummed-json.ts'
import { DirectoryError, reportFailure } from '../data-dir/identity.ts'
import { joinPeerUrls, splitPeerUrls } from './addresses.ts'
import type { StartupContext } from './context.ts'
import type { ViewTimeouts } from './peer-client.ts'
import { type ClusterView, isEstablished } from './protocol.ts'

/** A dotfile, so that restores and older releases still regard the directory as empty. */
const FILE = '.peers.json'

/** The same timeout as in etcd. */
export const PATIENT: ViewTimeouts = { timeoutMs: 10_000 }
/** Gives up early on a host that drops packets, because it may not be running yet. */
export const IMPATIENT: ViewTimeouts = { ...PATIENT, handshakeTimeoutMs: 1_000 }

export interface PeerView {
  readonly address: string
  readonly view: ClusterView
  /** Whether the peer responded to the last query. */
  readonly isCurrent: boolean
}

interface Saved {
  readonly views: readonly (readonly [address: string, view: ClusterView])[]
}

export class PeerViews {
  readonly #config: ServerConfig
  readonly #context: StartupContext
  readonly #path: string
  readonly #views = new Map<string, PeerView>()
  /** The reason for each address whose last query failed. */
  readonly #failures = new Map<string, string>()
  /** The file's contents once all pending writes finish, or null if there is no file. */
  #saved: string | null = null
  #saving: Promise<void> = Promise.resolve()
  #isDiscarded = false

  /** Loads the saved views of the peers at `addresses`, and of this member's own cluster. */
  constructor(
    config: ServerConfig,
    context: StartupContext,
    addresses: readonly string[] = listOthers(config),
  ) {
    this.#config = config
    this.#context = context
    this.#path = join(config.dataDir, FILE)
    if (!context.files.exists(this.#path)) return
    const bytes = context.files.read(this.#path)
    const views = decodeChecksummed<Saved>(bytes, ['views'])?.views
    if (views === undefined)
      throw new DirectoryError(`${this.#path} is corrupted: start all other members, and delete it`)
    this.#saved = new TextDecoder().decode(bytes)
    for (const [address, view] of views)
      if (addresses.includes(address) || view.clusterId === config.clusterId.toString(16))
        this.#views.set(address, { address, view, isCurrent: false })
  }

  get latest(): readonly PeerView[] {
    return [...this.#views.values()]
  }

  /** The reasons why peers did not respond to their last query. */
  get failures(): readonly string[] {
    return [...this.#failures.values()].sort()
  }

  /** Queries every other initial member, because a single member's response may be stale. */
  async refresh(timeouts: ViewTimeouts): Promise<void> {
    const addresses = new Set([...listOthers(this.#config), ...this.#views.keys()])
    await Promise.all([...addresses].map((address) => this.query(address, timeouts)))
  }

  /** Queries a peer and records the outcome. Returns null if the peer does not respond. */
  async query(address: string, timeouts: ViewTimeouts): Promise<ClusterView | null> {
    const view = await this.#context.peerClient
      .fetchView(splitPeerUrls(address), timeouts)
      .catch((error: unknown) => {
        this.#failures.set(address, explain(error))
        return null
      })
    if (view !== null) this.#failures.delete(address)
    const latest = view ?? this.#views.get(address)?.view
    if (latest !== undefined)
      this.#views.set(address, { address, view: latest, isCurrent: view !== null })
    await this.#save()
    return view
  }

  /** Returns advice to append to a message about these peers, if any of them is unresponsive. */
  howToConfirm(peers: readonly PeerView[]): string {
    const addresses = peers.filter(({ isCurrent }) => !isCurrent).map(({ address }) => address)
    if (addresses.length === 0) return ''
    const flags = this.#config.autoJoin ? '. To bootstrap without them, also omit --auto-join' : ''
    return `. This is based on earlier responses from ${addresses.join(' and ')}. If that data is permanently gone or no longer wanted, stop this member, delete ${this.#path}, and start it again${flags}`
  }

  /** Deletes the file. Call this once the member belongs to a cluster. */
  discard(): Promise<void> {
    this.#isDiscarded = true
    return this.#save()
  }

  #save(): Promise<void> {
    const views = this.latest
      .filter(({ view }) => !this.#isDiscarded && isEstablished(view))
      .map(({ address, view }) => [address, view] as const)
    const text = views.length === 0 ? null : encodeChecksummed<Saved>({ views }, ['views'])
    if (text === this.#saved) return this.#saving
    this.#saved = text
    const { files } = this.#context
    const write = (): Promise<void> =>
      text === null ? files.remove(this.#path) : files.replace(this.#path, text)
    return (this.#saving = this.#saving.then(() => reportFailure(this.#config.dataDir, write)))
  }
}

function listOthers({ initialMembers, member }: ServerConfig): readonly string[] {
  return initialMembers
    .filter(({ id }) => id !== member.id)
    .map(({ peerUrls }) => joinPeerUrls(peerUrls))
}
