/**
 * Runs the image that build.sh built, without a container engine. A container is a chroot with the
 * image's user and a read-only root, which `buildah run` does not support. Each host has its own
 * network namespace.
 */
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

export interface Container {
  readonly host: string
  readonly environment: Readonly<Record<string, string>>
  /** Maps paths in the container to directories of the machine. */
  readonly volumes: Readonly<Record<string, string>>
}

interface ImageConfig {
  readonly User: string
  readonly Env: readonly string[]
  readonly WorkingDir: string
  readonly Cmd: readonly string[]
  readonly Entrypoint: readonly string[]
  readonly Healthcheck: { readonly Test: readonly string[] }
}

const NODE_USER = 1_000

function system(program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { encoding: 'utf8' }).trim()
}

export class Containers {
  readonly image: ImageConfig
  readonly #work: string
  readonly #root: string

  constructor(work: string) {
    this.#work = work
    const store = [`--root=${work}/store`, `--runroot=${work}/run`, '--storage-driver=vfs']
    const buildah = (...args: string[]): string => system('buildah', ...store, ...args)
    const name = buildah('from', '--pull-never', 'localhost/coracle')
    const { Docker } = JSON.parse(buildah('inspect', name)) as { Docker: { config: ImageConfig } }
    this.image = Docker.config
    this.#root = buildah('mount', name)
    writeFileSync(join(this.#root, 'etc/hosts'), '')
    system('mount', '--bind', '--read-only', this.#root, this.#root)
    // Keep the names of the network namespaces off the machine.
    system('mount', '--types=tmpfs', 'tmpfs', '/run')
    system('ip', 'link', 'add', 'name', 'hosts', 'up', 'type', 'bridge')
  }

  /** Connects the hosts to one network, replacing any earlier one. */
  connect(hosts: readonly string[], family: 'IPv4' | 'IPv6'): void {
    system('ip', '-all', 'netns', 'delete')
    const lines = hosts.map((host, i) => {
      const address = family === 'IPv4' ? `192.0.2.${i + 1}` : `2001:db8::${i + 1}`
      const subnet = family === 'IPv4' ? [`${address}/24`] : [`${address}/64`, 'nodad']
      const link = `${family}-${i}`
      system('ip', 'netns', 'add', host)
      system('ip', 'link', 'add', link, 'type', 'veth', 'peer', 'eth0', 'netns', host)
      system('ip', 'link', 'set', link, 'master', 'hosts', 'up')
      for (const each of ['lo', 'eth0']) system('ip', '-n', host, 'link', 'set', each, 'up')
      system('ip', '-n', host, 'address', 'add', 'dev', 'eth0', ...subnet)
      return `${address} ${host}\n`
    })
    writeFileSync(join(this.#work, 'hosts'), `127.0.0.1 localhost\n${lines.join('')}`)
  }

  /** Creates a volume that belongs to the image's user, as an engine's named volume would. */
  createVolume(): string {
    const path = mkdtempSync(join(this.#work, 'volume-'))
    chownSync(path, NODE_USER, NODE_USER)
    return path
  }

  /** Starts the image's entry point. Disposal kills the container. */
  start(container: Container, command: readonly string[] | null): AsyncDisposable {
    const args = this.#toArguments(container, [
      ...this.image.Entrypoint,
      ...(command ?? this.image.Cmd),
    ])
    const child = spawn('unshare', args, { stdio: ['ignore', 'inherit', 'inherit'] })
    const exited = once(child, 'exit')
    return {
      async [Symbol.asyncDispose]() {
        child.kill('SIGKILL')
        await exited
      },
    }
  }

  /** Runs a program and returns its output. Rejects with its error output if it fails. */
  async exec(container: Container, ...command: readonly string[]): Promise<string> {
    const args = this.#toArguments(container, command)
    return (await promisify(execFile)('unshare', args, { timeout: 60_000 })).stdout
  }

  #toArguments({ host, environment, volumes }: Container, command: readonly string[]): string[] {
    const { User, Env, WorkingDir } = this.image
    const mounts = {
      '/proc': '/proc',
      '/etc/hosts': join(this.#work, 'hosts'),
      ...volumes,
    }
    const setup = Object.entries(mounts).map(
      ([target, source]) => `mount --bind '${source}' '${this.#root}${target}'`,
    )
    return [
      ['--pid', '--kill-child', '--mount-proc', 'nsenter', `--net=/run/netns/${host}`],
      // The shell stays root, because changing the user would cancel --kill-child.
      ['sh', '-ec', `${setup.join('; ')}; "$@"; exit`, 'sh'],
      ['chroot', `--userspec=${User}`, this.#root, 'env', '-i', `--chdir=${WorkingDir}`, ...Env],
      Object.entries(environment).map(([name, value]) => `${name}=${value}`),
      command,
    ].flat()
  }
}
