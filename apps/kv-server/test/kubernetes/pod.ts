/** Translates a pod into a local process: volumes become directories, and DNS names become loopback addresses. */
import { mkdir, rename, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ControlPlane } from './control-plane.ts'

interface Named {
  readonly name: string
}

interface Resource {
  readonly metadata: Named & { readonly uid: string; readonly deletionTimestamp?: string }
  readonly data?: Readonly<Record<string, string>>
}

export interface Container extends Named {
  readonly image: string
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly env?: readonly (Named & { readonly value?: string })[]
  readonly envFrom?: readonly { readonly configMapRef?: Named; readonly secretRef?: Named }[]
  readonly ports?: readonly (Named & { readonly containerPort: number })[]
  readonly volumeMounts?: readonly (Named & {
    readonly mountPath: string
    readonly readOnly?: boolean
  })[]
  readonly readinessProbe?: {
    readonly httpGet: { readonly path: string; readonly port: string }
    readonly timeoutSeconds: number
    readonly failureThreshold: number
  }
}

interface Volume extends Named {
  readonly persistentVolumeClaim?: { readonly claimName: string }
  readonly secret?: {
    readonly secretName: string
    readonly items?: readonly { readonly key: string; readonly path: string }[]
  }
}

export interface Pod extends Resource {
  readonly spec: {
    readonly nodeName?: string
    readonly restartPolicy: 'Always' | 'OnFailure' | 'Never'
    readonly initContainers?: readonly [Container]
    readonly containers: readonly [Container]
    readonly volumes: readonly Volume[]
  }
}

/**
 * Returns a pod's loopback address. Each member pod has its own address, and all other pods share
 * one. Addresses are derived from the process ID, so that concurrent test runs do not collide.
 */
export function addressOf(pod: string): string {
  const ordinal = /^coracle-(\d)$/.exec(pod)?.[1] ?? 99
  return `127.22.${process.pid % 256}.${Number(ordinal) + 1}`
}

interface Process {
  /** Replaces the image's entry point. */
  readonly command: readonly string[] | undefined
  readonly args: readonly string[]
  readonly env: Record<string, string>
}

export async function prepareProcess(
  api: ControlPlane,
  pod: Pod,
  container: Container,
  directory: string,
): Promise<Process> {
  const { name } = pod.metadata
  const mounts = await mountVolumes(api, pod, container, directory)
  const localize = (value: string): string => {
    const local = value
      .replaceAll(/(coracle-\d)\.coracle-members\.default\.svc/g, (_, each: string) =>
        addressOf(each),
      )
      .replace('coracle.default.svc', addressOf('coracle-0'))
      .replace(/0\.0\.0\.0|(?<==)(?=:\d+$)/, addressOf(name))
    const mount = [...mounts].find(([path]) => local.includes(path))
    return mount === undefined ? local : local.replace(...mount)
  }
  const env: Record<string, string> = {}
  for (const { configMapRef, secretRef } of container.envFrom ?? []) {
    if (secretRef) Object.assign(env, await readSecret(api, secretRef.name))
    else Object.assign(env, (await api.call<Resource>(`configmaps/${configMapRef!.name}`)).data)
  }
  const expand = (text: string): string =>
    text.replaceAll(/\$\((\w+)\)/g, (_, key: string) => env[key]!)
  // The chart's only `valueFrom` is the pod name.
  for (const each of container.env ?? []) env[each.name] = expand(each.value ?? name)
  const { command, args = [] } = container
  return {
    command: command?.map(localize),
    args: args.map(expand).map(localize),
    env: mapValues(env, localize),
  }
}

async function mountVolumes(
  api: ControlPlane,
  { metadata, spec }: Pod,
  container: Container,
  directory: string,
): Promise<ReadonlyMap<string, string>> {
  // Like the scheduler, require every claim, even if the container does not mount it.
  for (const { persistentVolumeClaim: claim } of spec.volumes)
    if (claim) await api.call(`persistentvolumeclaims/${claim.claimName}`)
  const mounts = new Map<string, string>()
  for (const { name, mountPath, readOnly } of container.volumeMounts ?? []) {
    const { persistentVolumeClaim: claim, secret } = spec.volumes.find(
      (each) => each.name === name,
    )!
    const owner = claim
      ? (await api.call<Resource>(`persistentvolumeclaims/${claim.claimName}`)).metadata
      : metadata
    if (owner.deletionTimestamp && !spec.nodeName)
      throw new Error(`unschedulable: ${owner.name} is being deleted`)
    const path = join(directory, owner.uid, claim ? '' : name)
    await mkdir(path, { recursive: true })
    const files = secret ? await readSecret(api, secret.secretName) : {}
    const items = secret?.items ?? Object.keys(files).map((key) => ({ key, path: key }))
    for (const item of items) await writeFile(join(path, item.path), files[item.key]!)
    // As in a container, the snapshot's path must stay the same if its claim is created again.
    const alias = claim && readOnly ? join(directory, `claim-${claim.claimName}`) : null
    if (alias !== null) {
      await symlink(path, `${alias}-${metadata.uid}`)
      await rename(`${alias}-${metadata.uid}`, alias)
    }
    mounts.set(mountPath, alias ?? path)
  }
  return mounts
}

async function readSecret(api: ControlPlane, name: string): Promise<Record<string, string>> {
  return mapValues((await api.call<Resource>(`secrets/${name}`)).data ?? {}, (value) =>
    Buffer.from(value, 'base64').toString(),
  )
}

function mapValues(
  record: Readonly<Record<string, string>>,
  map: (value: string) => string,
): Record<string, string> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]))
}
