import type { Storage, Stored } from '../contracts/storage.ts'

/** Test fixture that opens storage instances on one disk. */
export interface Bench {
  readonly isQuick: boolean
  /** Returns a size or a number of repetitions, which a quick run reduces. */
  scale(full: number): number
  /** Opens and loads the storage, runs `body`, then disposes the storage. */
  session<T>(body: (storage: Storage, stored: Stored) => Promise<T>): Promise<T>
  /** Opens the storage. The test must dispose it or simulate a crash. */
  open(): Promise<Storage>
  openInOtherProcess(): Promise<boolean>
  crash(): Promise<void>
  damageSnapshot(): Promise<void>
}

/** Registers a test with its own disk. */
export type BenchTest = (title: string, body: (bench: Bench) => Promise<void>) => void
