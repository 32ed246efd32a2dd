/** An administrator who changes users and roles, and the rules for restoring them. */
import type { EtcdClient } from '@coracle/etcd-client'
import type { AuthState } from '@coracle/kv-state-machine'
import type { Dependencies } from './dependencies.ts'

export class Users {
  readonly #deployment: Dependencies
  /** When each user's creation was requested. A name is used only once. */
  readonly #sentAt = new Map<string, number>()

  constructor(deployment: Dependencies) {
    this.#deployment = deployment
  }

  /** Deletes a user, or adds one with a role. */
  async change(): Promise<void> {
    const deployment = this.#deployment
    const { world, history } = deployment
    if (this.#sentAt.size > 0 && world.random.chance(0.3)) {
      const name = world.random.pick([...this.#sentAt.keys()])
      world.record('user: delete', name)
      await deployment.call(history, (client) => client.users.delete(name))
      return
    }
    const name = `user${this.#sentAt.size}`
    this.#sentAt.set(name, world.timeOfDay())
    world.record('user: add', name)
    await deployment.call(history, async (client) => {
      // Hashing a password would run on the real event loop.
      await client.users.add({ name, password: null })
      await client.roles.add(name)
      await client.users.grantRole({ user: name, role: name })
    })
  }

  /** Returns when the newest of the restored users was requested, or 0. */
  findLastIncluded({ users }: AuthState): number {
    return Math.max(0, ...users.map(({ name }) => this.#sentAt.get(name) ?? Infinity))
  }
}

/** Whether the cluster has exactly these users and roles. */
export async function hasUsers(client: EtcdClient, auth: AuthState): Promise<boolean> {
  const isSame = (names: readonly string[], saved: readonly { name: string }[]): boolean =>
    names.join() === saved.map(({ name }) => name).join()
  if (!isSame(await client.users.list(), auth.users)) return false
  for (const { name, roles } of auth.users)
    if ((await client.users.get(name)).roles.join() !== roles.join()) return false
  return isSame(await client.roles.list(), auth.roles)
}
