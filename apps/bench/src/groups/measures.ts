import { setTimeout as sleep } from 'node:timers/promises'
import { memoryOf, preciseCpuMsOf } from '../etcd/usage.ts'
import type { Comparison } from '../report.ts'
import { divideRounds, median, type Samples } from '../statistics.ts'

/** Adds the ratios of Coracle to the other systems, if it was measured. */
export function compare(samples: Samples): Comparison {
  const { Coracle: ours, ...others } = samples
  const ratios: Record<string, number[]> = {}
  if (ours !== undefined)
    for (const [name, theirs] of Object.entries(others))
      ratios[`Coracle / ${name}`] = divideRounds(ours, theirs)
  return { samples, ratios }
}

/**
 * Returns the percentage of a core that a process uses in the median of the next `seconds`. The median
 * excludes the one-time garbage collections with which a process shrinks after its load has ended.
 */
export async function idlePercentOf(pid: number, seconds: number): Promise<number> {
  const percentages: number[] = []
  while (percentages.length < seconds) {
    const beforeMs = await preciseCpuMsOf(pid)
    const elapsedMs = 1_000 * (await secondsOf(() => sleep(1_000)))
    percentages.push((100 * ((await preciseCpuMsOf(pid)) - beforeMs)) / elapsedMs)
  }
  return median(percentages)
}

export async function mebibytesOf(pid: number): Promise<number> {
  return (await memoryOf(pid)) / 2 ** 20
}

export async function meanOf(
  pids: readonly number[],
  measureProcess: (pid: number) => Promise<number>,
): Promise<number> {
  const values = await Promise.all(pids.map((pid) => measureProcess(pid)))
  return values.reduce((total, value) => total + value, 0) / values.length
}

export async function secondsOf(action: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await action()
  return (performance.now() - began) / 1_000
}
