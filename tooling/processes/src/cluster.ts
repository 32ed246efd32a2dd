/** Starts and stops local clusters. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Member } from './member.ts'
import { type ClusterPlan, type MemberPlan, planCluster, type PlanOptions } from './plan.ts'
import type { Product } from './products.ts'

/** A local cluster. Disposing it kills all members and deletes their data. */
export interface Cluster<Each extends Member = Member> extends AsyncDisposable {
  /** A temporary directory that holds the data directories of the members. */
  readonly directory: string
  readonly members: readonly Each[]
  /**
   * Waits until all members are ready. On failure, disposes the cluster and rejects with a
   * `StartError`.
   */
  ready(): Promise<void>
}

export interface ClusterOptions extends PlanOptions {
  /** Prefix for the temporary directory name. Default: `coracle-test-`. */
  readonly prefix?: string
}

/** Starts a cluster in a temporary directory and waits until all members are ready. */
export async function startCluster(
  product: Product,
  options: ClusterOptions = {},
): Promise<Cluster> {
  const cluster = await createCluster(
    (all, plan) => new Member(product, all, plan).start(),
    options,
  )
  await cluster.ready()
  return cluster
}

/**
 * Creates a cluster by calling `create` once per member. Does not wait for the members to become
 * ready.
 */
export async function createCluster<Each extends Member>(
  create: (cluster: ClusterPlan, plan: MemberPlan, place: number) => Each,
  { prefix = 'coracle-test-', ...options }: ClusterOptions = {},
): Promise<Cluster<Each>> {
  const directory = await mkdtemp(join(tmpdir(), prefix))
  const members: Each[] = []
  const dispose = async (): Promise<void> => {
    await Promise.all(members.map((member) => member[Symbol.asyncDispose]()))
    await rm(directory, { recursive: true, force: true })
  }
  await disposeOnFailure(dispose, async () => {
    const cluster = await planCluster(directory, options)
    for (const plan of cluster.members) members.push(create(cluster, plan, members.length))
  })
  return {
    directory,
    members,
    ready: () => disposeOnFailure(dispose, () => Promise.all(members.map((each) => each.ready()))),
    [Symbol.asyncDispose]: dispose,
  }
}

/**
 * Starts a single-member cluster and waits until it is ready. The caller must clean up the data
 * directory.
 */
export async function startSingleMember(product: Product, plan: MemberPlan): Promise<Member> {
  const member = new Member(product, { members: [plan] }, plan).start()
  await disposeOnFailure(
    () => member.kill(),
    () => member.ready(),
  )
  return member
}

async function disposeOnFailure(
  dispose: () => Promise<void>,
  work: () => Promise<unknown>,
): Promise<void> {
  try {
    await work()
  } catch (error) {
    await dispose()
    throw error
  }
}
