/** A fake scheduler and kubelet that runs pods as local processes and reports their readiness. */
import { mkdtempSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Child, describeExit, type Exit } from '@coracle/tooling-processes'
import type { ControlPlane } from './control-plane.ts'
import { addressOf, type Pod, prepareProcess } from './pod.ts'

const SYNC_MS = 500
const RESTART_DELAY_MS = 10_000

interface Worker {
  readonly name: string
  child?: Child
  exit?: Exit | undefined
  isInitialized?: boolean
  isTerminating?: boolean
  syncing?: Promise<void> | undefined
  restartAtMs: number
  failedProbes: number
  reported?: string
}

export class Kubelet implements AsyncDisposable {
  /** The names of pods to kill and keep stopped. */
  readonly down: Set<string> = new Set()
  readonly #directory = mkdtempSync(join(tmpdir(), 'coracle-kubelet-'))
  readonly #workers = new Map<string, Worker>()
  readonly #api: ControlPlane
  readonly #programOf: (image: string) => string
  readonly #running: Promise<void>
  #isDisposed = false

  constructor(api: ControlPlane, programOf: (image: string) => string) {
    this.#api = api
    this.#programOf = programOf
    this.#running = this.#run()
  }

  /** Returns the tail of each pod's latest log. */
  logs(): string {
    const latest = new Map([...this.#workers.values()].map(({ name, child }) => [name, child]))
    return [...latest].map(([name, child]) => `--- ${name}\n${child?.output ?? ''}`).join('\n')
  }

  /** Returns the tail of the log of the latest pod with this name. */
  logOf(pod: string): string {
    return [...this.#workers.values()].findLast(({ name }) => name === pod)?.child?.output ?? ''
  }

  /** Writes a file into the volume of a PersistentVolumeClaim. */
  async upload(claim: string, file: string, content: Uint8Array): Promise<void> {
    const { metadata } = await this.#api.call<Pick<Pod, 'metadata'>>(
      `persistentvolumeclaims/${claim}`,
    )
    await mkdir(join(this.#directory, metadata.uid), { recursive: true })
    await writeFile(join(this.#directory, metadata.uid, file), content)
  }

  async #run(): Promise<void> {
    while (!this.#isDisposed) {
      for (const pod of (await this.#api.call<{ items: Pod[] }>('pods')).items) {
        const { uid, name } = pod.metadata
        const worker = this.#workers.get(uid) ?? { name, restartAtMs: 0, failedProbes: Infinity }
        this.#workers.set(uid, worker)
        worker.syncing ??= this.#sync(pod, worker)
          .catch((error: unknown) => console.log(`  ${name} will be retried: ${String(error)}`))
          .finally(() => (worker.syncing = undefined))
      }
      await sleep(SYNC_MS)
    }
  }

  async #sync(pod: Pod, worker: Worker): Promise<void> {
    const { name, uid, deletionTimestamp } = pod.metadata
    const running = worker.exit === undefined ? worker.child : undefined
    if (deletionTimestamp !== undefined) {
      if (!worker.isTerminating) running?.kill('SIGTERM')
      worker.isTerminating = true
      if (Date.now() > Date.parse(deletionTimestamp)) running?.kill('SIGKILL')
      const options = { gracePeriodSeconds: 0, preconditions: { uid } }
      if (running === undefined) await this.#api.call(`pods/${name}`, 'DELETE', options)
      return
    }
    if (this.down.has(name)) running?.kill('SIGKILL')
    else if (running === undefined && performance.now() >= worker.restartAtMs)
      await this.#start(pod, worker)
    if (worker.child !== undefined) await this.#report(pod, worker)
  }

  async #start(pod: Pod, worker: Worker): Promise<void> {
    const { name, uid } = pod.metadata
    const init = worker.isInitialized ? undefined : pod.spec.initContainers?.[0]
    const container = init ?? pod.spec.containers[0]
    const { command, args, env } = await prepareProcess(this.#api, pod, container, this.#directory)
    const binding = { metadata: { name, uid }, target: { name: 'node' } }
    if (!pod.spec.nodeName) await this.#api.call(`pods/${name}/binding`, 'POST', binding)
    const PATH = `${await this.#install(container.image, uid)}:${process.env['PATH']}`
    worker.child = new Child([...(command ?? ['coracle']), ...args], { env: { ...env, PATH } })
    worker.exit = undefined
    const onExit = (exit: Exit): void => {
      if (exit.code !== 0) console.log(`  ${name} failed: ${describeExit(exit)}`)
      worker.exit = exit
      worker.failedProbes = Infinity
      const isFinal = { Always: false, OnFailure: exit.code === 0, Never: true }
      if (init !== undefined && exit.code === 0) worker.isInitialized = true
      else if (isFinal[pod.spec.restartPolicy]) worker.restartAtMs = Infinity
      else worker.restartAtMs = performance.now() + RESTART_DELAY_MS
    }
    worker.child.exited.then(onExit, console.error)
  }

  /** Returns a directory with the image's `coracle` command. All its output goes to the log. */
  async #install(image: string, uid: string): Promise<string> {
    const bin = join(this.#directory, `${uid}-bin`)
    const script = `#!/bin/sh\nexec '${process.execPath}' '${this.#programOf(image)}' "$@" >&2\n`
    await mkdir(bin, { recursive: true })
    await writeFile(join(bin, 'coracle'), script, { mode: 0o700 })
    return bin
  }

  async #report(pod: Pod, worker: Worker): Promise<void> {
    const { name, uid } = pod.metadata
    worker.failedProbes = (await probe(pod)) ? 0 : worker.failedProbes + 1
    const threshold = pod.spec.containers[0].readinessProbe?.failureThreshold ?? 1
    const ready = worker.exit === undefined && worker.failedProbes < threshold ? 'True' : 'False'
    const outcome = worker.exit?.code === 0 ? 'Succeeded' : 'Failed'
    const isInitializing = pod.spec.initContainers !== undefined && !worker.isInitialized
    const activity = isInitializing ? 'Pending' : 'Running'
    const phase = worker.restartAtMs === Infinity ? outcome : activity
    if (worker.reported === phase + ready) return
    const conditions = [{ type: 'Ready', status: ready, lastTransitionTime: new Date() }]
    const patch = { metadata: { uid }, status: { phase, conditions } }
    await this.#api.call(`pods/${name}/status`, 'PATCH', patch)
    worker.reported = phase + ready
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true
    await this.#running
    for (const worker of this.#workers.values()) {
      await worker.syncing
      await worker.child?.[Symbol.asyncDispose]()
    }
    await rm(this.#directory, { recursive: true })
  }
}

async function probe({ metadata, spec }: Pod): Promise<boolean> {
  const [{ readinessProbe, ports }] = spec.containers
  if (readinessProbe === undefined) return true
  const { httpGet, timeoutSeconds } = readinessProbe
  const { containerPort } = ports!.find(({ name }) => name === httpGet.port)!
  const url = `http://${addressOf(metadata.name)}:${containerPort}${httpGet.path}`
  return await fetch(url, { signal: AbortSignal.timeout(1_000 * timeoutSeconds) }).then(
    ({ ok }) => ok,
    () => false,
  )
}
